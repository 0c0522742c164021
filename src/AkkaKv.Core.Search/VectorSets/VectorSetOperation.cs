using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>Base class of the commands on vector sets.</summary>
internal abstract class VectorSetOperation(int code, string line, string summary, CommandFlags flags)
    : BudgetedOperation(code, VectorSetType.Group, line, summary, flags, KeySpec.One)
{
    /// <summary>The flags of a read of the header or of one member.</summary>
    protected const CommandFlags FastRead = CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost;

    /// <summary>Redis publishes no keyspace events for these commands.</summary>
    private protected override KeyEvents EventKind => KeyEvents.None;

    protected static void WriteAttributes(ReplyWriter reply, ReadOnlySpan<byte> attributes)
    {
        if (attributes.IsEmpty) reply.Null();
        else reply.Bulk(attributes);
    }
}

/// <summary>A command that reads a vector set, which is empty if the key is absent.</summary>
internal abstract class VectorSetRead(int code, string line, string summary, CommandFlags flags)
    : VectorSetOperation(code, line, summary, flags)
{
    protected sealed override string? Run(ref Execution x, WorkBudget budget) =>
        x.TryFind<VectorSetValue>(x[1], out var set) ? Run(ref x, set, budget) : null;

    /// <summary>Writes the reply, unless it returns an error.</summary>
    protected abstract string? Run(ref Execution x, VectorSetValue set, WorkBudget budget);
}
