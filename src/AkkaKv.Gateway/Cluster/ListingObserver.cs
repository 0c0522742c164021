using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Gateway.Cluster;

/// <summary>
/// Derives the listing of this server's own cluster from the replica's status. It has no timer: the callers supply the status and the time,
/// from any thread.
/// </summary>
internal sealed class ListingObserver
{
    /// <summary>After this many milliseconds without an observation, the history says nothing about the present and is discarded.</summary>
    public const int ForgetAfterMilliseconds = 2000;

    private readonly Lock _lock = new();
    private SentinelPolicy? _policy;
    private ReplicaStatus? _lastReady;
    private long _observedAt;
    private ShardListing? _listing;

    /// <summary>Returns the listing, as the same object until it changes; null while this server is cut off from the leader.</summary>
    /// <param name="status">The current status of this server's replica.</param>
    /// <param name="servers">The current servers.</param>
    /// <param name="now">A monotonic time in milliseconds.</param>
    public ShardListing? Observe(ReplicaStatus status, ImmutableArray<ServerListing> servers, long now)
    {
        lock (_lock)
        {
            if (_policy is null || now - _observedAt >= ForgetAfterMilliseconds)
            {
                _policy = new SentinelPolicy(status.Id);
                _lastReady = null;
            }

            _observedAt = now;

            // The previous report counts as true until now. Otherwise the gap between two observations would count as downtime, and one
            // incomplete report of a new leader would mark a healthy server as down.
            if (status.Ready && _lastReady is not null)
                _policy.Observe(_lastReady, servers, now);
            _policy.Observe(status, servers, now);
            _lastReady = status.Ready ? status : _lastReady;

            var listing = Describe(status.ClusterId, servers, _policy.View);
            return _listing = listing is not null && _listing?.DescribesSame(listing) == true ? _listing : listing;
        }
    }

    private static ShardListing? Describe(ClusterId cluster, ImmutableArray<ServerListing> servers, SentinelView view)
    {
        if (!servers.Any(server => server.Ordinal == view.Primary))
            return null;
        var listed = servers.OrderBy(server => server.Ordinal != view.Primary)
            .Select(server => server.ToShardServer(view.Down.Contains(server.Ordinal)));
        return new ShardListing(cluster, [.. listed]);
    }
}
