using AkkaKv.Core;

namespace AkkaKv.Gateway.Health;

/// <summary>
/// Decides whether a server should be restarted. It looks only at the server's own threads, because a restart cannot repair a lost quorum
/// and would prolong a recovery.
/// </summary>
internal static class Liveness
{
    /// <summary>The stall that calls for a restart. It outlasts a garbage collection, and a disk's usual command timeout.</summary>
    public static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    public static Stall LongestStall(IReplicaView view, GatewayFigures gateway) => Stall.Longer(view.Stall, gateway.Stall);

    /// <summary>Returns why the server should be restarted, or null if a restart would not help.</summary>
    public static string? ReasonToRestart(Stall stall) => stall.Duration < StallMax ? null : Describe(stall);

    /// <summary>Describes a stall as a clause about its server.</summary>
    public static string Describe(Stall stall)
    {
        var seconds = (long)Math.Ceiling(stall.Duration.TotalSeconds);
        return stall.Of switch
        {
            WatchedThread.Replication => $"its replication thread has been stuck for {seconds} s",
            WatchedThread.ClientLoop => $"one of its client threads has been stuck for {seconds} s",
            _ => $"a write to its disk has been outstanding for {seconds} s",
        };
    }
}
