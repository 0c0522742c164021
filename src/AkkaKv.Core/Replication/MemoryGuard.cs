using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Rule R23 at one replica: whether the data takes as much memory as it may. All replicas hold the same data and come to the same figure,
/// so each can judge what its own clients want, by the limit that the leader tells all.
/// </summary>
internal sealed class MemoryGuard(ReplicationSettings settings, long seed)
{
    /// <summary>How far removals may lag behind what comes, before that is refused; or an eighth of the limit, if that is more.</summary>
    private const long EvictionLagBytesMax = 64 * 1024 * 1024;

    private readonly KeyEvictor _evictor = new(settings.EvictionPolicy, seed);
    private MemoryFigures _told;
    private Instant _toldUntil = new(long.MinValue);

    /// <summary>The leader has said what counts.</summary>
    public void OnLimit(MemoryFigures memory, Instant now)
    {
        _told = memory;
        _toldUntil = now + (settings.Lease * 2);
    }

    /// <summary>What the data may take: the smallest limit of this server and of those that the leader hears; 0 for none.</summary>
    public long MaxAt(Instant now) => MemoryFigures.SmallerMax(settings.MemoryBytesMax, now < _toldUntil ? _told.Max : 0);

    /// <summary>The most that was measured.</summary>
    public long Peak { get; private set; }

    /// <summary>What this server has to say.</summary>
    public MemoryFigures Measure(KeyValueState state)
    {
        var bytes = state.MemoryBytes;
        Peak = Math.Max(Peak, bytes);
        return new MemoryFigures(bytes, settings.MemoryBytesMax, Evicts(state));
    }

    /// <summary>On the leader's server: appends the keys that must go so that the data fits again, or some of them.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">Bytes of the log that are still to be applied.</param>
    /// <param name="now">The present.</param>
    /// <param name="into">Receives them.</param>
    /// <returns>The database that they are in.</returns>
    public int ChooseEvictions(KeyValueState state, long logged, Instant now, List<Item> into)
    {
        var max = MaxAt(now);
        if (max == 0 || !Evicts(state)) return 0;

        // Staging never causes eviction (rule R26), and while it is open most of the unapplied log is its chunks.
        var excess = (state.Staging.Area is null ? state.MemoryBytes + logged : state.MemoryBytes - state.StagedBytes) - max;

        // A little more than necessary is evicted, so that not every entry has to remove something.
        return excess > 0 ? _evictor.Choose(state, excess + (max / 1024), into) : 0;
    }

    /// <summary>True if a request that needs memory must be refused.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">Bytes of the log that are still to be applied.</param>
    /// <param name="waiting">Bytes of requests that this server's clients have under way.</param>
    /// <param name="now">The present.</param>
    public bool IsUsedUp(KeyValueState state, long logged, long waiting, Instant now)
    {
        var max = MaxAt(now);
        if (max == 0) return false;

        // One that lacks much of the log knows from the leader how much there is.
        var isTold = now < _toldUntil;
        var used = isTold ? Math.Max(state.MemoryBytes, _told.Bytes) : state.MemoryBytes;

        // The other servers' clients may want as much at this moment. One request alone may always use what is left, and more.
        var left = max - used - logged;
        var evicts = isTold ? _told.Evicts : Evicts(state);
        return evicts
            ? left + Math.Max(EvictionLagBytesMax, max / 8) <= 0
            : left <= 0 || waiting > left / settings.ReplicaCount;
    }

    /// <summary>Returns true if an open staging area may not grow. No eviction makes room for it, whatever the policy.</summary>
    public bool IsFullForStaging(KeyValueState state, Instant now) =>
        state.Staging.Area is not null && MaxAt(now) is > 0 and var max && state.MemoryBytes >= max;

    private bool Evicts(KeyValueState state) => settings.EvictionPolicy != EvictionPolicy.NoEviction && _evictor.CandidatesIn(state) > 0;
}
