using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Transactions;

/// <summary>
/// What EXEC becomes in the log (rule R21): all commands that a client has queued, as one. They take effect together or not at all: the
/// reply is no array when a key changed that the client watched, and an error when they ask for more than
/// <see cref="Limits.TransactionWorkBytesMax"/>. A command that fails has its error among the replies, and the others go on.
/// </summary>
public sealed class Transaction() : Operation(
    63, "transactions", "TRANSACTION numcommands commands [key version database ...]", "Carries out commands as one.",
    CommandFlags.Write | CommandFlags.Varies | CommandFlags.Composed, new KeyPlaces(3, -3, 3))
{
    private const string Malformed = "ERR malformed transaction";
    private const string TooMuch =
        "ERR the transaction asks for more than can be done at one moment; nothing of it was executed, do less at once";

    /// <summary>The version of a key that is absent.</summary>
    public const long Absent = 0;

    /// <summary>Writes a transaction; the watched keys follow by <see cref="Watch"/>.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="commands">What was queued.</param>
    /// <param name="watched">How many keys are watched.</param>
    public static void Begin(OperationWriter writer, OperationWriter commands, int watched)
    {
        writer.Begin(OperationTable.Get<Transaction>(), 2 + (3 * watched));
        writer.Add(commands.Count);
        writer.Add(commands.Written);
    }

    /// <summary>Writes the next watched key and the condition that must hold for it.</summary>
    public static void Watch(OperationWriter writer, ReadOnlySpan<byte> key, in WatchCondition condition, int database)
    {
        writer.Add(key);
        condition.WriteTo(writer);
        writer.Add(database);
    }

    /// <summary>The commands in it, for <see cref="OperationReader"/>.</summary>
    internal static ReadOnlySpan<byte> CommandsOf(RequestArguments arguments) => arguments[2];

    /// <summary>How many there are in it.</summary>
    internal static int CountIn(in OperationFrame frame) =>
        frame.Operation is Transaction && RespNumber.TryParse(frame.Arguments[1], out var count) ? (int)count : 0;

    /// <summary>The feature level that a good transaction needs: that of the newest command or condition in it.</summary>
    internal static int LevelOf(RequestArguments arguments)
    {
        var level = 1;
        var reader = new OperationReader();
        var commands = CommandsOf(arguments);
        while (reader.TryRead(ref commands, out var command)) level = Math.Max(level, command.Operation.Level);
        for (var i = 3; i < arguments.Count; i += 3) level = Math.Max(level, ConditionAt(arguments, i + 1).Level);
        return level;
    }

    public override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[1], out var count) || count is < 0 or > Limits.CommandsPerRequestMax) return Malformed;
        var reader = new OperationReader();
        var commands = CommandsOf(arguments);
        for (; count > 0; count--)
        {
            if (!reader.TryRead(ref commands, out var command)) return Malformed;
            if (command.Operation.Is(CommandFlags.Internal | CommandFlags.Staging) || command.Operation is Transaction) return Malformed;
            if (command.Operation.Misfit(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax) is not null) return Malformed;
        }

        for (var i = 3; i < arguments.Count; i += 3)
        {
            if (i + 2 >= arguments.Count || !WatchCondition.TryParse(arguments[i + 1], out _)) return Malformed;
            if (DatabaseIndex.Check(arguments, i + 2) is not null) return Malformed;
        }

        return commands.IsEmpty ? null : Malformed;
    }

    internal override void Run(ref Execution x)
    {
        for (var i = 3; i < x.Count; i += 3)
        {
            x.Use((int)x.Integer(i + 2));
            if (ConditionAt(x.Arguments, i + 1).Holds(x, x[i])) continue;
            x.Reply.NullArray();
            return;
        }

        var count = (int)x.Integer(1);
        var commands = CommandsOf(x.Arguments);
        var reader = new OperationReader();
        var whole = x.BeginWhole();
        x.MayWriteAnyKey = true; // Reads know that of each script in it.
        x.Reply.Array(count);
        for (; count > 0 && !x.IsReplyTooLarge; count--)
        {
            Invariant.Holds(reader.TryRead(ref commands, out var command));
            x.EnterNext(command);
            if (x.IsInLog && command.Operation.Is(CommandFlags.ReadOnly)) x.Observer?.OnRead(command.Operation, command.Arguments);
            if (command.Operation.CheckAt(x.RulesLevel, command.Arguments) is { } error) x.Reply.Error(error);
            else command.Operation.RunAt(x.RulesLevel, ref x);
        }

        x.MayWriteAnyKey = false;
        if (x.EndWhole(whole)) return;
        x.Reply.Error(TooMuch);
        x.IsPutOff = !x.IsInLog; // A quick attempt outside the log is repeated with the full budget.
    }

    private static WatchCondition ConditionAt(RequestArguments arguments, int index)
    {
        Invariant.Holds(WatchCondition.TryParse(arguments[index], out var condition));
        return condition;
    }
}
