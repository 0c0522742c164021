using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Transactions;

/// <summary>
/// The logged form of EXEC (rule R21): all commands that a client queued, executed atomically. The reply is nil if a watched key has
/// changed. A command that fails has its error among the replies, and the others continue. A transaction that exceeds its budget is rolled
/// back.
/// </summary>
internal sealed class Transaction() : Operation(
    63, "transactions", "TRANSACTION numcommands commands [key version database ...]", "Executes commands atomically.",
    CommandFlags.Write | CommandFlags.Nondeterministic | CommandFlags.Composed, new KeySpec(3, -3, 3))
{
    private const string Malformed = "ERR malformed transaction";

    /// <summary>The least cost of one command, in elements. It limits commands such as SET, whose own charge is only their bytes.</summary>
    private const int WorkOfCommand = Limits.CommandElementsMax / Limits.CommandsPerRequestMax;

    /// <summary>The version of a key that is absent.</summary>
    public const long Absent = 0;

    /// <summary>Begins a transaction; <see cref="Watch"/> then writes each watched key.</summary>
    /// <param name="writer">Receives the transaction.</param>
    /// <param name="commands">The queued commands.</param>
    /// <param name="watched">The number of watched keys.</param>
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

    private protected override ReadOnlySpan<byte> EncodedInnerCommands(RequestArguments arguments) => arguments[2];

    internal override int InnerNumbersOf(RequestArguments arguments) => RespNumber.TryParse(arguments[1], out var count) ? (int)count : 0;

    /// <summary>Returns the highest level of the transaction's commands and conditions.</summary>
    internal override int LevelOf(RequestArguments arguments)
    {
        var level = 1;
        foreach (var command in InnerCommandsOf(arguments))
            level = Math.Max(level, Math.Max(command.Operation.Level, command.ValueBytesMax > Limits.ValueBytesMax ? FeatureLevel.V3 : 1));
        for (var i = 3; i < arguments.Count; i += 3) level = Math.Max(level, ConditionAt(arguments, i + 1).Level);
        return level;
    }

    /// <summary>Returns the most commands of a transaction. From level 3 only its size and its budget limit them.</summary>
    public static int CommandsMaxAt(Features features) => features.HasLargeCommands ? int.MaxValue : Limits.CommandsPerRequestMax;

    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[1], out var count) || count < 0 || count > CommandsMaxAt(features)) return Malformed;
        var reader = new OperationReader();
        var commands = EncodedInnerCommands(arguments);
        for (; count > 0; count--)
        {
            if (!reader.TryRead(ref commands, out var command) || !command.IsDecodableAt(features)) return Malformed;
            if (command.Operation.Is(CommandFlags.Internal | CommandFlags.Staging) || command.Operation is Transaction) return Malformed;
            if (command.Operation.ValidateShape(command.Arguments, Limits.KeyBytesMax, features.ValueBytesMax, features) is not null)
                return Malformed;
        }

        for (var i = 3; i < arguments.Count; i += 3)
        {
            if (i + 2 >= arguments.Count || !WatchCondition.TryParse(arguments[i + 1], out _)) return Malformed;
            if (DatabaseIndex.Check(arguments, i + 2) is not null) return Malformed;
        }

        return commands.IsEmpty ? null : Malformed;
    }

    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x)
    {
        for (var i = 3; i < x.Count; i += 3)
        {
            x.SelectDatabase((int)x.Integer(i + 2));
            if (ConditionAt(x.Arguments, i + 1).Holds(x, x[i])) continue;
            x.Reply.NullArray();
            return;
        }

        var count = (int)x.Integer(1);
        if (!x.Budget.TryAdmit((long)WorkOfCommand * count, memoryBytes: 0)) return;
        var commands = EncodedInnerCommands(x.Arguments);
        var reader = new OperationReader();
        var scope = new AtomicScope(ref x);
        x.MayWriteAnyKey = true; // A transaction that contains a script has marked all keys.
        x.Reply.Array(count);
        for (; count > 0 && !x.Budget.IsExceeded; count--)
        {
            Invariant.Holds(reader.TryRead(ref commands, out var command));
            x.EnterNext(command);
            if (x.IsInLog && command.Operation.Is(CommandFlags.ReadOnly)) x.Observer?.OnRead(command.Operation, command.Arguments);
            if (command.Operation.CheckAt(x.Features, command.Arguments) is { } error) x.Reply.Error(error);
            else command.Operation.RunAt(x.Features, ref x);
        }

        x.MayWriteAnyKey = false;
        if (scope.End(ref x)) return;
        x.Budget.RefuseAsTooLarge(LegacyErrors.TransactionTooLarge);
        x.IsDeferred = !x.IsInLog; // A quick attempt outside the log is repeated with the full budget.
    }

    private static WatchCondition ConditionAt(RequestArguments arguments, int index)
    {
        Invariant.Holds(WatchCondition.TryParse(arguments[index], out var condition));
        return condition;
    }
}
