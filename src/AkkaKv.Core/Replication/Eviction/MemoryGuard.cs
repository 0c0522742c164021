using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Enforces the memory limit at one replica (rule R23). All replicas compute the same size for the same data, so each can check its own
/// clients' requests against the limit that the leader announces and the cluster's replicated setting.
/// </summary>
internal sealed class MemoryGuard(ReplicationSettings settings, long seed)
{
    /// <summary>
    /// Nothing is evicted for what a restore has staged. Writes are refused when both together exceed the limit by this much, or by an
    /// eighth of it if that is more.
    /// </summary>
    private const long RestoreExcessBytesMax = 64 * 1024 * 1024;

    /// <summary>
    /// A restore into an empty store may exceed the limit by the limit divided by this number. The data of a full store exceeds it too, so
    /// its backup would otherwise not fit into an equal store.
    /// </summary>
    private const int RestoreAllowanceDivisor = 16;

    /// <summary>See <see cref="ReplicationSettings.EvictionLagBytes"/>.</summary>
    private const int EvictionLagDivisor = 32;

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

    /// <summary>Returns the size up to which a restore may fill a store that has this much data of its own.</summary>
    public static long MaxForRestore(long max, long dataBytes) => max + Math.Max(0, (max / RestoreAllowanceDivisor) - dataBytes);

    /// <summary>Records the size and the limit that the leader announced.</summary>
    public void OnLimit(MemoryFigures memory, Instant now)
    {
        _announced = memory;
        _announcedUntil = now + (settings.Lease * 2);
    }

    /// <summary>Returns this server's policy, with the smallest limit of it and of the servers that respond to the leader.</summary>
    public MemoryLimit ConfiguredAt(KeyValueState state, Instant now) =>
        new(MemoryFigures.SmallerMax(OwnMax(state), now < _announcedUntil ? _announced.Max : 0), settings.EvictionPolicy);

    /// <summary>Returns the limit in effect, which includes what CONFIG SET has changed.</summary>
    public MemoryLimit LimitAt(KeyValueState state, Instant now) => state.Settings.Override(ConfiguredAt(state, now));

    /// <summary>The largest size measured, in bytes.</summary>
    public long Peak { get; private set; }

    /// <summary>Returns this server's memory use and its configured limit.</summary>
    public MemoryFigures Measure(KeyValueState state, Instant now)
    {
        var bytes = state.MemoryBytes;
        Peak = Math.Max(Peak, bytes);
        return new MemoryFigures(bytes, OwnMax(state), Evicts(state, LimitAt(state, now)));
    }

    /// <summary>Appends the keys to evict so that the data fits again, or some of them. Only the leader's server calls it.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">The bytes of entries that are not applied yet.</param>
    /// <param name="now">The current time.</param>
    /// <param name="into">Receives the keys.</param>
    public void ChooseEvictions(KeyValueState state, long logged, Instant now, List<(Item Item, int Database)> into)
    {
        var limit = LimitAt(state, now);
        var (max, policy) = limit;
        if (max == 0 || policy == EvictionPolicy.NoEviction) return;

        // While an area is open, most of the unapplied log is its chunks.
        var excess = state.MemoryBytes - state.StagedBytes + (state.Staging.Area is null ? logged : MovedBytes(state, max)) - max;
        if (excess <= 0 || KeyEvictor.TryChooseOversized(state, limit, into)) return;

        // A little more than necessary is evicted, so that not every entry has to remove something.
        _evictor.Choose(state, policy, excess + (max / 1024), into);
    }

    /// <summary>
    /// Returns how far eviction is behind; null if there is no limit or nothing to evict. Unapplied entries do not count: the leader's own
    /// server would use up all room before any other saw it.
    /// </summary>
    public EvictionBacklog? BacklogAt(KeyValueState state, Instant now)
    {
        var limit = LimitAt(state, now);
        var (max, policy) = limit;
        if (max == 0 || !LeaderEvicts(state, limit, now)) return null;

        // What cannot be evicted may not lag: it would exceed the limit for good.
        var lag = Math.Max(settings.EvictionLagBytes, max / EvictionLagDivisor);
        var bytes = Math.Max(state.DataBytes + MovedBytes(state, max) - lag, KeyEvictor.UnevictableBytes(state, policy));
        return new EvictionBacklog(max + lag, lag, bytes - max, state.FreedBytes, IsPaced: state.Indexes.Catalog.All.Count > 0);
    }

    /// <summary>Returns true if the other servers should learn which keys are read here.</summary>
    public bool SharesReads(KeyValueState state, Instant now) => LimitAt(state, now) is { Max: > 0, Policy: var policy } limit
        && (policy.CountsReads() || (policy == EvictionPolicy.NoEviction && LeaderEvicts(state, limit, now)));

    /// <summary>Returns true if a request that needs memory must be refused.</summary>
    /// <param name="state">The data.</param>
    /// <param name="logged">The bytes of entries that are not applied yet.</param>
    /// <param name="waiting">The bytes of this server's requests in flight.</param>
    /// <param name="now">The current time.</param>
    public bool IsExhausted(KeyValueState state, long logged, long waiting, Instant now)
    {
        if (LimitAt(state, now) is not { Max: > 0 and var max } limit) return false;
        if (LeaderEvicts(state, limit, now))
            return state.Staging.IsRestoring && state.MemoryBytes - max >= Math.Max(RestoreExcessBytesMax, max / 8);

        // A replica that lags learns the current size from the leader.
        var used = now < _announcedUntil ? Math.Max(state.MemoryBytes, _announced.Bytes) : state.MemoryBytes;

        // Other servers' clients may be writing as much concurrently. A single request may always exceed what is left.
        var left = max + RestoreAllowance(state, max) - used - logged;
        return left <= 0 || waiting > left / Servers;
    }

    /// <summary>Returns true if an open staging area may not grow.</summary>
    public bool IsFullForStaging(KeyValueState state, Instant now)
    {
        if (state.Staging.Area is null) return false;

        // The end of a move copies its records, and cannot be refused. One slot may be of any size.
        var isMove = state.Shard?.Incoming is not null;
        if (isMove && !settings.HeapRoom.Fits(state.MemoryBytes + state.StagedBytes)) return true;
        if (LimitAt(state, now) is not { Max: > 0 and var max } limit) return false;
        if (!isMove) return state.MemoryBytes >= max + RestoreAllowance(state, max);
        return LeaderEvicts(state, limit, now) && KeyEvictor.CandidatesIn(state, limit.Policy) > 0
            ? state.MemoryBytes >= max && state.StagedBytes >= max / MoveEvictionDivisor
            : state.MemoryBytes >= MaxForMoves(max);
    }

    private long OwnMax(KeyValueState state) => settings.LowestMemoryBytesMax == 0
        ? settings.MemoryBytesMax
        : Math.Max(settings.LowestMemoryBytesMax, settings.MemoryBytesMax - state.LargeCollectionBytes);

    /// <summary>The store's own keys use up the allowance, so its clients gain nothing from it.</summary>
    private static long RestoreAllowance(KeyValueState state, long max) => state.Staging.Area is not null && state.Shard?.Incoming is null
        ? MaxForRestore(max, state.DataBytes) - max
        : 0;

    /// <summary>Returns the staged bytes that cause eviction. Those of a move do, but never those of a restore (rule R26).</summary>
    private static long MovedBytes(KeyValueState state, long max) =>
        state.Shard?.Incoming is null ? 0 : Math.Min(state.StagedBytes, max / MoveEvictionDivisor);

    /// <summary>The leader's own policy counts, unless CONFIG SET has given the cluster one.</summary>
    private bool LeaderEvicts(KeyValueState state, MemoryLimit limit, Instant now) => now < _announcedUntil && !state.Settings.HasPolicy
        ? _announced.Evicts && CanEvictionHelp(state, limit)
        : Evicts(state, limit);

    private static bool Evicts(KeyValueState state, MemoryLimit limit) =>
        limit.Policy != EvictionPolicy.NoEviction && CanEvictionHelp(state, limit);

    /// <summary>This does not require a candidate: an empty cache has none, but the requests that fill it bring some.</summary>
    private static bool CanEvictionHelp(KeyValueState state, MemoryLimit limit) =>
        limit.Max == 0 || KeyEvictor.UnevictableBytes(state, limit.Policy) < limit.Max;
}
