using System.Net;
using Akka.Cluster;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting.Tests.Rosters;

/// <summary>Embedded servers that join and leave a cluster, which begins with server 1 alone.</summary>
internal sealed class ChangingCluster : EmbeddedServers
{
    /// <summary>The shared settings. They list no servers.</summary>
    public KeyValueStoreOptions Settings => OptionsFor(Folder.Root) with { Servers = [], ServerId = 0, Lease = ClusterLease };

    public ServerEndpoint First { get; } = NewEndpoint(1);

    public static JoinOptions Through(ServerEndpoint server) => new() { Servers = [new DnsEndPoint(server.Host, server.ClientPort)] };

    public static DesiredMember Voter(ServerEndpoint server) => new(server.Id, RosterAddress.Format(server), IsVoter: true);

    public static DesiredMember ReadReplica(ServerEndpoint server) => Voter(server) with { IsVoter = false };

    public Cluster AkkaOf(int id) => Cluster.Get(SystemOf(id));

    /// <summary>Requests a change through a server, and returns when its first roster is committed.</summary>
    public async Task RequestAsync(int through, params DesiredMember[] members)
    {
        var (store, replica) = (this[through], SystemOf(through).ActorSelection($"/user/{ActorPaths.ReplicaName}"));
        var before = store.Servers;
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        while (!before.Next.IsCompleted)
        {
            replica.Tell(new ChangeMembers(new MembershipChange(before.Roster.Version, [.. members]), static _ => { }));
            await Task.Delay(100, timeout.Token);
        }
    }

    /// <summary>Waits until servers are ready and know that the change is complete.</summary>
    public Task SettledAsync(params int[] ids) =>
        Wait.UntilAsync(() => ids.All(id => this[id].View.Status is { Ready: true, Roster.IsStable: true }));

    /// <summary>Waits until the leader singleton runs on a server.</summary>
    public Task SingletonOnAsync(int id) =>
        Wait.UntilAsync(() => this[id].View.Status is { Role: ReplicaRole.Leader, IsLeaderStandby: false });
}
