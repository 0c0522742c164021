using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;

namespace AkkaKv.Gateway.Tests.Health;

public sealed class DiagnosisTests : IDisposable
{
    private readonly GatewayFixture _fixture = new(settings => settings with
    {
        Threads = 1,
        Servers = () => [.. settings.Servers().Select(server => server with { Id = server.Id * 10 })],
    });

    public static TheoryData<PeerCondition> SickConditions =>
        [.. Enum.GetValues<PeerCondition>().Where(condition => condition != PeerCondition.Healthy)];

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Info_names_the_sick_server_by_its_configured_id()
    {
        SetPeer(PeerCondition.DiskStalled);

        var info = ReadInfo();

        Assert.Equal("match=93,reachable=1,lease=0,lag=7,ack_usec=31500,disk_wait_usec=12000000,condition=disk_stalled", info["peer20"]);
        Assert.Equal("disk_stalled", info["problem20"]);
        Assert.Equal("a write to its disk has been outstanding for 12 s", info["problem20_cause"]);
        Assert.DoesNotContain("problem10", info.Keys);
    }

    [Fact]
    public void Lag_of_an_empty_server_leaves_out_the_indexes_that_recoveries_have_skipped()
    {
        _fixture.Replica.Peers =
        [
            new(new ReplicaId(0), new LogIndex((2 * Limits.RecoveryIndexGap) + 100), LeaseGranted: true, Reachable: true),
            new(new ReplicaId(1), LogIndex.Zero, LeaseGranted: false, Reachable: true),
        ];

        Assert.Contains(",lag=100,", ReadInfo()["peer20"], StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(SickConditions))]
    public void Every_condition_has_its_own_cause_and_advice_that_clients_can_parse(PeerCondition condition)
    {
        SetPeer(condition);

        var info = ReadInfo();

        Assert.Equal(condition.ToName(), info["problem20"]);
        Assert.Matches("^[a-z][^:=]+[^.]$", info["problem20_cause"]);
        Assert.Matches(@"^[A-Z][^:=]+\.$", info["problem20_advice"]);
        Assert.Equal(condition == PeerCondition.Unreachable, info["problem20_cause"].StartsWith("no other", StringComparison.Ordinal));
    }

    [Fact]
    public void Learner_that_has_not_started_gets_its_own_advice_and_a_dismissed_server_is_not_sick()
    {
        SetPeer(PeerCondition.Unreachable);
        _fixture.Replica.Roster = new MembershipChange(0, [new(10, "", true), new(20, "", true)]).Begin(Roster.Configured([(10, "")]));
        var info = ReadInfo();
        Assert.Equal(("1", "voter", "learner"), (info["roster_version"], info["member10_role"], info["member20_role"]));
        Assert.Contains("serve --join", info["problem20_advice"], StringComparison.Ordinal);

        _fixture.Replica.Roster = new MembershipChange(1, [new(10, "", true)]).Begin(_fixture.Replica.Roster);
        Assert.DoesNotContain("problem20", ReadInfo().Keys);
    }

    [Fact]
    public void Server_without_a_leader_reports_its_own_stall()
    {
        _fixture.Replica.Stall = new Stall(WatchedThread.LogWriter, TimeSpan.FromHours(1));
        Assert.Equal("disk_stalled", ReadInfo()["problem10"]);

        _fixture.Replica.Stall = new Stall(WatchedThread.Replication, TimeSpan.FromHours(1));
        Assert.Equal("its replication thread has been stuck for 3600 s", ReadInfo()["problem10_cause"]);
    }

    [Theory]
    [InlineData(59, null)]
    [InlineData(60, "one of its client threads has been stuck for 60 s")]
    public void Restart_is_advised_after_a_stall_of_a_minute(int seconds, string? reason) =>
        Assert.Equal(reason, Liveness.ReasonToRestart(new Stall(WatchedThread.ClientLoop, TimeSpan.FromSeconds(seconds))));

    private void SetPeer(PeerCondition condition) => _fixture.Replica.Peers =
    [
        new(new ReplicaId(0), new LogIndex(100), LeaseGranted: true, Reachable: true),
        new(new ReplicaId(1), new LogIndex(93), LeaseGranted: false, Reachable: true)
        {
            Condition = condition,
            AckTime = TimeSpan.FromMilliseconds(31.5),
            DiskWait = TimeSpan.FromSeconds(12),
        },
    ];

    private Dictionary<string, string> ReadInfo() => _fixture.Connect().Request("INFO", "akkakv").Text.Split("\r\n")
        .Select(line => line.Split(':', 2)).Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]);
}
