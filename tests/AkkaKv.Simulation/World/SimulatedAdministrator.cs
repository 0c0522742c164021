using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Keeps adding, removing, replacing, promoting and demoting servers (M1 to M10), without waiting for one change before it requests the
/// next. There is one machine for each ordinal. It is wiped and started when a committed roster gives its ordinal to a new server.
/// </summary>
internal sealed class SimulatedAdministrator(SimulatedCluster cluster, Prng random)
{
    /// <summary>The number of machines. There are so few that ordinals are reused.</summary>
    private const int Machines = 7;

    /// <summary>The faults that a cluster survives only if a minority has them, which takes three voters.</summary>
    private const Faults MinorityFaults = Faults.LostDisk | Faults.Rot | Faults.WallClock;

    private int _lastId = Machines;

    public static Plan AdjustPlan(Plan plan) => plan with
    {
        Servers = Machines,
        Steps = plan.Steps * 5,
        Faults = plan.Faults & ~Faults.OlderCopy & ~(plan.Founders < 3 ? MinorityFaults : Faults.None),
        ClientsPerServer = 1,
        ThinkMilliseconds = 60,
        IsCurrentLevel = true,
        Upgrades = false,
    };

    public void Begin()
    {
        if (cluster.Plan.Founders is not null && !cluster.Plan.IsScenario) Act();
    }

    /// <summary>Starts the servers that the committed roster names, as <c>serve --join</c> does.</summary>
    public void StartNewMembers()
    {
        var roster = cluster.Roster;
        foreach (var member in roster.Members.Where(member => !roster.Excludes(member)))
        {
            var server = cluster.Servers[member.Ordinal.Ordinal];
            if (server.Membership.Self?.Id != member.Id) server.Join(roster);
            else if (cluster.IsHealed && !server.Membership.KnowsOtherMemberOf(roster)) server.Rejoin(roster);
        }
    }

    private void Act()
    {
        cluster.Timeline.After(Timeline.Milliseconds(20 + random.Next(200)), Act);
        StartNewMembers();
        var server = cluster.Servers[random.Next(cluster.Servers.Length)];
        if (cluster.IsHealed || server.IsPaused || server.Replica is not { Status.Roster: { } roster } replica) return;
        if (!roster.IsStable && random.Chance(0.8)) return;
        var request = new ChangeMembers(new MembershipChange(roster.Version, Draw(roster)), static _ => { });
        server.PostToReplica(() => replica.ChangeMembers(request));
    }

    private ImmutableArray<DesiredMember> Draw(Roster roster)
    {
        var votersMin = cluster.Plan.Has(MinorityFaults) ? 3 : 1;
        while (true)
        {
            var dropRate = random.NextDouble();
            var members = roster.Members.Where(_ => !random.Chance(dropRate))
                .Select(member => new DesiredMember(member.Id, "", roster.TargetVoters.Contains(member.Ordinal) != random.Chance(0.1)))
                .ToList();
            for (var added = random.Next(Machines - roster.Members.Length + 1); added > 0; added--)
                members.Add(new DesiredMember(_lastId = (_lastId % byte.MaxValue) + 1, "", IsVoter: random.Chance(0.75)));
            if (members.Count(static member => member.IsVoter) >= votersMin) return [.. members];
        }
    }
}
