using AkkaKv.Core.Modules;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>The inputs of a read outside the log, apart from its arguments and the data.</summary>
/// <param name="ReplyBytesMax">A longer reply is refused.</param>
/// <param name="Now">
/// The cluster's time in Unix milliseconds. Set only for commands with <see cref="CommandFlags.Nondeterministic"/>.
/// </param>
/// <param name="RandomSeed">An unpredictable, non-negative random seed.</param>
/// <param name="UsageClock">The clock that records key accesses, see <see cref="KeyValueState.UsageClock"/>.</param>
/// <param name="NoTouch">True if the read must not count as an access (CLIENT NO-TOUCH).</param>
/// <param name="Policy">The eviction policy. Set only for commands with <see cref="CommandFlags.Nondeterministic"/>.</param>
/// <param name="Observer">Is notified of the keys that a script reads; may be null.</param>
internal readonly record struct ReadEnvironment(
    int ReplyBytesMax, long Now = 0, long RandomSeed = 0, uint UsageClock = 0, bool NoTouch = false, EvictionPolicy Policy = default,
    IReadObserver? Observer = null)
{
    /// <summary>
    /// The work budget of the read, see <see cref="Limits.ElementWorkBytes"/>. The reply of a read that exceeds it is discarded.
    /// </summary>
    public long WorkBytesMax { get; init; } = long.MaxValue;

    /// <summary>The memory of a read without <see cref="LargeLimits"/>, for its result or temporarily. A small heap lowers it.</summary>
    public long MemoryBytesMax { get; init; } = Limits.OrdinaryMemoryBytesMax;

    /// <summary>Records the accesses to keys; null if they do not count.</summary>
    public KeyReads? Reads { get; init; }

    /// <summary>What keeps the data of a pinned read. The read stops and fails if that is abandoned.</summary>
    public OldVersionReader? Reader { get; init; }

    /// <summary>The database of a single-key read whose key has been looked up.</summary>
    public int Database { get; init; }

    /// <summary>The limits of a large read, from <c>max-command-time</c> and <c>max-command-memory</c>; null for an ordinary one.</summary>
    public LargeCommandLimits? LargeLimits { get; init; }

    /// <summary>The cluster's settings. Set only for commands with <see cref="CommandFlags.Nondeterministic"/>.</summary>
    public ClusterSettings? Settings { get; init; }

    /// <summary>See <see cref="Execution.Caller"/>. Set only for transactions, and for commands that need it.</summary>
    public Access.User? Caller { get; init; }

    /// <summary>Null in scripts and transactions, and for commands without a cursor.</summary>
    public ICursorSink? Cursor { get; init; }

    /// <summary>Collects the cold values of keys that are not known in advance; null to wait for each.</summary>
    public LoadedValues? Values { get; init; }

    public ILocalCache? Cache { get; init; }

    /// <summary>True for a transaction that cannot be pinned, and so goes through the log if it exceeds its budget.</summary>
    public bool MayEnterLog { get; init; }

    /// <summary>The same environment with the small budgets of an inline read, see <see cref="ReadSet.FitsInlineBudget"/>.</summary>
    public ReadEnvironment Inline => this with { ReplyBytesMax = ReadSet.InlineBytesMax, WorkBytesMax = ReadSet.InlineWorkMax };
}
