using AkkaKv.Core;
using AkkaKv.Gateway.Health;

namespace AkkaKv.Server.Commands;

/// <summary>A member of the cluster with the problem that it, or the leader, reports for it.</summary>
internal sealed record SickServer(ClusterMember Member, ServerProblem Problem)
{
    /// <summary>The condition in a few words, for a table.</summary>
    public string Summary => Problem.Condition.Replace('_', ' ');

    /// <summary>True for a problem that a server observes by itself. For the others it only repeats the leader's last report.</summary>
    public bool IsLocal => Problem.Condition == Diagnosis.Stuck || Problem.Condition == ServerFacts.NameOf(ServerState.FilesLost)
        || Is(PeerCondition.DiskStalled) || Is(PeerCondition.DiskFull);

    /// <summary>A slow server still serves, and one that joins or leaves is not expected to, so these are only warnings.</summary>
    public Finding Finding => new(
        Is(PeerCondition.Slow) || Member.IsInTransition ? Severity.Warning : Severity.Problem,
        $"{Member}: {Problem.Cause}", Problem.Advice);

    public bool Is(PeerCondition condition) => Problem.Condition == condition.ToName();
}
