using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Gateway.Tests.Sentinel;

/// <summary>
/// Each step is <c>time servers =&gt; primary events</c>, as the sentinel of server <c>a</c> sees it. The servers are three characters, for
/// <c>a</c>, <c>b</c> and <c>c</c>: <c>L</c> leads, <c>f</c> follows, <c>-</c> is unreachable, <c>d</c> follows with diverged data, and
/// <c>D</c> leads with diverged data. The leader's choice of the primary may follow them, as in <c>:b2</c> for <c>b</c> in the second
/// generation. <c>unready</c> stands for an unready server, and <c>?</c> for no primary.
/// </summary>
public sealed class SentinelPolicyTests
{
    private static readonly ReplicaStatus Template = new FakeReplica().Status;

    private readonly SentinelPolicy _policy = new(new ReplicaId(0));

    [Theory]
    [InlineData("0 Lff => a", "9000 Lff => a")]
    [InlineData("0 fLf => b")]
    [InlineData("0 unready => ?", "9000 unready => ?", "9001 ffL => c")]
    [InlineData("0 fDf => a down(b)")]
    [InlineData("0 dDf => c down(a) down(b)")]
    public void Leader_is_announced_unless_it_cannot_serve(params string[] steps) => Run(steps);

    [Theory]
    [InlineData("0 fLf:b1 => b", "500 ffL:b1 => b", "1000 Lff:b1 => b")]
    [InlineData("0 fLf:b1 => b", "500 ffL:a0 => b", "550 f-L:b1 => b", "900 f-L:b1 => b", "950 ffL:b1 => b")]
    [InlineData("0 fLf => b", "500 fLf:b1 => b")]
    [InlineData("0 fLf => b", "400 unready => b", "2399 unready => b", "2400 fLf => b", "4000 unready => b")]
    [InlineData("0 fLf => b", "500 fL- => b down(c)", "1000 fL- => b", "1500 fLf => b up(c)")]
    [InlineData("0 fLf => b", "500 fLd => b down(c)")]
    public void Clients_stay_while_their_server_serves(params string[] steps) => Run(steps);

    [Theory]
    [InlineData("0 fLf => b", "400 unready => b", "600 f-L => c down(b) switch(b>c)", "650 f-L => c", "900 ffL => c up(b)")]
    [InlineData("0 fLf => b", "50 f-L => c switch(b>c)", "150 f-L => c down(b)")]
    [InlineData("0 fLf => b", "500 ffL => c switch(b>c)", "1000 Lff => a switch(c>a)")]
    [InlineData("0 fLf:b1 => b", "600 f-L:c2 => c down(b) switch(b>c)", "900 ffL:c2 => c up(b)", "4000 fLf:c2 => c")]
    [InlineData("0 fLf => b", "500 fDf => a down(b) switch(b>a)")]
    public void Every_change_of_the_primary_is_announced(params string[] steps) => Run(steps);

    [Theory]
    [InlineData(
        "0 Lff:a1 => a", "1000 unready => a", "1050 fLf:b2 => b switch(a>b) demoted", "6049 Lff:b2 => b", "6050 Lff:b2 => b demoted(again)",
        "20000 Lff:b2 => b")]
    [InlineData("0 Lff => a", "500 fLf => b switch(a>b) demoted", "900 Lff => a switch(b>a)", "9000 Lff => a")]
    [InlineData("0 fLf:b1 => b", "9000 ffL:c3 => c switch(b>c) demoted")]
    [InlineData("0 fLf => b", "500 fLf:b7 => b")]
    [InlineData("0 ffL:c7 => c", "9000 fLf:b1 => b switch(c>b)")]
    public void Server_that_may_have_been_the_primary_sends_its_clients_away(params string[] steps) => Run(steps);

    [Theory]
    [InlineData("0 fLf => b", "400 unready => b", "2400 unready => ? lost", "9000 unready => ?", "9500 fLf => b")]
    [InlineData("0 fLf => b", "400 unready => b", "2400 unready => ? lost", "9000 f-L => c down(b) switch(b>c)")]
    [InlineData("0 Lff => a", "400 unready => a", "2400 unready => ? lost(primary)", "3000 fLf => b switch(a>b) demoted")]
    [InlineData("0 Lff => a", "500 fLf => b switch(a>b) demoted", "900 unready => b", "2900 unready => ? lost(primary)")]
    [InlineData("0 Lff => a", "60000 unready => ?", "60050 Lff => a")]
    public void Server_that_stays_unready_announces_no_primary(params string[] steps) => Run(steps);

    [Theory]
    [InlineData(PeerCondition.Healthy, false)]
    [InlineData(PeerCondition.Slow, false)]
    [InlineData(PeerCondition.DiskFull, false)]
    [InlineData(PeerCondition.Unreachable, true)]
    [InlineData(PeerCondition.CutOff, true)]
    [InlineData(PeerCondition.DiskStalled, true)]
    [InlineData(PeerCondition.CatchingUp, true)]
    [InlineData(PeerCondition.Uninitialized, true)]
    public void Condition_decides_whether_a_server_is_down(PeerCondition condition, bool isDown)
    {
        var status = StatusOf("Lff");

        Observe(status with { Peers = status.Peers.SetItem(1, status.Peers[1] with { Condition = condition }) }, 0);

        Assert.Equal(isDown, _policy.View.Down.Contains(new ReplicaId(1)));
    }

    [Fact]
    public void New_epoch_without_a_report_changes_nothing()
    {
        Run(["0 fLf => b"]);

        Assert.Empty(Observe(StatusOf("ffL") with { Peers = [] }, 500));
        Assert.Equal(new ReplicaId(1), _policy.View.Primary);
    }

    [Fact]
    public void Read_replica_is_never_announced()
    {
        var servers = GatewayFixture.Listings(3);

        _policy.Observe(StatusOf("fDf"), servers.SetItem(0, servers[0] with { IsVoter = false }), 0);

        Assert.Equal("c", NameOf(_policy.View.Primary));
    }

    [Fact]
    public void Clients_of_a_removed_server_are_moved_once()
    {
        Run(["0 fLf => b"]);
        var remaining = GatewayFixture.Listings(3).RemoveAt(1);

        Assert.Equal(["switch(b>c)"], _policy.Observe(StatusOf("ffL"), remaining, 10).Select(Describe));
        Assert.Empty(_policy.Observe(StatusOf("ffL"), remaining, 20));
        Assert.Empty(_policy.View.Down);
    }

    private IReadOnlyList<SentinelEvent> Observe(ReplicaStatus status, long now) =>
        _policy.Observe(status, GatewayFixture.Listings(Math.Max(3, status.Peers.Length)), now);

    private void Run(string[] steps)
    {
        foreach (var step in steps)
        {
            var (time, servers) = (step.Split(' ')[0], step.Split(' ')[1]);
            var events = Observe(StatusOf(servers), long.Parse(time, CultureInfo.InvariantCulture));
            Assert.Equal(step, string.Join(' ', [time, servers, "=>", NameOf(_policy.View.Primary), .. events.Select(Describe)]));
        }
    }

    /// <summary>An unready server gets a report that would move the primary if it were trusted.</summary>
    internal static ReplicaStatus StatusOf(string servers) => servers == "unready" ? StatusOf("L--") with { Ready = false } : Template with
    {
        Leader = new ReplicaId((byte)servers.IndexOfAny(['L', 'D'])),
        Primary = servers is [.., ':', var name, var count] ? new PrimaryChoice(count - '0', new ReplicaId((byte)(name - 'a'))) : null,
        Peers = [.. servers.Split(':')[0].Select((state, ordinal) => new PeerStatus(new((byte)ordinal), default, false, state != '-'))],
        DivergedPeers = [.. servers.Index().Where(server => server.Item is 'd' or 'D').Select(server => new ReplicaId((byte)server.Index))],
    };

    private static string NameOf(ReplicaId? server) => server is { Ordinal: var ordinal } ? $"{(char)('a' + ordinal)}" : "?";

    private static string Describe(SentinelEvent change) => change switch
    {
        SentinelEvent.ServerDown down => $"down({NameOf(down.Server)})",
        SentinelEvent.ServerUp up => $"up({NameOf(up.Server)})",
        SentinelEvent.PrimarySwitched switched => $"switch({NameOf(switched.From)}>{NameOf(switched.To)})",
        SentinelEvent.Demoted demoted => demoted.IsRepeated ? "demoted(again)" : "demoted",
        _ => ((SentinelEvent.ContactLost)change).WasPrimary ? "lost(primary)" : "lost",
    };
}
