using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>
/// Finds out that another store has taken this shard's place, or some of its slots (rule S7). The other shards no longer dial a replaced
/// store, and announce only changes, so its leader must ask them. The log then suspends it.
/// </summary>
internal sealed class ReplacementWatch(IReplicaView view, LinkConnector connector, ShardLinks links)
{
    /// <summary>The questions after which the next server is asked, because this one may have been replaced too.</summary>
    private const int QuestionsPerLink = 10;

    /// <summary>The time for which a replaced store that can reach another shard goes on serving.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The state of this server's shard, while the server leads it and it may serve slots; otherwise null.</summary>
    private ShardState? ServingShard =>
        view is { Status.Role: ReplicaRole.Leader, State.Shard: { IsSuspended: false, Listing.IsRemoved: false } own } ? own : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var turn = 0L; !stopping.IsCancellationRequested; turn++)
        {
            if (ServingShard is { } own && ServersAround(own) is { Count: > 0 } servers)
            {
                var (shard, server) = servers[(int)(turn % servers.Count)];
                var hello = new LinkHello(own.Directory.Deployment, own.Id, shard, LinkHello.InquiryVersion);
                await AskAsync(server, hello, stopping).ConfigureAwait(false);
            }

            await Task.Delay(Interval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static List<(int Shard, ShardServer Server)> ServersAround(ShardState own) =>
    [
        .. own.Directory.Members.Where(shard => shard != own.Id).OrderBy(shard => shard < own.Id)
            .SelectMany(shard => own.Directory.Shards[shard].Servers.Select(server => (shard, server))),
    ];

    private async Task AskAsync(ShardServer server, LinkHello hello, CancellationToken stopping)
    {
        try
        {
            using var link = await connector.OpenAsync(server, hello, ClaimFormat.NoClaim).ConfigureAwait(false);
            for (var question = 0; question < QuestionsPerLink; question++)
            {
                if (question > 0) await Task.Delay(Interval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (await link.ReadDirectoryAsync().ConfigureAwait(false) is not { } directory || ServingShard is not { } own) return;
                if (own.IsReplacedIn(directory, view.State.Cluster) || own.IsOutdatedBy(directory)) links.Learn(directory);
            }
        }
        catch (IOException)
        {
            // A shard that is needed and unreachable is logged by its ShardRoute. One of release 0.2.0 refuses, and replaces no store.
        }
    }
}
