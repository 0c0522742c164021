using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>
/// Claims the servers of other shards that return without their data (rule R15). Idle shards send each other nothing, so this server holds
/// a silent link to each server of the next few shards, and redials when one ends. Its cost does not grow with the deployment.
/// </summary>
/// <param name="stopping">Closes all links.</param>
internal sealed class ShardClaims(IReplicaView view, LinkConnector connector, CancellationToken stopping)
{
    /// <summary>The shards that each shard watches. With two, a shard is claimed even while one of its neighbours is down.</summary>
    private const int WatchedShards = 2;

    /// <summary>The time between two attempts to reach a server. It must be well below the default <c>bootstrap-delay</c>.</summary>
    private static readonly TimeSpan RedialInterval = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<Target, CancellationTokenSource> _watches = [];
    private ShardDirectory? _directory;
    private bool _hasBeenReady;

    /// <summary>Returns what to tell a server that has refused a link to a shard. A shard that has never joined has no data.</summary>
    public static byte[] ClaimOn(IReplicaView view, int shard, bool isProven) =>
        view.State.Shard is { Listing: { IsRemoved: false, Primary: var claimant } } own
        && own.Directory.Shards.ElementAtOrDefault(shard) is { HasJoined: true, IsRemoved: false } listing
            ? ClaimFormat.Encode(ClaimKind.Shard, listing.Cluster, isProven, (claimant.PeerHost, claimant.ClientPort))
            : ClaimFormat.NoClaim;

    /// <summary>Starts and ends watches as the directory changes. Called on one thread, after every batch of entries.</summary>
    public void Follow(ShardState? own)
    {
        // Until the replica is ready, its directory may be an old one from the log.
        if (_hasBeenReady ? ReferenceEquals(own?.Directory, _directory) : !view.Status.Ready) return;
        var targets = own is { Listing.IsRemoved: false } ? TargetsOf(own) : [];
        foreach (var (target, watch) in _watches)
        {
            if (targets.ContainsKey(target)) continue;
            _ = EndAsync(watch);
            _watches.Remove(target);
        }

        foreach (var (target, server) in targets.Where(target => !_watches.ContainsKey(target.Key)))
        {
            // An address that is listed later may be a typing error, until a link to it has been open.
            var hasRun = !_hasBeenReady && !server.IsDown;
            var ended = (_watches[target] = CancellationTokenSource.CreateLinkedTokenSource(stopping)).Token;
            _ = Task.Run(() => WatchAsync(target.Hello, server, hasRun, ended), CancellationToken.None);
        }

        (_directory, _hasBeenReady) = (own?.Directory, true);
    }

    private static Dictionary<Target, ShardServer> TargetsOf(ShardState own)
    {
        var directory = own.Directory;
        var others = directory.Members.Where(shard => shard != own.Id && directory.Shards[shard].HasJoined);
        var targets = new Dictionary<Target, ShardServer>();
        foreach (var shard in others.OrderBy(shard => shard < own.Id).Take(WatchedShards))
        {
            foreach (var server in directory.Shards[shard].Servers)
                targets[new Target(new LinkHello(directory.Deployment, own.Id, shard), server.PeerHost, server.StreamPort)] = server;
        }

        return targets;
    }

    private static async Task EndAsync(CancellationTokenSource watch)
    {
        await watch.CancelAsync().ConfigureAwait(false);
        watch.Dispose();
    }

    private async Task WatchAsync(LinkHello hello, ShardServer server, bool hasRun, CancellationToken ended)
    {
        var (started, isProven) = (Stopwatch.GetTimestamp(), false);
        while (!ended.IsCancellationRequested)
        {
            // A shard that has been down may list an address that another has since given up. A newer directory ends this watch.
            isProven |= hasRun && Stopwatch.GetElapsedTime(started) >= ProvenMembers.ProofDelay;
            try
            {
                using var link = await connector.OpenAsync(server, hello, ClaimOn(view, hello.To, isProven)).ConfigureAwait(false);
                isProven = true;
                await link.WhenClosed.WaitAsync(ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (LinkRefusedException refused) when (refused.Verdict == LinkVerdict.RemovedSender)
            {
                return;
            }
            catch (IOException)
            {
                // A shard that is needed and unreachable is logged by its ShardRoute.
            }

            await Task.Delay(RedialInterval, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private readonly record struct Target(LinkHello Hello, string Host, int StreamPort);
}
