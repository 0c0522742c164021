using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests CONFIG SET of the parameters that apply to the whole cluster.</summary>
public sealed class ClusterConfigTests
{
    private const string Failed = "-ERR CONFIG SET failed (possibly related to argument ";

    [Fact]
    public void Memory_limit_can_be_lowered_but_not_raised_above_the_configured_one()
    {
        using var fixture = new GatewayFixture();
        fixture.Replica.ConfiguredMemoryLimit = new(5_000_000, EvictionPolicy.VolatileTtl);
        var client = fixture.Connect();
        client.Run(
            "CONFIG SET MAXMEMORY 2MB maxmemory-policy ALLKEYS-LFU => OK",
            "CONFIG GET maxmemory* => [maxmemory, 2097152, maxmemory-policy, allkeys-lfu]",
            $"CONFIG SET maxmemory 6m => {Failed}'maxmemory') - it exceeds a server's max-memory of 5000000 bytes; raise that first",
            "SET k v => OK");
        Assert.True(client.Request("OBJECT", "FREQ", "k").Integer > 0);
        Assert.Superset(
            new HashSet<string> { "maxmemory:2097152", "maxmemory_policy:allkeys-lfu" },
            client.Do("INFO", "memory").Split("\r\n").ToHashSet());
        client.Run(
            "CONFIG SET maxmemory 0 maxmemory-policy default => OK",
            "CONFIG GET maxmemory* => [maxmemory, 5000000, maxmemory-policy, volatile-ttl]");
    }

    [Theory]
    [InlineData("maxmemory 1.5gb", "'maxmemory') - argument must be a memory value")]
    [InlineData("maxmemory -1", "'maxmemory') - argument must be a memory value")]
    [InlineData("maxmemory 9223372036854775807gb", "'maxmemory') - argument must be a memory value")]
    [InlineData("maxmemory 1gb maxmemory-policy lru", "'maxmemory-policy') - argument(s) must be one of the following: noeviction, ")]
    [InlineData("maxmemory 1gb maxmemory 2gb", "'maxmemory') - duplicate parameter")]
    [InlineData("timeout 5 maxmemory 1gb", "'maxmemory') - it applies to all servers; set it in a CONFIG SET without other kinds")]
    [InlineData("hash-max-ziplist-entries -1", "'hash-max-ziplist-entries') - argument must be between 0 and 9223372036854775807")]
    public void Invalid_request_changes_nothing(string arguments, string error)
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        Assert.StartsWith(Failed + error, client.Do(["CONFIG", "SET", .. arguments.Split(' ')]), StringComparison.Ordinal);
        Assert.Same(ClusterSettings.Default, fixture.Replica.State.Settings);
        client.Run("CONFIG GET timeout => [timeout, 0]");
    }

    [Fact]
    public void Below_level_3_only_the_current_values_are_accepted()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        fixture.Connect().Run(
            "CONFIG SET maxmemory-policy noeviction maxmemory 0 timeout 500 => OK",
            $"CONFIG SET maxmemory 1gb => {Failed}'maxmemory') - it applies to all servers, and some still run an older release; "
                + "upgrade them first");
        fixture.AssertLogIsValidAt(FeatureLevel.V2);
    }

    [Fact]
    public void Change_needs_permission_for_config_set_and_is_refused_in_scripts()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        client.Run("ACL SETUSER a on nopass ~* +@all -config|set => OK", "ACL SETUSER b on nopass +config|set +multi +exec => OK");
        var error = client.Do("EVAL", "return redis.call('config', 'set', 'maxmemory', 1)", "0");
        Assert.Contains("not allowed from script", error, StringComparison.Ordinal);
        client.Run(
            "AUTH a x => OK",
            "CONFIG SET maxmemory 1gb => -NOPERM User a has no permissions to run the 'config|set' command",
            "AUTH b x => OK",
            "MULTI => OK",
            "CONFIG SET maxmemory 1k => QUEUED",
            "EXEC => [OK]");
        Assert.Equal(1000, fixture.Replica.State.Settings[ClusterSetting.MaxMemory]);
    }

    [Theory]
    [InlineData("HSET k a 1 b 22", "hash-max-ziplist-entries 1", "listpack", "hashtable")]
    [InlineData("HSET k a 1 b 22", "hash-max-listpack-value 1", "listpack", "hashtable")]
    [InlineData("HSETEX k EX 100 FIELDS 1 a 1", "hash-max-listpack-entries 0", "listpackex", "hashtable")]
    [InlineData("SADD k 1 2", "set-max-intset-entries 1", "intset", "listpack")]
    [InlineData("SADD k a bb", "set-max-listpack-entries 1", "listpack", "hashtable")]
    [InlineData("SADD k a bb", "set-max-listpack-value 1", "listpack", "hashtable")]
    [InlineData("ZADD k 1 a 2 bb", "zset-max-ziplist-entries 1", "listpack", "skiplist")]
    [InlineData("ZADD k 1 a 2 bb", "zset-max-listpack-value 2", "listpack", "listpack")]
    [InlineData("ZADD k 1 a 2 bb", "zset-max-listpack-value 1", "listpack", "skiplist")]
    [InlineData("RPUSH k a b", "list-max-ziplist-size 1", "listpack", "quicklist")]
    public void Threshold_changes_the_reported_encoding_on_every_route(string write, string setting, string before, string after)
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        client.Do(write.Split(' '));
        client.Run(
            $"OBJECT ENCODING k => {before}",
            $"CONFIG SET {setting} => OK",
            $"CONFIG GET {setting.Split(' ')[0]} => [{setting.Replace(" ", ", ", StringComparison.Ordinal)}]",
            $"OBJECT ENCODING k => {after}",
            $"EVAL_RO return(redis.call('object','encoding','k')) 0 => {after}",
            "MULTI => OK",
            "DEL other => QUEUED",
            "OBJECT ENCODING k => QUEUED",
            $"EXEC => [0, {after}]");
    }
}
