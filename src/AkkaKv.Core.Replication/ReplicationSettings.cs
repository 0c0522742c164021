using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Adds the settings of the store to those of consensus: its memory, its limits on commands, and its build.</summary>
internal sealed record ReplicationSettings : ConsensusSettings
{
    /// <inheritdoc cref="Modules.DerivedState.IsPaused"/>
    public bool PausesIndexing { get; init; }

    /// <summary>This server's limit on the size of the data, in bytes; 0 for none (rule R23).</summary>
    public long MemoryBytesMax { get; init; }

    /// <summary>
    /// If not 0, <see cref="MemoryBytesMax"/> falls by the size of the large collections, down to this value. Their pages are objects, and
    /// the garbage collector would pause for seconds if they filled most of the heap.
    /// </summary>
    public long LowestMemoryBytesMax { get; init; }

    /// <inheritdoc cref="State.ServerLimits.DataMax"/>
    internal long DataBytesMax { get; init; }

    /// <summary>True to drop every value that can be cold, whatever memory is free. Only tests set it.</summary>
    internal bool DropsAllValues { get; init; }

    /// <summary>The eviction policy. The setting of the leader's server applies to the cluster.</summary>
    public EvictionPolicy EvictionPolicy { get; init; }

    /// <summary>How far the data may exceed the limit before writes wait for eviction, unless a 32nd of the limit is more.</summary>
    public long EvictionLagBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>The memory that one command may use, in bytes. The smallest value of all servers applies (rule R27).</summary>
    public long CommandMemoryBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>The bytes of long requests that may be queued. It covers what the gateway buffers.</summary>
    public long LongRequestBytesMax => CommandMemoryBytesMax + Limits.PendingRequestBytesMax;

    /// <summary>A parked read requests the commit index from the leader after this delay (hazard H29).</summary>
    public TimeSpan CommitRequestDelay { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The size of a chunk of an upload (rule R28). A command is uploaded if it is more than a quarter longer than that.</summary>
    internal int UploadChunkBytes { get; init; } = Limits.EntryBytesTarget;

    /// <summary>The work limit of one entry. It is part of the replicated state machine.</summary>
    internal EntryBudget Budget { get; init; } = EntryBudget.Default;

    /// <summary>The commands that this server's build supports.</summary>
    internal OperationSet Operations { get; init; } = OperationSet.Supported;

    internal override int SupportedLevel => Operations.Level;
}
