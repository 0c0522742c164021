using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>The choice of the primary (R33).</summary>
public sealed class PrimaryTests
{
    /// <summary>
    /// The leader is <c>a</c>, and the primary of the last term was <c>b</c>. A step is <c>time servers =&gt; primary generation</c>, with
    /// one character for each server: <c>f</c> serves, <c>s</c> is slow, <c>-</c> is unreachable, <c>c</c> catches up, <c>h</c> has a disk
    /// that hangs, <c>u</c> is unfit, <c>l</c> is leaving, and <c>r</c> is a read replica. <c>?</c> follows them during the takeover.
    /// </summary>
    [Theory]
    [InlineData("0 fff => b4", "9000 fs- => b4")]
    [InlineData("0 f-f => b4", "149 f-f => b4", "150 f-f => a5", "200 fff => a5")]
    [InlineData("400 f-f? => b4", "500 fff => b4")]
    [InlineData("1000 fff => b4", "1050 fhf => a5")]
    [InlineData("1000 fff => b4", "7999 fcf => b4", "8000 fcf => a5")]
    [InlineData("1000 fff => b4", "20000 ccc => b4", "26999 fcf => b4", "27000 fcf => a5")]
    [InlineData("0 fuf => a5")]
    [InlineData("0 frf => a5")]
    [InlineData("0 flf => b4", "1000 l-f => c5", "2000 l-- => a6")]
    [InlineData("1000 u-f => c5")]
    [InlineData("1000 u-r => b4", "2000 ufr => b4")]
    public void Primary_stays_while_it_serves(params string[] steps)
    {
        var settings = new ReplicationSettings { Self = new ReplicaId(0), Roster = Roster.Configured(3), Configuration = 42 };
        var selector = new PrimarySelector(settings, StoreRules.Default, new Ready(), termStart: default);
        selector.OnReport(new PrimaryChoice(4, new ReplicaId(1)));
        selector.OnReport(new PrimaryChoice(3, new ReplicaId(2)));

        foreach (var step in steps)
        {
            var (time, servers) = (step.Split(' ')[0], step.Split(' ')[1]);
            ReplicaSet Except(string states) => ReplicaSet.Of(
                Enumerable.Range(0, 3).Where(ordinal => !states.Contains(servers[ordinal], StringComparison.Ordinal)).Select(IdOf));
            var roster = Roster.Configured(3) with { Quorum = new Quorum(Except("r"), Except("r")), TargetVoters = Except("rl") };
            var now = default(Instant) + TimeSpan.FromMilliseconds(int.Parse(time, CultureInfo.InvariantCulture));

            var choice = selector.Select([.. servers[..3].Select(PeerOf)], roster, roster.Ordinals - Except("u"), servers.Length == 3, now);

            Assert.Equal(step, $"{time} {servers} => {(char)('a' + choice.Server.Ordinal)}{choice.Generation}");
            selector.OnReport(new PrimaryChoice(9, new ReplicaId(2))); // Too late.
        }
    }

    [Fact]
    public void Primary_moves_once_when_the_leader_is_cut_off_and_leads_again()
    {
        var cluster = TestCluster.Running();
        AssertPrimary(cluster, 0, generation: 1);

        cluster.Isolate(0);
        cluster.Servers[1].Lead();
        cluster.Run(1000);
        cluster.Heal();
        cluster.Run(500);
        AssertPrimary(cluster, 1, generation: 2);

        cluster.Servers[0].Lead();
        cluster.Run(1000);
        Assert.Equal(IdOf(0), cluster.Servers[2].Replica!.Status.Leader);
        AssertPrimary(cluster, 1, generation: 2);
    }

    [Fact]
    public void Restarted_leader_learns_the_primary_from_the_others()
    {
        var cluster = TestCluster.Running();

        cluster.Servers[2].Kill();
        cluster.Servers[2].Start();
        cluster.Servers[0].StandDown();
        cluster.Servers[2].Lead();
        cluster.Run(1000);

        AssertPrimary(cluster, 0, generation: 1);
    }

    [Fact]
    public void Primary_is_replaced_when_it_begins_to_drain()
    {
        var cluster = TestCluster.Running();

        cluster.Servers[0].Replica!.IsDraining = true;
        cluster.Run(160);

        AssertPrimary(cluster, 1, generation: 2);
    }

    [Fact]
    public void Nothing_is_chosen_while_an_earlier_release_runs()
    {
        var earlier = new OperationSet([.. OperationTable.All.Where(static known => known.Level <= FeatureLevel.V5)], FeatureLevel.V5);
        var cluster = TestCluster.Running(
            configure: settings => settings.Self.Ordinal == 2 ? settings with { Operations = earlier } : settings);

        Assert.All(cluster.Servers, static server => Assert.True(server.Replica!.Status is { Ready: true, Primary: null }));
    }

    private static void AssertPrimary(TestCluster cluster, int ordinal, long generation) => Assert.All(
        cluster.Servers.Where(static server => server.IsRunning),
        server => Assert.Equal(new PrimaryChoice(generation, IdOf(ordinal)), server.Replica!.Status.Primary));

    private static ReplicaId IdOf(int ordinal) => new((byte)ordinal);

    private static PeerStatus PeerOf(char state, int ordinal) => new(IdOf(ordinal), default, false, Reachable: state != '-')
    {
        Condition = state switch
        {
            '-' => PeerCondition.Unreachable,
            's' => PeerCondition.Slow,
            'c' => PeerCondition.CatchingUp,
            'h' => PeerCondition.DiskStalled,
            _ => PeerCondition.Healthy,
        },
    };
}
