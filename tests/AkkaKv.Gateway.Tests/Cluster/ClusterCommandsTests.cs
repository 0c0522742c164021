using AkkaKv.Core;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Tests.Sentinel;

namespace AkkaKv.Gateway.Tests.Cluster;

/// <summary>The cluster commands of server 1 in a store outside a deployment. The formats are those of Redis 8.</summary>
public sealed class ClusterCommandsTests : IDisposable
{
    private GatewayFixture _fixture = null!;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Store_is_one_shard_with_the_leader_as_its_primary()
    {
        var client = Start("fL-");
        var follower = $"{Id(1)} kv1:6379@0 myself,slave {Id(2)} 0 0 0 connected";
        var down = $"{Id(3)} kv3:6379@0 slave,fail {Id(2)} 0 0 0 disconnected";

        Assert.Equal($"{Id(2)} kv2:6379@0 master - 0 0 0 connected 0-16383\n{follower}\n{down}\n", client.Request("CLUSTER", "NODES").Text);
        client.Run(
            $"CLUSTER SLOTS => [[0, 16383, [kv2, 6379, {Id(2)}, []], [kv1, 6379, {Id(1)}, []]]]",
            $"CLUSTER MYID => {Id(1)}",
            $"CLUSTER MYSHARDID => {ClusterTopology.ShardIdOf(_fixture.Replica.Status.ClusterId)}",
            $"CLUSTER REPLICAS {Id(2)} => [{follower}, {down}]",
            $"CLUSTER SLAVES {Id(1)} => -ERR The specified node is not a master",
            "CLUSTER REPLICAS x => -ERR Unknown node x");
        Assert.StartsWith("cluster_state:ok\r\ncluster_slots_assigned:16384\r\n", client.Request("CLUSTER", "INFO").Text);
    }

    [Theory]
    [InlineData(2, false, "*4", "*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$3\r\nkv1\r\n:6379\r\n$40\r\nID\r\n*0\r\n")]
    [InlineData(3, false, "%2", "*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$3\r\nkv1\r\n:6379\r\n$40\r\nID\r\n%0\r\n")]
    [InlineData(3, true, "%2", "*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$3\r\nkv1\r\n:6379\r\n$40\r\nID\r\n%0\r\n")]
    public void Topology_has_the_types_of_the_protocol_version(int protocol, bool usesTls, string shardHeader, string slots)
    {
        var client = Start("L--", usesTls: usesTls);
        client.Do("HELLO", $"{protocol}");
        var tls = usesTls ? "tls-port, 6379, " : "";

        Assert.StartsWith(
            $"[[slots, [0, 16383], nodes, [[id, {Id(1)}, port, 6379, {tls}ip, kv1, endpoint, kv1, role, master, replication-offset, 1, "
            + $"health, online], [id, {Id(2)}, port, 6379, {tls}ip, kv2, endpoint, kv2, role, replica, "
            + "replication-offset, 1, health, fail]",
            client.Do("CLUSTER", "SHARDS"));
        client.Send("CLUSTER SLOTS\r\nCLUSTER SHARDS\r\n");
        client.Expect(slots.Replace("ID", Id(1), StringComparison.Ordinal) + $"*1\r\n{shardHeader}\r\n");
    }

    [Theory]
    [InlineData("Lff", "[master, 1, []]", "role:master\r\n", "master")]
    [InlineData("fLf", "[slave, kv2, 6379, connected, 1]", "role:slave\r\nmaster_host:kv2\r\nmaster_port:6379\r\n", "replica")]
    public void Role_agrees_with_the_topology_but_every_server_accepts_writes(string servers, string role, string info, string helloRole)
    {
        var client = Start(servers);
        var text = client.Request("INFO").Text;

        Assert.All([info, "redis_mode:cluster\r\n", "cluster_enabled:1\r\n"], field => Assert.Contains(field, text));
        Assert.Contains($"mode, cluster, role, {helloRole},", client.Do("HELLO"));
        client.Run($"ROLE => {role}", "CONFIG GET cluster-enabled => [cluster-enabled, yes]");
        client.Run("READONLY => OK", "ASKING => OK", "SET a 1 => OK");
    }

    [Fact]
    public void Server_without_a_leader_sends_clients_to_another()
    {
        var client = Start("unready");

        Assert.All(["SLOTS", "SHARDS", "NODES"], name => Assert.StartsWith("-CLUSTERDOWN ", client.Do("CLUSTER", name)));
        Assert.StartsWith("cluster_state:fail\r\n", client.Request("CLUSTER", "INFO").Text);
        client.Run($"CLUSTER MYID => {Id(1)}");
    }

    [Theory]
    [InlineData(FeatureLevel.V4)]
    [InlineData(FeatureLevel.Current)]
    public void Keys_of_a_slot_are_those_of_the_selected_database(int level)
    {
        var client = Start("Lff", level);
        client.Run("MSET a 1 {a}2 2 => OK", "SET b 1 => OK", "SET {a}3 3 PX 5 => OK", "CLUSTER COUNTKEYSINSLOT 15495 => 3");
        _fixture.Replica.UnixMilliseconds += 10;
        client.Run("SET c 1 => OK", "CLUSTER KEYSLOT {a}2 => 15495", "CLUSTER GETKEYSINSLOT 15495 0 => []");

        Assert.Equal(["a", "{a}2"], KeysIn(9).Order(StringComparer.Ordinal));
        Assert.Single(KeysIn(1));
        client.Run("SELECT 1 => OK", "CLUSTER COUNTKEYSINSLOT 15495 => 0", "SET {a}4 4 => OK", "CLUSTER GETKEYSINSLOT 15495 9 => [{a}4]");

        IEnumerable<string> KeysIn(int count) =>
            client.Request("CLUSTER", "GETKEYSINSLOT", "15495", $"{count}").Items.Select(key => key.Text);
    }

    [Theory]
    [InlineData(FeatureLevel.V4)]
    [InlineData(FeatureLevel.Current)]
    public void No_cluster_command_enters_the_log(int level)
    {
        var client = Start("Lff", level);

        client.Run(
            "MULTI => OK", "CLUSTER KEYSLOT a => QUEUED", "SET a 1 => QUEUED", "CLUSTER COUNTKEYSINSLOT 15495 => QUEUED",
            "EXEC => [15495, OK, 1]", "MULTI => OK", "CLUSTER GETKEYSINSLOT 1 1 => -ERR Command not allowed inside a transaction",
            "DISCARD => OK");
        Assert.StartsWith(
            "-ERR This Redis command is not allowed from script",
            client.Do("EVAL", "return redis.call('CLUSTER','GETKEYSINSLOT',1,1)", "0"));
        _fixture.AssertLogIsValidAt(level);
    }

    [Fact]
    public void Permissions_apply_to_each_subcommand()
    {
        var client = Start("Lff");
        client.Run("ACL SETUSER app on nopass +cluster -cluster|getkeysinslot -cluster|myid => OK", "AUTH app x => OK");

        Assert.StartsWith("[[0, 16383, ", client.Do("CLUSTER", "SLOTS"));
        Assert.StartsWith("-NOPERM ", client.Do("CLUSTER", "MYID"));
        Assert.StartsWith("-NOPERM ", client.Do("CLUSTER", "GETKEYSINSLOT", "1", "1"));
    }

    [Theory]
    [InlineData("COUNTKEYSINSLOT x", "-ERR value is not an integer or out of range")]
    [InlineData("COUNTKEYSINSLOT 16384", "-ERR Invalid slot")]
    [InlineData("COUNTKEYSINSLOT -1", "-ERR Invalid slot")]
    [InlineData("GETKEYSINSLOT 1 x", "-ERR value is not an integer or out of range")]
    [InlineData("GETKEYSINSLOT 16384 1", "-ERR Invalid slot or number of keys")]
    [InlineData("GETKEYSINSLOT 1 -1", "-ERR Invalid slot or number of keys")]
    [InlineData("GETKEYSINSLOT 1", "-ERR wrong number of arguments for 'cluster|getkeysinslot' command")]
    [InlineData("SLOTS x", "-ERR wrong number of arguments for 'cluster|slots' command")]
    [InlineData("foo", "-ERR unknown subcommand 'foo'. Try CLUSTER HELP.")]
    [InlineData("setslot 1 stable", "'akkakv shard'")]
    [InlineData("HELP", "CLUSTER GETKEYSINSLOT slot count")]
    public void Invalid_request_gets_an_explanation(string arguments, string reply) =>
        Assert.Contains(reply, Start("Lff").Do(["CLUSTER", .. arguments.Split(' ')]));

    [Fact]
    public void Outside_cluster_mode_a_follower_is_a_standalone_master()
    {
        var client = Start("fLf", isClusterMode: false);

        client.Run("ROLE => [master, 1, []]", "CONFIG GET cluster-enabled => [cluster-enabled, no]");
        Assert.All(
            ["ASKING", "CLUSTER SLOTS", "CLUSTER HELP", "CLUSTER KEYSLOT", "CLUSTER GETKEYSINSLOT 1 1"],
            request => Assert.Equal("-ERR This instance has cluster support disabled", client.Do(request.Split(' '))));
    }

    /// <param name="servers">The leader's report, as in <see cref="SentinelPolicyTests"/>.</param>
    private RawClient Start(string servers, int level = FeatureLevel.Current, bool isClusterMode = true, bool usesTls = false)
    {
        _fixture = new GatewayFixture(settings => settings with { RedisCluster = isClusterMode }, level: level, usesTls: usesTls);
        var (replica, status) = (_fixture.Replica, SentinelPolicyTests.StatusOf(servers));
        (replica.IsReady, replica.Leader, replica.Peers) = (status.Ready, status.Leader, status.Peers);
        Assert.True(SpinWait.SpinUntil(() => replica.State.Level == level, RawClient.Timeout));
        return _fixture.Connect();
    }

    private string Id(int server) => ClusterTopology.NodeIdOf(_fixture.Replica.Status.ClusterId, server);
}
