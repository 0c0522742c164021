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

    /// <summary>
    /// A move may evict keys for at most the limit divided by this number, so one that can never fit does not empty a cache.
    /// </summary>
    private const int MoveEvictionDivisor = 4;

    /// <summary>Without eviction, a move leaves the limit divided by this number to the shard's own clients.</summary>
    private const int MoveReserveDivisor = 16;

    private readonly KeyEvictor _evictor = new(seed);
    private MemoryFigures _announced;
    private Instant _announcedUntil = new(long.MinValue);

    /// <summary>The number of servers, which share the memory that is left.</summary>
    public int Servers { get; set; } = 1;

    /// <summary>Returns the size up to which a shard that does not evict accepts moved keys.</summary>
    public static long MaxForMoves(long max) => max - (max / MoveReserveDivisor);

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

        // A restore never causes eviction (rule R26), but a move does. While an area is open, most of the unapplied log is its chunks.
        var moved = state.Shard?.Incoming is null ? 0 : Math.Min(state.StagedBytes, max / MoveEvictionDivisor);
        var excess = (state.Staging.Area is null ? state.MemoryBytes + logged : state.MemoryBytes - state.StagedBytes + moved) - max;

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
        var used = now < _announcedUntil ? Math.Max(state.MemoryBytes, _announced.Bytes) : state.MemoryBytes;

        // Other servers' clients may be writing as much concurrently. A single request may always exceed what is left.
        var left = max - used - logged;
        return LeaderEvicts(state, now)
            ? left + Math.Max(EvictionLagBytesMax, max / 8) <= 0
            : left <= 0 || waiting > left / Servers;
    }

    /// <summary>Returns true if an open staging area may not grow.</summary>
    public bool IsFullForStaging(KeyValueState state, Instant now)
    {
        if (state.Staging.Area is null || LimitAt(state, now).Max is not (> 0 and var max)) return false;
        if (state.Shard?.Incoming is null) return state.MemoryBytes >= max;
        return LeaderEvicts(state, now)
            ? state.MemoryBytes >= max && state.StagedBytes >= max / MoveEvictionDivisor
            : state.MemoryBytes >= MaxForMoves(max);
    }

    private bool LeaderEvicts(KeyValueState state, Instant now) =>
        now < _announcedUntil && !state.Settings.HasPolicy ? _announced.Evicts : Evicts(state);

    private bool Evicts(KeyValueState state) =>
        state.Settings.Override(new(0, settings.EvictionPolicy)).Policy is not EvictionPolicy.NoEviction and var policy
        && KeyEvictor.CandidatesIn(state, policy) > 0;
}
