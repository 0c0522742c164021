using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>
/// Decides which server a sentinel announces as the primary, and which events follow from the replica's status. Pure: the caller supplies
/// the status and the time.
/// </summary>
/// <remarks>The primary depends only on the leader's report, so all sentinels agree without a protocol of their own.</remarks>
internal sealed class SentinelPolicy(ReplicaId self)
{
    /// <summary>
    /// How long a server must not have been seen serving before it is down. The first heartbeats of a new leader report healthy servers as
    /// unreachable if their promises have not arrived yet.
    /// </summary>
    public const int DownAfterMilliseconds = 150;

    /// <summary>How long the last view remains valid while this server is not ready. A failover takes less time.</summary>
    public const int ContactLostAfterMilliseconds = 2000;

    /// <summary>
    /// How long clients may still be sent to a former primary. A sentinel's view outlasts a pause and then a loss of contact, each shorter
    /// than <see cref="ContactLostAfterMilliseconds"/>.
    /// </summary>
    public const int StaleViewMillisecondsMax = (2 * ContactLostAfterMilliseconds) + 1000;

    private readonly Dictionary<ReplicaId, long> _servingAt = [];

    /// <summary>The last primary that this sentinel has known, and when.</summary>
    private (ReplicaId Server, long Generation, long At)? _last;
    private long? _unreadySince;
    private bool _hasContact;

    /// <summary>When no other sentinel can send clients here any more; null unless this server has just been the primary.</summary>
    private long? _staleViewsEndAt;

    public SentinelView View { get; private set; } = new(self, null, [], 0);

    /// <summary>Returns the primary; null if this server does not know it. Without a choice by the leader, it is the leader.</summary>
    public static ReplicaId? PrimaryOf(ReplicaStatus status, ImmutableArray<ServerListing> servers)
    {
        // Only a ready server is in contact with a leader that has a majority. Any other has a stale or partial report.
        if (!status.Ready || status.Primary == PrimaryChoice.Pending)
            return null;
        if (status.Primary is { Server: var chosen })
            return servers.Any(server => server.Ordinal == chosen) ? chosen : null;

        var serving = ServingOf(status, servers);
        var candidates = serving.FindAll(ordinal => servers.Any(server => server.Ordinal == ordinal && server.IsVoter));
        if (candidates.Count == 0)
            candidates = serving.FindAll(ordinal => status.Roster?.Voters.Contains(ordinal) == true); // All voters are being replaced.
        if (candidates.Count == 0)
            return null;
        return status.Leader is { } leader && candidates.Contains(leader) ? leader : candidates.Min();
    }

    /// <summary>Updates <see cref="View"/>, and returns the events in the order in which they must be delivered.</summary>
    /// <param name="status">The current status of this server's replica.</param>
    /// <param name="servers">The current servers.</param>
    /// <param name="now">A monotonic time in milliseconds.</param>
    public IReadOnlyList<SentinelEvent> Observe(ReplicaStatus status, ImmutableArray<ServerListing> servers, long now)
    {
        if (PrimaryOf(status, servers) is not { } primary)
            return ObserveUnready(now);

        var serving = ServingOf(status, servers);
        foreach (var server in serving)
            _servingAt[server] = now;
        var down = servers.Select(static server => server.Ordinal).Where(server => server != primary)
            .Where(server => !_servingAt.TryGetValue(server, out var servingAt) || now - servingAt >= DownAfterMilliseconds);
        var before = View;
        var last = _last;
        var generation = status.Primary?.Generation ?? 0;
        View = new SentinelView(self, primary, [.. down], status.Epoch.Round) { HasRoles = status.Primary is not null };
        _last = (primary, generation, now);
        _unreadySince = null;
        _hasContact = true;

        var events = new List<SentinelEvent>();
        events.AddRange(View.Down.Except(before.Down).Select(server => new SentinelEvent.ServerDown(server, server == last?.Server)));
        if (last is { Server: var former } && former != primary)
            events.Add(new SentinelEvent.PrimarySwitched(former, primary));
        events.AddRange(before.Down.Intersect(serving).Select(static server => new SentinelEvent.ServerUp(server)));

        // A server that froze just when it was chosen never hears of that choice, but clients have been sent to it.
        var mayHaveBeenPrimary = last?.Server == self || (last?.Generation > 0 && generation > last.Value.Generation + 1);
        if (ObserveDemotion(isPrimary: primary == self, mayHaveBeenPrimary, now) is { } demotion)
            events.Add(demotion);
        return events;
    }

    /// <summary>Returns the servers that serve clients. A dismissed server does not count, because it is about to stop.</summary>
    private static List<ReplicaId> ServingOf(ReplicaStatus status, ImmutableArray<ServerListing> servers) =>
    [
        .. status.Peers.Where(static peer => peer.IsServing).Select(static peer => peer.Id)
            .Where(ordinal => servers.Any(server => server.Ordinal == ordinal))
            .Where(ordinal => !status.DivergedPeers.Contains(ordinal) && status.Roster?.Dismissed.Contains(ordinal) != true),
    ];

    private SentinelEvent.Demoted? ObserveDemotion(bool isPrimary, bool mayHaveBeenPrimary, long now)
    {
        if (isPrimary)
        {
            _staleViewsEndAt = null;
            return null;
        }

        if (mayHaveBeenPrimary)
        {
            _staleViewsEndAt = now + StaleViewMillisecondsMax;
            return new SentinelEvent.Demoted(IsRepeated: false);
        }

        if (_staleViewsEndAt is not { } end || now < end)
            return null;
        _staleViewsEndAt = null;
        return new SentinelEvent.Demoted(IsRepeated: true);
    }

    private IReadOnlyList<SentinelEvent> ObserveUnready(long now)
    {
        // After a long pause the view is stale at once. The clients stay, because the server is usually ready again in a moment.
        if (_unreadySince is null && now - _last?.At >= ContactLostAfterMilliseconds)
            View = View with { Primary = null };
        _unreadySince ??= now;
        if (!_hasContact || now - _unreadySince < ContactLostAfterMilliseconds)
            return [];
        View = View with { Primary = null };
        _hasContact = false;
        return [new SentinelEvent.ContactLost(WasPrimary: _last?.Server == self || _staleViewsEndAt is not null)];
    }
}
