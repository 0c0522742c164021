using System.Collections.Immutable;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>
/// Decides which voter a sentinel announces as the primary, and which events follow from the replica's status. Pure: the caller supplies
/// the status and the time.
/// </summary>
/// <remarks>
/// The choice depends only on the leader's report, so all sentinels agree without a protocol of their own. Every ready server accepts
/// writes, and a client that moves loses its requests in flight. A new leader therefore gets only the new connections; clients are told to
/// move when a server that they may have been sent to is down.
/// </remarks>
internal sealed class SentinelPolicy(ReplicaId self)
{
    /// <summary>
    /// How long a server must not have been seen serving before it is down. The first heartbeats of a new leader report healthy servers as
    /// unreachable if their promises have not arrived yet.
    /// </summary>
    public const int DownAfterMilliseconds = 150;

    /// <summary>How long the last view remains valid while this server is not ready. A failover takes less time.</summary>
    public const int ContactLostAfterMilliseconds = 2000;

    private readonly Dictionary<ReplicaId, long> _servingAt = [];

    /// <summary>The servers that have been announced since they were last down, and so may have Sentinel clients.</summary>
    private readonly HashSet<ReplicaId> _announced = [];
    private long? _unreadySince;

    public SentinelView View { get; private set; } = new(self, null, [], 0);

    /// <summary>Updates <see cref="View"/>, and returns the events in the order in which they must be published.</summary>
    /// <param name="status">The current status of this server's replica.</param>
    /// <param name="servers">The current servers.</param>
    /// <param name="now">A monotonic time in milliseconds.</param>
    public IReadOnlyList<SentinelEvent> Observe(ReplicaStatus status, ImmutableArray<ServerListing> servers, long now)
    {
        // Only a ready server is in contact with a leader that has a majority. Any other has a stale or partial report.
        var members = servers.Select(static server => server.Slot).ToList();
        var serving = members.FindAll(slot => status.Ready && status.Peers.Any(peer => peer.Id == slot && IsServing(peer, status)));
        var candidates = serving.FindAll(slot => servers.Any(server => server.Slot == slot && server.IsVoter));
        if (candidates.Count == 0)
            candidates = serving.FindAll(slot => status.Roster?.Voters.Contains(slot) == true); // All voters are being replaced.
        if (candidates.Count == 0)
            return ObserveUnready(now);

        _unreadySince = null;
        foreach (var server in serving)
            _servingAt[server] = now;
        var primary = status.Leader is { } leader && candidates.Contains(leader) ? leader : candidates.Min();
        var down = members.Where(server => !_servingAt.TryGetValue(server, out var servingAt) || now - servingAt >= DownAfterMilliseconds)
            .Concat(_announced.Except(members));
        var before = View;
        View = new SentinelView(self, primary, [.. down], status.Epoch.Round);
        _announced.Add(primary);

        var events = new List<SentinelEvent>();
        foreach (var server in View.Down.Except(before.Down))
        {
            var wasPrimary = _announced.Remove(server);
            events.Add(new SentinelEvent.ServerDown(server, wasPrimary));
            if (wasPrimary)
                events.Add(new SentinelEvent.PrimarySwitched(server, primary));
        }

        events.AddRange(before.Down.Intersect(serving).Select(static server => new SentinelEvent.ServerUp(server)));
        return events;
    }

    /// <summary>A slow follower or one with a full disk still forwards writes and serves reads. A dismissed one stops.</summary>
    private static bool IsServing(PeerStatus peer, ReplicaStatus status) =>
        peer is { Reachable: true, Condition: PeerCondition.Healthy or PeerCondition.Slow or PeerCondition.DiskFull }
        && !status.DivergedPeers.Contains(peer.Id) && status.Roster?.Dismissed.Contains(peer.Id) != true;

    private IReadOnlyList<SentinelEvent> ObserveUnready(long now)
    {
        _unreadySince ??= now;
        if (View.Primary is null || now - _unreadySince < ContactLostAfterMilliseconds)
            return [];
        View = View with { Primary = null };
        return [new SentinelEvent.ContactLost(WasPrimary: _announced.Remove(self))];
    }
}
