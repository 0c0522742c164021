using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// A prefix that makes the next command of its request a large one (rule R27). The prefix has no reply. An entry that contains one is
/// applied off the replication thread.
/// </summary>
internal sealed class LargeCommand() : Operation(
    450, "server", "LARGECOMMAND work memory", "Raises the limits of the next command.", CommandFlags.Composed, KeySpec.None)
{
    /// <summary>Ends the replies of a request whose next command exceeded the ordinary budget, and had no effect.</summary>
    public const byte Mark = (byte)'!';

    public override int Level => FeatureLevel.V3;

    public static void Write(OperationWriter writer, LargeCommandLimits limits)
    {
        writer.Begin(OperationTable.Get<LargeCommand>(), 2);
        writer.Add(limits.WorkBytes);
        writer.Add(limits.MemoryBytes);
    }

    public static LargeCommandLimits LimitsOf(in Execution x) => new(x.Integer(1), x.Integer(2));

    /// <summary>Runs a command as a large one. If it exceeds a limit, it is rolled back and the error names that limit.</summary>
    public static void RunWithin(LargeCommandLimits limits, Operation operation, ref Execution x)
    {
        var context = x.Log;
        var budget = context.LargeBudget = new LargeCommandBudget(limits, context.Databases.UndoLog)
        {
            InputBytes = x.InputBytes,
            HeapError = limits.MemoryBytes >= context.CommandBytesMax ? MemoryErrors.CommandIn(context.Loads.IsLimited) : null,
        };
        var scope = new AtomicScope(ref x);
        operation.Apply(ref x);
        if (!scope.End(ref x) && !x.IsDeferred) x.Reply.Error(budget.Error);
        x.Budget.IsRefused = false;
        context.LargeBudget = null;
    }

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[1], out var work) && work is > 0 and <= LargeCommandLimits.WorkBytesMax
        && RespNumber.TryParse(arguments[2], out var memory) && memory is > 0 and <= Limits.CommandMemoryBytesMax
            ? null
            : Errors.OutOfRange;

    /// <summary><see cref="EntryExecutor"/> interprets the prefix, so this is reached only inside a transaction.</summary>
    internal override void Run(ref Execution x) => x.Reply.Error(Errors.Syntax);
}
