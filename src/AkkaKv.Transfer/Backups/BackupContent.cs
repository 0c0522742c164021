using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Transfer;

/// <summary>What a backup holds.</summary>
/// <param name="Parts">The state of one store, or those of the shards of a deployment in the order of their ids.</param>
/// <param name="HasKeys">False if all numbered databases are empty.</param>
internal sealed record BackupContent(IReadOnlyList<KeyValueState> Parts, bool HasKeys)
{
    /// <summary>The hash slots whose keys the backup holds. Only a partial backup, or one of a single shard, lacks any.</summary>
    public SlotSet Slots => Parts.Aggregate(SlotSet.Empty, static (all, part) => all.Union(part.Shard?.Owned ?? SlotSet.All));

    public bool HasAllSlots => Slots.Count == HashSlot.Count;

    public UserList? Users => Parts[0].Users;

    /// <summary>Completes a phrase such as "Restored 5 keys".</summary>
    public string Origin => Parts switch
    {
        [{ Shard: { } shard } only] when !HasAllSlots =>
            $"of shard {shard.Id} alone ({Slots.Count} of {HashSlot.Count} slots) as of entry {only.AppliedIndex.Value}",
        [var only] => $"as of entry {only.AppliedIndex.Value}",
        _ when !HasAllSlots => $"of shards {string.Join(", ", Parts.Select(static part => part.Shard!.Id))} alone "
            + $"({Slots.Count} of {HashSlot.Count} slots) as of entries {Entries}",
        _ => $"of {Parts.Count} shards as of entries {Entries}",
    };

    private string Entries => string.Join(", ", Parts.Select(static part => part.AppliedIndex.Value));
}
