using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>A server of the cluster, as another server lists it in INFO.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Address">Its client address; null when the listing server is too old to report addresses.</param>
internal sealed record ClusterMember(int Id, ServerAddress? Address)
{
    public RosterRole Role { get; init; } = RosterRole.Voter;

    /// <summary>Whether a membership change is adding or removing the server, which is then not expected to serve.</summary>
    public bool IsInTransition => Role is RosterRole.Learner or RosterRole.Leaving;

    /// <summary>The role for a table; null for a voter, whose role needs no mention.</summary>
    public string? RoleLabel => Role == RosterRole.Voter ? null : Role.ToName().Replace('_', ' ');

    public string ShortName => Address?.ToString() ?? $"server {Id}";

    public override string ToString() => Address is null ? ShortName : $"{Address} (server {Id})";
}

/// <summary>The leader's view of a member, which every server that follows the leader repeats in INFO.</summary>
/// <param name="IsReachable">The member has answered a heartbeat within the last lease period.</param>
/// <param name="MatchIndex">The last log index that the member is known to have.</param>
internal sealed record PeerView(bool IsReachable, long MatchIndex, bool IsDiverged, bool IsDiskStalled)
{
    /// <summary>The smoothed time in which the member has acknowledged the last writes; zero if there were none.</summary>
    public TimeSpan AckTime { get; init; }
}
