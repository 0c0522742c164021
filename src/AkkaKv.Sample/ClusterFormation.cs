using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Core;
using AkkaKv.Hosting;

namespace AkkaKv.Sample;

/// <summary>
/// Finds the moment from which the cluster survives the loss of a node. Only the first seed node founds a cluster, so the others could
/// not continue if it died before they have joined. <c>min-nr-of-members</c> would prevent that too, but also a restart while a node is
/// away. The store knows which nodes run, so this service waits for exactly those.
/// </summary>
public sealed partial class ClusterFormation(ActorSystem system, KeyValueStore store, ILogger<ClusterFormation> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private volatile bool _isComplete;

    /// <summary>Whether the cluster has formed since this node started. Nodes that join or leave later do not change it.</summary>
    public bool IsComplete => _isComplete;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var cluster = Cluster.Get(system);
        while (await CountRunningNodesAsync(stoppingToken) is not { } running || !AreAllUp(cluster.State, running))
            await Task.Delay(PollInterval, stoppingToken);
        _isComplete = true;
        LogFormed(cluster.State.Members.Count);
    }

    /// <summary>Each member must also have seen this state, because it is its own view that decides whether it downs itself.</summary>
    private static bool AreAllUp(ClusterEvent.CurrentClusterState state, int running) =>
        state.Members.Count >= running
        && state.Members.All(member => member.Status == MemberStatus.Up && state.SeenBy.Contains(member.Address));

    /// <summary>Returns null while the store has no majority.</summary>
    private async Task<int?> CountRunningNodesAsync(CancellationToken stoppingToken)
    {
        try
        {
            return (await store.Members.ListAsync(stoppingToken)).Count(server => server.Condition != PeerCondition.Unreachable);
        }
        catch (KeyValueStoreException)
        {
            return null;
        }
    }

    [LoggerMessage(LogLevel.Information, "The cluster has formed with {Nodes} nodes, and this node accepts carts")]
    private partial void LogFormed(int nodes);
}
