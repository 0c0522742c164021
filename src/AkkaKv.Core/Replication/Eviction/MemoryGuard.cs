using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Enforces the memory limit at one replica (rule R23). All replicas compute the same size for the same data, so each can check its own
/// clients' requests against the limit that the leader announces and the cluster's replicated setting.
/// </summary>
internal sealed class MemoryGuard(ReplicationSettings settings, long seed)
{
    /// <summary>How far eviction may lag behind writes before they are refused. An eighth of the limit applies if that is larger.</summary>
    private const long EvictionLagBytesMax = 64 * 1024 * 1024;

    private readonly KeyEvictor _evictor = new(seed);
    private MemoryFigures _announced;
    private Instant _announcedUntil = new(long.MinValue);

    /// <summary>The number of servers, which share the memory that is left.</summary>
    public int Servers { get; set; } = 1;

    /// <summary>Records the size and the limit that the leader announced.</summary>
    public void OnLimit(MemoryFigures memory, Instant now)
    {
        _announced = memory;
        _announcedUntil = now + (settings.Lease * 2);
    }

    /// <summary>Returns this server's policy, with the smallest limit of it and of the servers that respond to the leader.</summary>
    public MemoryLimit ConfiguredAt(Instant now) =>
        new(MemoryFigures.SmallerMax(settings.MemoryBytesMax, now < _announcedUntil ? _announced.Max : 0), settings.EvictionPolicy);

    /// <summary>Returns the limit in effect, which includes what CONFIG SET has changed.</summary>
    public MemoryLimit LimitAt(KeyValueState state, Instant now) => state.Settings.Override(ConfiguredAt(now));

    /// <summary>The largest size measured, in bytes.</summary>
    public long Peak { get; private set; }

    /// <summary>Returns this server's memory use and its configured limit.</summary>
    public MemoryFigures Measure(KeyValueState state)
    {
        var bytes = state.MemoryBytes;
        Peak = Math.Max(Peak, bytes);
        return new MemoryFigures(bytes, settings.MemoryBytesMax, Evicts(state));
    }

    /// <summary>Appends the keys to evict so that the data fits again, or some of them. Only the leader's server calls it.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">The bytes of entries that are not applied yet.</param>
    /// <param name="now">The current time.</param>
    /// <param name="into">Receives the keys.</param>
    /// <returns>The database of the keys.</returns>
    public int ChooseEvictions(KeyValueState state, long logged, Instant now, List<Item> into)
    {
        var (max, policy) = LimitAt(state, now);
        if (max == 0 || !Evicts(state)) return 0;

        // Staging never causes eviction (rule R26), and while it is open most of the unapplied log is its chunks.
        var excess = (state.Staging.Area is null ? state.MemoryBytes + logged : state.MemoryBytes - state.StagedBytes) - max;

        // A little more than necessary is evicted, so that not every entry has to remove something.
        return excess > 0 ? _evictor.Choose(state, policy, excess + (max / 1024), into) : 0;
    }

    /// <summary>Returns true if a request that needs memory must be refused.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">The bytes of entries that are not applied yet.</param>
    /// <param name="waiting">The bytes of this server's requests in flight.</param>
    /// <param name="now">The current time.</param>
    public bool IsExhausted(KeyValueState state, long logged, long waiting, Instant now)
    {
        var max = LimitAt(state, now).Max;
        if (max == 0) return false;

        // A replica that lags learns the current size from the leader.
        var isAnnounced = now < _announcedUntil;
        var used = isAnnounced ? Math.Max(state.MemoryBytes, _announced.Bytes) : state.MemoryBytes;

        // Other servers' clients may be writing as much concurrently. A single request may always exceed what is left.
        var left = max - used - logged;
        var evicts = isAnnounced && !state.Settings.HasPolicy ? _announced.Evicts : Evicts(state);
        return evicts
            ? left + Math.Max(EvictionLagBytesMax, max / 8) <= 0
            : left <= 0 || waiting > left / Servers;
    }

    /// <summary>Returns true if an open staging area may not grow. Nothing is evicted for it, whatever the policy.</summary>
    public bool IsFullForStaging(KeyValueState state, Instant now) =>
        state.Staging.Area is not null && LimitAt(state, now).Max is > 0 and var max && state.MemoryBytes >= max;

    private bool Evicts(KeyValueState state) =>
        state.Settings.Override(new(0, settings.EvictionPolicy)).Policy is not EvictionPolicy.NoEviction and var policy
        && KeyEvictor.CandidatesIn(state, policy) > 0;
}
