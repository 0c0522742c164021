using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// All that a <see cref="Follower"/> knows of the state to which its committed entries are applied. The calls are synchronous, because a
/// local read must see the marks of an entry before the leader learns that this replica has it (rule R7).
/// </summary>
internal interface IStateMachine
{
    /// <summary>The last applied entry.</summary>
    LogPosition Applied { get; }

    /// <summary>The timestamp of that entry.</summary>
    long Timestamp { get; }

    /// <summary>The payload of the last applied barrier.</summary>
    StoreRegistry Stores { get; }

    FeatureLevels Levels { get; }

    /// <summary>How well this server could lead, as far as its state is concerned (rule R29).</summary>
    Eligibility Eligibility { get; }

    /// <summary>Marks the keys of an entry that has been appended, so that reads of them wait for it.</summary>
    void MarkPending(Entry entry);

    /// <summary>Marks all keys, for the entries up to an index that recovery has left on disk.</summary>
    void MarkAllPending(LogIndex last);

    /// <summary>Removes the marks of the entries after an index, which have left the log.</summary>
    /// <param name="timestamp">The timestamp of the last remaining entry, or a later one.</param>
    void TruncateAfter(LogIndex last, long timestamp);
}

/// <summary>What a replica adds to the acknowledgement of a heartbeat, after it has applied what it can.</summary>
/// <param name="AcceptsLease">True if the state may serve local reads.</param>
/// <param name="DeclinesLease">See <see cref="Message.DeclineLease"/>.</param>
/// <param name="Checksum">See <see cref="Message.HeartbeatAcknowledged.Checksum"/>, which also describes the further members.</param>
internal readonly record struct StateReport(
    bool AcceptsLease, bool DeclinesLease, ChecksumReport? Checksum, long CommandMemoryBytesMax, bool IsDraining, bool AwaitsFirstLevel);

/// <summary>The changes of a <see cref="Follower"/> on which the owner of the state must act.</summary>
[Flags]
internal enum FollowerChanges : byte
{
    None = 0,

    /// <summary>A new epoch has begun, whose leader may replace the entries that are not applied.</summary>
    EpochEntered = 1,

    /// <summary>The storage has become a voter of a new cluster, which begins with an empty state (rule R15).</summary>
    Bootstrapped = 2,

    /// <summary>The store has yielded to another one, and must stop serving (rule R15).</summary>
    Yielded = 4,

    /// <summary><see cref="Follower.Committed"/> may have advanced.</summary>
    CommitAdvanced = 8,
}
