using System.Text.Json;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Health;

/// <summary>Values that INFO and the metrics derive from the leader's report on a replica.</summary>
internal static class PeerFacts
{
    /// <summary>Returns the name of a condition in INFO, JSON and metric labels, such as <c>disk_stalled</c>.</summary>
    public static string ToName(this PeerCondition condition) => JsonNamingPolicy.SnakeCaseLower.ConvertName(condition.ToString());

    /// <summary>
    /// Returns the entries that a replica lacks compared with the most advanced one. The local commit index is newer than the leader's
    /// report, so a comparison with it would show every replica as lagging under load.
    /// </summary>
    public static long LagOf(this ReplicaStatus status, PeerStatus peer) =>
        status.Peers.Max(static other => other.Match.Value) - peer.Match.Value;
}
