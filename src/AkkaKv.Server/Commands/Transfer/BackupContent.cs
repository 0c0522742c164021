using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>What a backup holds.</summary>
/// <param name="Parts">The state of one store, or those of all shards of a deployment, beginning with shard 0.</param>
internal sealed record BackupContent(IReadOnlyList<KeyValueState> Parts)
{
    /// <summary>The hash slots whose keys the backup holds. Only a backup of a single shard lacks any.</summary>
    public SlotSet Slots => Parts is [{ Shard: { } only }] ? only.Owned : SlotSet.All;

    public bool HasAllSlots => Slots.Count == HashSlot.Count;

    public UserList? Users => Parts[0].Users;

    /// <summary>Completes a phrase such as "Restored 5 keys".</summary>
    public string Origin => Parts switch
    {
        [{ Shard: { } shard } only] when !HasAllSlots =>
            $"of shard {shard.Id} alone ({Slots.Count} of {HashSlot.Count} slots) as of entry {only.AppliedIndex.Value}",
        [var only] => $"as of entry {only.AppliedIndex.Value}",
        _ => $"of {Parts.Count} shards as of entries {string.Join(", ", Parts.Select(static part => part.AppliedIndex.Value))}",
    };
}
