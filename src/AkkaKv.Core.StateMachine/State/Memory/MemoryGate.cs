using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.State;

/// <summary>
/// Applies a command under the logged memory limits (rule R23). It decides from the size of the data before the command, and gives the
/// command the memory that the smallest heap has left. Used by the thread that applies the current entry.
/// </summary>
internal sealed class MemoryGate(KeyValueState state, ApplyContext context)
{
    /// <summary>Users may grow to this size at the hard limit, so that a full store can still be secured.</summary>
    private const long ReservedUserBytes = 1024 * 1024;

    /// <summary>The size of the data before the previous command. Replicas may differ in it, and it affects no result.</summary>
    private long _previousBytes;

    /// <summary>Set when a store that evicts keys executes a command that would wait if eviction were behind.</summary>
    public bool HasAddedData { get; set; }

    /// <summary>The bytes of results that a session may record. They count as data, and must leave memory to the next command.</summary>
    public long SessionResultBytesMax => state.Parts.MemoryLimits.Published?.Value.Servers.Heap.CommandBytes / 4 ?? long.MaxValue;

    /// <summary>The size of the data at this point of a command that the gate applies.</summary>
    public MemoryUse Use => new(state, state.Parts.MemoryLimits.Published!.Value);

    /// <summary>Executes a command, or refuses it.</summary>
    /// <param name="large">The logged limits of a large command; null for an ordinary one.</param>
    /// <param name="mayWait">False for an uploaded command, whose first chunk has waited in its place.</param>
    /// <returns>False if the command must wait for eviction. It then has no effect and no reply.</returns>
    public bool TryApply(in OperationFrame command, LargeCommandLimits? large, bool mayWait, ref Execution x)
    {
        if (state.Parts.MemoryLimits.Published is not { } limits || command.Operation.IsInternal)
        {
            Apply(command.Operation, large, ref x);
            return true;
        }

        context.Gate = this;
        var isApplied = TryApply(command, new MemoryUse(state, limits.Value), large, mayWait, ref x);

        // A replica that has just loaded a snapshot does not have the figures of the previous command.
        context.Allowance = MemoryAllowance.Unlimited;
        context.IsFull = false;
        context.Gate = null;
        return isApplied;
    }

    private bool TryApply(in OperationFrame command, in MemoryUse use, LargeCommandLimits? large, bool mayWait, ref Execution x)
    {
        var operation = command.Operation;
        var pressure = use.Pressure;
        var waits = mayWait && pressure == MemoryPressure.Evicting;
        if (waits && WaitsForEviction(command)) return false;
        HasAddedData = HasAddedData || (use is { Max: > 0, Policy: not EvictionPolicy.NoEviction } && WaitsForEviction(command));

        ReleaseDeletedData(use);
        long? largeInputBytes = large is null ? null : x.InputBytes;
        context.Allowance = MemoryAllowance.For(operation, use.Heap, use.HeapBytes, state.Uploads.MemoryBytes, largeInputBytes);
        context.IsFull = pressure == MemoryPressure.Full && !AcquiresLock(command);
        if (large is { } logged) large = logged with { MemoryBytes = Math.Min(logged.MemoryBytes, context.CommandBytesMax) };

        // Staging and the steps of a slot move cannot be rolled back. They keep to their allowance by themselves.
        var isClientWrite = operation.Is(CommandFlags.Write) && !operation.Is(CommandFlags.Staging);
        var definitionsBefore = isClientWrite ? DefinitionLimit.MeasureBefore(context, command) : null;
        var isChecked = definitionsBefore is not null || (isClientWrite && MayPassHardLimit(command, isLarge: large is not null, use));
        if (isClientWrite && context.IsFull && IsRefusedWhenFull(command))
        {
            x.Reply.Error(Shortage.Memory.ScriptError);
        }
        else if (!isChecked)
        {
            Apply(operation, large, ref x);
        }
        else if (ApplyWithinLimits(operation, large, use, definitionsBefore, ref x) is { } error)
        {
            if (waits) return false;
            x.Reply.Error(error);
        }

        return true;
    }

    /// <summary>A script that failed inside a transaction would leave the other commands in effect.</summary>
    private bool IsRefusedWhenFull(in OperationFrame command) => MemoryDemand.CreatesData(command)
        || (command.Operation is Transaction && context.Features.KeepsScriptsWhole && MemoryDemand.HasWritingScript(command));

    /// <summary>
    /// Below the hard limit, the memory of an ordinary command bounds its growth. That of a command with an undo log does not, because
    /// copies and sparse values count as more than they allocate. A removal can grow only the always-resident data: a short value is never
    /// cold.
    /// </summary>
    private static bool MayPassHardLimit(in OperationFrame command, bool isLarge, in MemoryUse use)
    {
        var operation = command.Operation;
        if (operation.OnlyRemoves)
            return use.IsAtHardLimit && use.IsTiered && !operation.Keys.IsWholeStore && !operation.IgnoresValues(command.Arguments);
        return isLarge || use.IsAtHardLimit || operation.Is(CommandFlags.Script) || operation is Transaction or ScriptEnvelope;
    }

    /// <summary>The work is in proportion to the deletions, because each free block in a slab takes one record.</summary>
    private void ReleaseDeletedData(in MemoryUse use)
    {
        var deletedBytes = Math.Max(context.Databases.Reclaimer.FreedBytes, _previousBytes - use.Bytes);
        if (deletedBytes > use.Heap.CommandBytes / 4) state.ReleaseDeletedData();
        _previousBytes = use.Bytes;
    }

    private static bool WaitsForEviction(in OperationFrame command) => command.Operation is UploadChunk
        ? UploadChunk.OpensUpload(command.Arguments)
        : !command.Operation.Is(CommandFlags.Staging) && MemoryDemand.WaitsForEviction(command);

    private void Apply(Operation operation, LargeCommandLimits? large, ref Execution x)
    {
        context.LargeLimits = large;
        x.Budget.BeginCommand(operation);

        // Staging cannot be rolled back, and limits its own work.
        if (large is { } limits && !operation.Is(CommandFlags.Staging)) LargeCommand.RunWithin(limits, operation, ref x);
        else operation.Apply(ref x);
    }

    /// <summary>
    /// Returns the error if the command has grown the data, its always-resident part or the definitions too far; otherwise null. After an
    /// error it is rolled back, and has no reply.
    /// </summary>
    private string? ApplyWithinLimits(
        Operation operation, LargeCommandLimits? large, in MemoryUse use, long? definitionsBefore, ref Execution x)
    {
        var before = UnboundedBytes();
        var offloadableBefore = use.IsTiered ? context.Databases.Tiers.OffloadableBytes : 0;
        var alwaysResidentGrowthMax = use.AlwaysResidentGrowthBytes;
        var replyStart = x.Reply.Length;
        var savepoint = context.Databases.BeginScope(x.Features);
        Apply(operation, large, ref x);

        // The undo log counts toward an ordinary command's budget, and a command that has exceeded its budget may have stopped halfway.
        if (large is null && x.Budget.IsExceeded) x.Budget.RefuseAsTooLarge();
        var growth = UnboundedBytes() - before;
        var hasAlwaysResidentGrown = use.IsTiered
            && growth + offloadableBefore - context.Databases.Tiers.OffloadableBytes > alwaysResidentGrowthMax;
        var error = x.Budget.IsRefused ? null
            : hasAlwaysResidentGrown || (growth > context.Allowance.GrowthBytes && !operation.OnlyRemoves) ? MemoryErrors.HardLimit
            : definitionsBefore is { } definitions && DefinitionLimit.IsExceeded(context, definitions) ? DefinitionLimit.Error
            : null;
        context.Databases.EndScope(savepoint, rollsBack: error is not null || x.Budget.IsRefused);
        if (error is not null) x.Reply.Truncate(replyStart);
        x.Budget.BeginCommand(operation);
        return error;
    }

    /// <summary>
    /// Returns the size of what commands can grow. A script must be able to delete, so the cache of EVAL, which has its own bound, is left
    /// out, and so is the table that its first script creates.
    /// </summary>
    private long UnboundedBytes()
    {
        var bounded = state.TableOf(Databases.SystemDatabase) is { Count: > 0 } table
            ? table.Memory - table.ItemMemory + (context.FindTable(SystemTables.RecentScripts)?.Memory ?? default)
            : default;
        return (context.Databases.Memory - bounded).At(context.Features) + Math.Max(ReservedUserBytes, context.Users?.MemoryBytes ?? 0);
    }

    /// <summary>R32: a full store still grants locks, up to their reserve.</summary>
    private bool AcquiresLock(in OperationFrame command)
    {
        if (command.Operation is not ScriptEnvelope) return LockReserve.FitsReserve(command.Operation, command.Arguments, state);
        foreach (var script in command.Operation.InnerCommandsOf(command.Arguments))
            if (AcquiresLock(script)) return true;
        return false;
    }
}
