using System.Text.Json;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>Values that INFO and the metrics derive from the leader's report on a replica.</summary>
internal static class PeerFacts
{
    /// <summary>Returns the name of a condition in INFO, JSON and metric labels, such as <c>disk_stalled</c>.</summary>
    public static string ToName(this PeerCondition condition) => JsonNamingPolicy.SnakeCaseLower.ConvertName(condition.ToString());

    /// <summary>Returns the name of a role in INFO, JSON and metric labels, such as <c>read_replica</c>.</summary>
    public static string ToName(this RosterRole role) => JsonNamingPolicy.SnakeCaseLower.ConvertName(role.ToString());

    /// <summary>Returns a member's role in the committed roster.</summary>
    public static RosterRole RoleOf(this ReplicaStatus status, ReplicaId member) =>
        status.Roster?.Find(member) is null ? RosterRole.Voter : status.Roster.RoleOf(member);

    /// <summary>
    /// Returns the entries that a replica lacks compared with the most advanced one. The local commit index is newer than the leader's
    /// report, so a comparison with it would show every replica as lagging under load. Indexes that a recovery skipped do not count.
    /// </summary>
    public static long LagOf(this ReplicaStatus status, PeerStatus peer) =>
        (status.Peers.Max(static other => other.Match.Value) - peer.Match.Value) % Limits.RecoveryIndexGap;

    /// <summary>Returns the entries that a majority has, but one replica lacks. The indexes are from one report of the leader.</summary>
    /// <param name="match">The replica's last entry.</param>
    /// <param name="voters">The last entry of each voter.</param>
    public static long CommittedLagOf(long match, IEnumerable<long> voters)
    {
        var matches = voters.OrderDescending().ToList();
        return Math.Max(0, matches.ElementAtOrDefault(Quorum.Size(matches.Count) - 1) - match) % Limits.RecoveryIndexGap;
    }
}
