using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

public sealed class RedisClusterSettingTests
{
    private const string Servers =
        "akkakv.servers = [{ id = 1, host = localhost, cluster-port = 4050, client-port = 6379, http-port = 0 }]\n";

    private static readonly KeyValueStoreOptions Off = SettingsReader.Parse(Servers, "test").For(1);
    private static readonly KeyValueStoreOptions On = SettingsReader.Parse(Servers + "akkakv.redis-cluster = on", "test").For(1);

    [Fact]
    public void Cluster_mode_is_off_until_the_file_or_the_environment_sets_it()
    {
        var environment = new Dictionary<string, string> { ["AKKAKV_REDIS_CLUSTER"] = "on" };

        Assert.False(Off.RedisCluster);
        Assert.True(On.RedisCluster);
        Assert.True(SettingsReader.Load(ConfigurationText.From(Servers, "test"), environment).RedisCluster);
    }

    [Fact]
    public void Shard_is_cluster_mode_without_slots()
    {
        var shard = SettingsReader.Parse(Servers + "akkakv.redis-cluster = shard", "test").For(1);
        var typo = Assert.Throws<ConfigurationProblemException>(() => SettingsReader.Parse(Servers + "akkakv.redis-cluster = shards", "t"));

        Assert.Equal((true, true, false), (shard.RedisCluster, shard.AwaitsDeployment, On.AwaitsDeployment));
        Assert.Contains("use shard", typo.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Servers_do_not_compare_the_setting()
    {
        Assert.Equal(Off.Replication.Configuration, On.Replication.Configuration);
        Assert.Equal(SharedSettings.Of(Off).ToList(), SharedSettings.Of(On).ToList());
    }

    [Fact]
    public void Redis_directive_is_answered_with_the_setting() => Assert.Contains(
        "cluster-enabled: redis-cluster",
        Assert.Throws<ConfigurationProblemException>(() => SettingsReader.Parse("cluster-enabled yes", "redis.conf")).Message,
        StringComparison.Ordinal);
}
