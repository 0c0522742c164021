using AkkaKv.Core.Replication;

namespace AkkaKv.Server.Commands.Members;

/// <summary>What <c>doctor</c> finds in the roster.</summary>
internal static class MemberChecks
{
    public static IEnumerable<Finding> Run(ClusterReport cluster)
    {
        foreach (var member in cluster.Members.Where(static member => member.IsInTransition))
        {
            yield return cluster.Sick.FirstOrDefault(sick => sick.Member.Id == member.Id && member.Role == RosterRole.Learner)?.Finding
                ?? new(
                    Severity.Warning, $"{member} is {(member.Role == RosterRole.Learner ? "joining" : "leaving")} the cluster",
                    "`member list` shows what the change waits for.");
        }

        var voters = cluster.Members.Count(static member => member.Role is RosterRole.Voter or RosterRole.Learner);
        if (CheckVoterCount(voters) is { } even)
            yield return even;
    }

    /// <summary>Returns a warning if the number of voters is even; otherwise null.</summary>
    public static Finding? CheckVoterCount(int voters) => voters == 0 || voters % 2 == 1 ? null : new(
        Severity.Warning, $"{voters} voters tolerate no more failures than {voters - 1}", "Add or remove a voter with `member`.");
}
