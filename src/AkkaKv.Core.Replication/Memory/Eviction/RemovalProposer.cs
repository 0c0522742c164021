using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Proposes the removal of expired keys (R14), evicted keys (R23) and abandoned staging areas (R26). Only the leader's server does so, and
/// the removals go through the log, so all replicas remove the same keys. The memory limits and the progress of derived state (R34) take
/// the same way.
/// </summary>
internal sealed class RemovalProposer(
    StoreRules rules, ClusterClock time, MemoryGuard memory, RequestForwarder forwarder, Ready ready, long seed)
{
    private readonly KeyEvictor _evictor = new(seed) { SharesAlwaysResidentLimit = rules.SharesAlwaysResidentLimit };
    private readonly List<Item> _expired = [];
    private readonly List<(Item Item, int Database)> _evicted = [];

    /// <summary>Returns the time at which the next key expires, but at most a minute from now; never if no key has an expiry.</summary>
    public Instant NextWake(KeyValueState state, Instant now) => state.SoonestExpiry is var expiry && expiry != Item.NoExpiry
        ? now + TimeSpan.FromMilliseconds(Math.Clamp(expiry - time.NowMilliseconds, 0, 60_000))
        : Instant.Never;

    /// <summary>Proposes the removals that are due, unless a proposal is in flight.</summary>
    /// <param name="epoch">The promised epoch.</param>
    /// <param name="state">The data.</param>
    /// <param name="log">The replica's log.</param>
    /// <param name="now">The current time.</param>
    public void Propose(Epoch epoch, KeyValueState state, ReplicaLog log, Instant now)
    {
        if (!forwarder.MayPropose(now)) return;
        var expiredIn = state.CollectExpired(time.NowMilliseconds, Limits.ExpiriesPerRound, _expired);

        // A log that is being replayed contains the evictions for its own writes.
        var limits = LimitProposer.WithLocalBytes(memory.WantedAt(state, now), state);
        if (!state.IsReplaying) _evictor.Choose(state, new MemoryUse(state, limits), log.BytesAfter(state.AppliedIndex), _evicted);
        state.Derived.LimitRemovals(state, _expired, expiredIn, _evicted);
        if (state.Applied.Epoch == epoch && rules.LogsMemoryLimits && LimitProposer.Next(limits, state, _evicted) is { } next)
            forwarder.Announce(next);
        foreach (var item in _expired) forwarder.Remove<ExpireIfUnchanged>(item, expiredIn);
        foreach (var (item, database) in _evicted)
        {
            if (item.IsExpired(state.ExpiryTime)) forwarder.Remove<ExpireIfUnchanged>(item, database);
            else forwarder.Remove<EvictIfUnchanged>(item, database);
        }

        _expired.Clear();
        _evicted.Clear();
        if (state.StagingDeadline <= time.NowMilliseconds) forwarder.ExpireStaging();
        forwarder.Announce(state.Derived);
        forwarder.Propose(epoch, ready, now);
    }
}
