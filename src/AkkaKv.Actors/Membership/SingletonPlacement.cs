using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.Singleton;

namespace AkkaKv.Actors;

/// <summary>Where the leader singleton runs. All servers of a cluster must agree on both names.</summary>
/// <param name="Role">The cluster role of the members that host a server other than a read replica.</param>
/// <param name="ManagerName">The name of the singleton manager.</param>
internal sealed record SingletonPlacement(string Role, string ManagerName)
{
    /// <summary>The names in a cluster that the servers form themselves. Earlier releases use the same ones.</summary>
    public static SingletonPlacement InOwnCluster { get; } = new("kv", ActorPaths.LeaderName);

    /// <summary>The names in an application's cluster, where they must not collide with the application's roles and actors.</summary>
    public static SingletonPlacement InApplicationCluster { get; } = new("akkakv", "akkakv-leader");

    /// <summary>
    /// Starts the actors that tell this server's leader where the singleton is and where it would move. The manager ignores the
    /// application's <c>use-lease</c>, because the store may provide that lease.
    /// </summary>
    public void Start(ActorSystem system, IActorRef leader, int servers)
    {
        system.ActorOf(SeniorityActor.Props(leader, Role, servers), "akkakv-seniority");
        if (!IsCandidate(system))
            return;

        var defaults = ClusterSingletonManagerSettings.Create(system);
        var settings = new ClusterSingletonManagerSettings(
            ActorPaths.LeaderName, Role, defaults.RemovalMargin, defaults.HandOverRetryInterval, considerAppVersion: false);
        system.ActorOf(ClusterSingletonManager.Props(LeaderSingleton.Props(leader), PoisonPill.Instance, settings), ManagerName);
    }

    /// <summary>Returns whether the singleton may run in an actor system. A system's roles never change.</summary>
    public bool IsCandidate(ActorSystem system) => Cluster.Get(system).SelfRoles.Contains(Role);
}
