using System.Diagnostics;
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
public sealed partial class ClusterFormation(
    ActorSystem system, KeyValueStore store, IHostApplicationLifetime lifetime, ILogger<ClusterFormation> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// If the node that has welcomed this one dies before it tells the others, they ignore this node for good, and Akka.NET never joins a
    /// second time. Any other join is complete well within this time, even if a node must be downed first.
    /// </summary>
    private static readonly TimeSpan JoiningMax = TimeSpan.FromSeconds(40);

    private volatile bool _isComplete;

    /// <summary>Whether the cluster has formed since this node started. Nodes that join or leave later do not change it.</summary>
    public bool IsComplete => _isComplete;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var cluster = Cluster.Get(system);
        var joining = new Stopwatch();
        while (await CountRunningNodesAsync(stoppingToken) is not { } running || !AreAllUp(cluster.State, running))
        {
            if (IsJoining(cluster))
                joining.Start();
            else
                joining.Reset();
            if (joining.Elapsed > JoiningMax)
            {
                LogForgotten(JoiningMax.TotalSeconds);
                Environment.ExitCode = 1;
                lifetime.StopApplication();
                return;
            }

            await Task.Delay(PollInterval, stoppingToken);
        }

        _isComplete = true;
        LogFormed(cluster.State.Members.Count);
    }

    private static bool IsJoining(Cluster cluster) =>
        cluster.State.Members.Any(member => member.Address == cluster.SelfAddress && member.Status == MemberStatus.Joining);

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

    [LoggerMessage(LogLevel.Error, "This node is still joining after {Seconds} s, so the others do not know it. Start it again")]
    private partial void LogForgotten(double seconds);
}
