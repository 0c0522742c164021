using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting.Tests.Members;

public sealed class MemberAddressRulesTests
{
    [Theory]
    [InlineData(4, "host=kv4 cluster-port=4050 client-port=6379", null)]
    [InlineData(4, "host=kv1 cluster-port=4051 client-port=6380", null)]
    [InlineData(2, "host=kv9 cluster-port=4050 client-port=6379", null)]
    [InlineData(4, "host=kv4 cluster-port=4050", "client-port")]
    [InlineData(4, "host=kv4 cluster-port=70000 client-port=6379", "cluster-port")]
    [InlineData(4, "host=kv4 cluster-port=4050 client-port=4150", "uses port 4150 twice")]
    [InlineData(4, "host=KV2 cluster-port=4150 client-port=6380", "KV2:4150 is already used by server 2")]
    [InlineData(4, "host=0.0.0.0 cluster-port=4050 client-port=6379", "can connect to")]
    [InlineData(4, "host=localhost cluster-port=4050 client-port=6379", "could not reach server 4 on the loopback address")]
    [InlineData(2, "host=::1 cluster-port=4050 client-port=6379", "could not reach server 2 on the loopback address")]
    public void New_address_is_checked_against_the_members(int id, string address, string? problem) =>
        AssertProblem(problem, new ScriptedCluster(3), id, address);

    [Theory]
    [InlineData(2, "could not reach server 1")]
    [InlineData(1, null)]
    public void Server_on_the_loopback_interface_must_move_before_a_remote_one_is_added(int id, string? problem)
    {
        var cluster = new ScriptedCluster(1) { Roster = Roster.Configured([(1, "host=127.0.0.1 cluster-port=4050 client-port=6379")]) };

        AssertProblem(problem, cluster, id, "host=kv cluster-port=4050 client-port=6379");
    }

    [Theory]
    [InlineData(2, "host=kv9 cluster-port=4050 client-port=6379", "no working majority while server 2 moves")]
    [InlineData(2, "host=kv2 cluster-port=4050 client-port=7000", null)]
    [InlineData(3, "host=kv9 cluster-port=4050 client-port=6379", null)]
    public void While_a_server_is_down_only_that_one_may_move(int id, string address, string? problem) =>
        AssertProblem(problem, new ScriptedCluster(3) { Down = { 3 } }, id, address);

    private static void AssertProblem(string? expected, ScriptedCluster cluster, int id, string address)
    {
        var members = cluster.Listing.Target.RemoveAll(member => member.Id == id).Add(new DesiredMember(id, address, IsVoter: true));
        var problem = MemberAddressRules.FindProblem(cluster.Listing, new MembershipChange(0, members));
        Assert.True(expected is null ? problem is null : problem?.Contains(expected, StringComparison.Ordinal) == true, problem);
    }
}
