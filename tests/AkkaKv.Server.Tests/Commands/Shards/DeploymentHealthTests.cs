using System.Collections.Immutable;
using AkkaKv.Core.Sharding;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Commands.Shards.TestViews;

namespace AkkaKv.Server.Tests.Commands.Shards;

public sealed class DeploymentHealthTests
{
    [Fact]
    public void List_shows_a_moving_a_receiving_and_an_unreachable_shard()
    {
        var view = View(
            Planned, Up(new(0, Planned) { Outgoing = new(7, 1, Moved) }, keysToSend: 1234),
            Up(new(1, Planned) { Incoming = new(0, 7, Moved) }), Down(2));

        Assert.Equal(
            """
            shard   slots  keys  memory  state                   servers               ranges
            0      16,384     0     0 B  moving slots to 1       shard0:7001 (leader)  [0-16383]
            1           0     0     0 B  receiving slots from 0  shard1:7001 (leader)  none
            2           0     ?       ?  unreachable             shard2:7001           none

            Shard 2 is unreachable. Could not query shard2:7001.
            100 slots and 1,234 keys left to move.

            """, ShardText.Format(view));
    }

    [Fact]
    public void Shard_is_joining_until_shard_0_has_its_listing()
    {
        var view = View(Idle, Up(new(0, Idle.With(2, TestShards.Listing(2)))));

        Assert.Equal(["serving", "serving", "joining"], view.Shards.Select(view.StateOf));
        Assert.Equal(["Shard 2 has not joined"], Check(view, view));
    }

    [Fact]
    public void Released_slots_are_a_problem_only_if_the_target_does_not_take_them()
    {
        var source = new ShardState(0, Done) { Outgoing = new(7, 1, Moved, MovePhase.Released) };
        var handOver = View(Done, Up(source), Up(new(1, Planned)));

        Assert.Empty(Check(handOver, View(Done)));
        Assert.Equal(["No shard serves the slots 0-99", "Move 7 from shard 0 to shard 1 does not finish"], Check(handOver, handOver));
    }

    [Fact]
    public void Failing_move_is_a_problem_until_the_plan_no_longer_needs_it()
    {
        var failing = View(Planned, Up(new(0, Planned) { Problem = "shard 1 replied 'OOM'" }));
        var abandoned = View(Idle, Up(new(0, Idle) { Problem = "shard 1 replied 'OOM'" }));

        Assert.Equal(["Shard 0 cannot move its slots: shard 1 replied 'OOM'"], Check(failing, failing));
        Assert.Empty(Check(abandoned, abandoned));
    }

    [Fact]
    public void Unreachable_shard_makes_the_deployment_unhealthy()
    {
        var up = ServerReport.Read(new("a", 1), "ready:1\r\n");
        var down = new ServerReport(new("b", 1), ImmutableDictionary<string, string>.Empty, "Connection refused");
        var report = new DeploymentReport([new("Shard 0", new([up], [])), new("Shard 2", new([down], []))]);

        Assert.False(report.IsHealthy);
        Assert.EndsWith("1 of 2 shards have only healthy servers.\n", StatusCommand.Format(report), StringComparison.Ordinal);
        Assert.Contains(
            DoctorCommand.CheckDeployment(report),
            finding => finding is { Severity: Severity.Problem, Message: "Shard 2: b:1 is unreachable: Connection refused" });
    }

    [Fact]
    public void Doctor_warns_of_servers_in_different_modes()
    {
        var findings = DoctorCommand.CheckServers(
            [ServerReport.Read(new("a", 1), "ready:1\r\ncluster_enabled:1\r\n"), ServerReport.Read(new("b", 1), "ready:1\r\n")]);

        Assert.Equal("redis-cluster is on at a:1, but off at b:1", findings.Single(found => found.Severity == Severity.Warning).Message);
    }

    private static IEnumerable<string> Check(DeploymentView earlier, DeploymentView view) =>
        ShardChecks.Run(earlier, view).Select(finding => finding.Message);
}
