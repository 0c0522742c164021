using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Gateway.Tests.Commands;

public sealed class MemberCommandTests : IDisposable
{
    private readonly GatewayFixture _fixture = new(static settings => settings with
    {
        FindAddressProblem = static (_, change) => change.Members.Any(static member => member.Address == "taken") ? "it is taken" : null,
    });

    public MemberCommandTests() => _fixture.Replica.Roster = Roster.Configured([(1, "a"), (2, "b")]);

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void List_shows_roles_and_the_leaders_view(string protocol)
    {
        var replica = _fixture.Replica;
        replica.Roster = new MembershipChange(0, [new(1, "a", true), new(3, "c", true), new(9, "r", false)]).Begin(replica.Roster!);
        var lagging = new PeerStatus(new ReplicaId(2), new LogIndex(2), false, false) { LagTime = TimeSpan.FromSeconds(3) };
        replica.Peers = [new(new ReplicaId(0), new LogIndex(9), true, true), lagging];
        var client = _fixture.Connect();
        client.Request("HELLO", protocol);

        var listing = MemberListing.Parse(client.Request("MEMBER", "LIST"));

        Assert.Equal((1, true, 1), (listing.Version, listing.IsReady, listing.Leader));
        Assert.Equal<ListedMember>(
            [
                new(1, "a", RosterRole.Voter, true, true) { Condition = PeerCondition.Healthy, LagTime = TimeSpan.Zero },
                new(2, "b", RosterRole.Leaving, true, false),
                new(3, "c", RosterRole.Learner, false, true) { Condition = PeerCondition.Unreachable, Lag = 7, LagTime = lagging.LagTime },
                new(9, "r", RosterRole.ReadReplica, false, false),
            ],
            listing.Members);
    }

    [Theory]
    [InlineData("0 1 voter a 2 read_replica b 3 VOTER c", "OK")]
    [InlineData("0 2 voter b", "-TRYAGAIN the change would leave no working majority")]
    [InlineData("1 1 voter a", "-TRYAGAIN the roster's version at this server is 0, not 1")]
    [InlineData("0 1 voter taken", "-ERR it is taken")]
    [InlineData("x 1 voter a", "-ERR invalid roster version 'x'")]
    [InlineData("0 1 voter a 2", "-ERR each server needs an id, a role and an address")]
    [InlineData("0 4294967297 voter a", "-ERR server id '4294967297' is not between 1 and 255")]
    [InlineData("0 1 leader a", "-ERR the role of server 1 must be VOTER or READ_REPLICA")]
    [InlineData("0 1 voter a 1 voter b", "-ERR server 1 is listed twice")]
    [InlineData("0 1 read_replica a", "-ERR a cluster needs 1 to 7 voters")]
    public void Change_is_validated_before_the_replica_decides(string arguments, string reply)
    {
        var client = _fixture.Connect();

        Assert.StartsWith(reply, client.Do(["MEMBER", "CHANGE", .. arguments.Split(' ')]), StringComparison.Ordinal);
        Assert.Equal("PONG", client.Do("PING"));
    }

    [Theory]
    [InlineData(FeatureLevel.V3, "Unknown Redis command")]
    [InlineData(FeatureLevel.V4, "not allowed from script")]
    public void Error_in_a_script_changes_only_with_the_feature_level(int level, string error)
    {
        using var fixture = new GatewayFixture(level: level);

        Assert.Contains(error, fixture.Connect().Do("EVAL", "return redis.call('member', 'list')", "0"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("LIST")]
    [InlineData("CHANGE 0 1 voter a")]
    public void Subcommands_need_an_administrator_outside_a_transaction(string subcommand)
    {
        string[] command = ["MEMBER", .. subcommand.Split(' ')];
        var client = _fixture.Connect();
        client.Do("MULTI");
        Assert.StartsWith("-ERR", client.Do(command), StringComparison.Ordinal);
        client.Do("DISCARD");

        Assert.Equal("OK", client.Do("ACL", "SETUSER", "app", "on", ">p", "+@all", "-@admin"));
        Assert.Equal("OK", client.Do("ACL", "SETUSER", "ops", "on", ">p", $"+member|{command[1]}"));
        client.Do("AUTH", "app", "p");
        Assert.StartsWith("-NOPERM", client.Do(command), StringComparison.Ordinal);
        client.Do("AUTH", "ops", "p");
        Assert.False(client.Request(command).IsError);
    }
}
