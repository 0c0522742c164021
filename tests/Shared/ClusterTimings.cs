using Akka.Actor;
using Akka.Cluster;

namespace AkkaKv.Testing;

/// <summary>How the Akka.NET clusters in a test process form. Server processes have the shipped timings.</summary>
internal static class ClusterTimings
{
    /// <summary>Members join and leave quickly. The failure detectors and all timeouts stay as they are.</summary>
    public const string Hocon = """
        akka.cluster {
          periodic-tasks-initial-delay = 50ms
          gossip-interval = 200ms
          leader-actions-interval = 100ms
        }
        """;

    /// <summary>Returns whether a system sees exactly this many members, and all of them as Up.</summary>
    public static bool HasFormed(ActorSystem system, int count) =>
        Cluster.Get(system).State.Members is var members
        && members.Count == count && members.All(static member => member.Status == MemberStatus.Up);
}
