using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>Sends requests to any server of one other shard, over links that it opens on demand. Thread-safe.</summary>
/// <param name="shard">The id of the other shard.</param>
/// <param name="requestTimeout">How long a request waits for a shard whose servers reply but are not ready, as in a failover.</param>
internal sealed class ShardRoute(int shard, IReplicaView view, LinkConnector connector, TimeSpan requestTimeout, ILoggingAdapter log)
{
    /// <summary>How long a server that has failed is tried last, so that a frozen one does not delay every request.</summary>
    private const long PenaltyMilliseconds = 30_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Host, int Port), Peer> _peers = [];
    private bool _isUnreachable;

    /// <summary>True once the other shard knows that this one has been removed. That is final, so it is not contacted again.</summary>
    private volatile bool _isShutOut;

    /// <summary>Returns the payload of the reply; null if no server has executed the request, or if that is unknown.</summary>
    /// <param name="isRepeatable">True if the request may be sent to another server although the first may have executed it.</param>
    public async Task<ReadOnlyMemory<byte>?> SendAsync(LinkFrame request, bool isRepeatable)
    {
        var deadline = EventLoop.Clock + (long)requestTimeout.TotalMilliseconds;
        while (!_isShutOut && view.State.Shard is { } own
            && own.Directory.Shards.ElementAtOrDefault(shard) is { IsRemoved: false } listing)
        {
            var (hello, problems, hasReplied) = (new LinkHello(own.Directory.Deployment, own.Id, shard), new List<string>(), false);
            foreach (var peer in Rank(listing))
            {
                var (reply, problem) = await TryAsync(peer, hello, request).ConfigureAwait(false);
                if (reply.Kind == LinkFrameKind.Done)
                {
                    if (Interlocked.Exchange(ref _isUnreachable, false)) log.Info("Shard {0} is reachable again", shard);
                    return reply.Payload;
                }

                if (reply.Kind != LinkFrameKind.Unavailable && !isRepeatable) return null;
                problems.Add($"{peer.Server.PeerHost}:{peer.Server.StreamPort}: {problem ?? "is not ready"}");
                hasReplied |= problem is null;
            }

            if (!hasReplied || EventLoop.Clock >= deadline)
            {
                // A shard refuses links until it has joined and after it has learned of this one's removal, which is no fault.
                if (listing.HasJoined && !own.Listing.IsRemoved && !Interlocked.Exchange(ref _isUnreachable, true))
                    log.Warning("Shard {0} is unreachable. {1}", shard, string.Join("; ", problems));
                break;
            }

            await Task.Delay(RetryInterval).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Returns the servers in the order in which they are tried, and closes the links to those that are not listed.</summary>
    private List<Peer> Rank(ShardListing listing)
    {
        lock (_lock)
        {
            var listed = listing.Servers.Select(PeerOf).ToList();
            foreach (var (address, peer) in _peers)
            {
                if (listed.Contains(peer) || peer.Link is { IsCompleted: false }) continue;
                if (peer.Link is { IsCompletedSuccessfully: true } link) link.Result.Dispose();
                _peers.Remove(address);
            }

            var forgivenBefore = EventLoop.Clock - PenaltyMilliseconds;
            return [.. listed.OrderBy(peer => Math.Max(peer.FailedAt, forgivenBefore)).ThenBy(static peer => peer.Server.IsDown)];
        }
    }

    private Peer PeerOf(ShardServer server)
    {
        var address = (server.PeerHost, server.StreamPort);
        if (!_peers.TryGetValue(address, out var peer)) _peers[address] = peer = new Peer { Server = server };
        peer.Server = server;
        return peer;
    }

    /// <summary>Returns a server's reply. If the link fails, it returns the reply that the failure amounts to, and its cause.</summary>
    private async Task<(LinkFrame Reply, string? Problem)> TryAsync(Peer peer, LinkHello hello, LinkFrame request)
    {
        OutgoingLink? link = null;
        try
        {
            var opened = await LinkTo(peer, hello).ConfigureAwait(false);
            if (request.Kind != LinkFrameKind.Directory && !await IsRecognizedAsync(peer, opened).ConfigureAwait(false))
                return (new LinkFrame(LinkFrameKind.Unavailable), null);
            link = opened;
            var reply = await link.ExchangeAsync(request).ConfigureAwait(false);
            lock (_lock) peer.FailedAt = long.MinValue;
            return (reply, null);
        }
        catch (IOException failure)
        {
            lock (_lock) peer.FailedAt = EventLoop.Clock;
            if (failure is LinkRefusedException { Verdict: LinkVerdict.RemovedSender }) _isShutOut = true;
            return (new LinkFrame(link is null ? LinkFrameKind.Unavailable : LinkFrameKind.Uncertain), failure.Message);
        }
    }

    /// <summary>
    /// Checks once for each link that the other shard takes this store for its shard (rule S7). A copy or a replaced store must send it
    /// nothing. Returns false if the server cannot tell yet.
    /// </summary>
    /// <exception cref="IOException">The other shard lists another store.</exception>
    private async Task<bool> IsRecognizedAsync(Peer peer, OutgoingLink link)
    {
        if (peer.VerifiedLink == link) return true;
        if (await link.ReadDirectoryAsync().ConfigureAwait(false) is not { } directory || view.State.Shard is not { } own) return false;
        if (own.IsRecognizedBy(directory, view.State.Cluster))
        {
            peer.VerifiedLink = link;
            return true;
        }

        var listed = directory.Shards[own.Id];
        throw new IOException(
            $"lists another store for shard {own.Id}, at {listed.Primary.ClientAddress}. If this one is to take its place, run "
            + $"`akkakv shard replace {own.Id} ADDRESS`. Otherwise stop it, or make it a separate store with `akkakv recover --detach`");
    }

    private Task<OutgoingLink> LinkTo(Peer peer, LinkHello hello)
    {
        lock (_lock)
        {
            // The caller may be an event loop, which must not read certificate files or run a TLS handshake.
            if (peer.Link is null or { IsFaulted: true } or { IsCompletedSuccessfully: true, Result.IsClosed: true })
                peer.Link = Task.Run(() => connector.OpenAsync(peer.Server, hello, ShardClaims.ClaimOn(view, shard, isProven: false)));
            return peer.Link;
        }
    }

    private sealed class Peer
    {
        public required ShardServer Server { get; set; }

        public Task<OutgoingLink>? Link { get; set; }

        /// <summary>The last link whose other end has listed this store.</summary>
        public OutgoingLink? VerifiedLink { get; set; }

        /// <summary>The <see cref="EventLoop.Clock"/> of the last attempt, if that has failed.</summary>
        public long FailedAt { get; set; } = long.MinValue;
    }
}
