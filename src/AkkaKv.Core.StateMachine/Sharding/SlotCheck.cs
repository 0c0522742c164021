using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>Decides whether a shard executes a command (rule S1). The errors are part of the replicated state machine.</summary>
internal static class SlotCheck
{
    /// <summary>
    /// Returns what the shard does with a command. For <see cref="SlotAccess.Elsewhere"/> it writes the reply. Outside the log, the call
    /// must be part of the read itself, so that both see the same state.
    /// </summary>
    public static SlotAccess Admit(this ShardState shard, Operation operation, RequestArguments arguments, ReplyWriter reply)
    {
        var slot = shard.FindUnserved(operation, arguments);
        var access = slot is null ? SlotAccess.Served : shard.AccessTo(slot.Value);
        if (access != SlotAccess.Elsewhere) return access;

        // A transaction that watches a key of another shard aborts: the client must not repeat it there without watching again.
        if (operation is Transaction && shard.FindUnserved(operation.Keys, arguments) is not null) reply.NullArray();
        else reply.Error(shard.MovedError(slot!.Value));
        return access;
    }

    /// <summary>Returns the first slot of a command that the shard does not serve; null if it serves all.</summary>
    public static int? FindUnserved(this ShardState shard, Operation operation, RequestArguments arguments)
    {
        if (operation.IsInternal) return null;
        var slot = shard.FindUnserved(operation.Keys, arguments);
        foreach (var inner in operation.InnerCommandsOf(arguments)) slot ??= shard.FindUnserved(inner.Operation, inner.Arguments);
        return slot;
    }

    /// <summary>Returns true if the shard owns a slot, which may be frozen. The subscribers of its channels are then here.</summary>
    public static bool Owns(this ShardState shard, int slot) => shard.Directory.Slots[slot].Shard == shard.Id && !shard.IsSuspended;

    /// <summary>Returns the first slot of some keys that the shard does not serve; null if it serves all.</summary>
    public static int? FindUnserved(this ShardState shard, KeySpec keys, RequestArguments arguments)
    {
        foreach (var slot in new RequestSlots(keys, arguments))
            if (shard.AccessTo(slot) != SlotAccess.Served) return slot;
        return null;
    }
}
