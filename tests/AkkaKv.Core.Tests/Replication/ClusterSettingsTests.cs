using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Operations;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R23 with the limit and the policy that CONFIG SET replicates.</summary>
public sealed class ClusterSettingsTests
{
    private const int Max = 1_000_000;

    [Fact]
    public void Limit_and_policy_apply_at_every_server_and_can_be_changed_when_memory_is_full()
    {
        var cluster = TestCluster.Running();
        for (var i = 0; i < 20; i++) Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, $"k{i}"));

        Configure(cluster, "maxmemory", $"{Max}");
        for (var ordinal = 0; ordinal < 3; ordinal++) Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, ordinal, "other"));

        Configure(cluster, "maxmemory-policy", "allkeys-lru");
        for (var ordinal = 0; ordinal < 3; ordinal++) Assert.Equal(ReplyStatus.Committed, Write(cluster, ordinal, $"other{ordinal}"));
        cluster.Run(500);
        Assert.All(cluster.Servers, static server => Assert.InRange(server.Replica!.State.MemoryBytes, Max / 2, Max));
    }

    [Fact]
    public void Settings_survive_a_restart_from_a_snapshot_and_cannot_exceed_a_configured_limit()
    {
        var cluster = TestCluster.Running(configure: static settings =>
            settings with { MemoryBytesMax = settings.Self.Ordinal == 2 ? Max : 0 });
        Configure(cluster, "maxmemory", "1gb", "maxmemory-policy", "volatile-ttl");
        var server = cluster.Servers[1];
        server.TakeSnapshot();
        server.Kill();
        server.Start();
        cluster.Run(1_000);

        Assert.True(server.Replica!.State.RestoredIndex > LogIndex.Zero);
        Assert.Equal((Max, EvictionPolicy.VolatileTtl), (server.Replica.Status.Memory.Max, server.Replica.Status.EvictionPolicy));
        cluster.Servers[2].Kill();
        cluster.Run(63_000);
        Assert.Equal(1 << 30, server.Replica.Status.Memory.Max);
    }

    [Theory]
    [InlineData(FeatureLevel.V3)]
    [InlineData(FeatureLevel.Current)]
    public void Snapshot_loads_with_each_setting_changed_and_with_its_default_set_again(int level)
    {
        var log = TestLog.AtLevel(level);
        foreach (var setting in ClusterSetting.All.Where(setting => setting.Level <= level))
        {
            foreach (var value in new[] { 2, setting.Default })
            {
                Assert.Equal("OK", log.Do("CONFIG", "SET", setting.Name, setting.Format(value)));
                var digest = StateDigest.Of(log.State);

                log.Reload();

                Assert.Equal(value, log.State.Settings[setting]);
                Assert.Null(digest.FindDifference(StateDigest.Of(log.State)));
            }
        }
    }

    [Fact]
    public void Transaction_that_exceeds_its_budget_rolls_back_its_settings()
    {
        var log = TestLog.AtLevel(FeatureLevel.V3);
        var queued = new OperationWriter();
        queued.Add("CONFIG", "SET", "maxmemory", "1");
        queued.Add("SET", "k", new string('x', 2000));

        log.Run(writer =>
        {
            LargeCommand.Write(writer, new LargeCommandLimits(1000, 1_000_000));
            Transaction.Begin(writer, queued, 0);
        });

        Assert.Null(log.Get("k"));
        Assert.Same(ClusterSettings.Default, log.State.Settings);
    }

    [Theory]
    [InlineData("maxmemory lots")]
    [InlineData("timeout 1")]
    [InlineData("maxmemory 1gb maxmemory-policy")]
    public void Invalid_settings_cannot_enter_the_log(string arguments) => Assert.Equal(
        "ERR CONFIG SET names an unknown cluster setting or an invalid value", Transcript.Validate("CONFIG SET " + arguments));

    private static void Configure(TestCluster cluster, params string[] arguments)
    {
        cluster.Run(500); // The leader raises the feature level first.
        var reply = cluster.Submit(1, writer => writer.Add(["CONFIG", "SET", .. arguments]));
        cluster.Run(20);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    private static ReplyStatus? Write(TestCluster cluster, int ordinal, string key)
    {
        var reply = cluster.Submit(ordinal, writer => writer.Set(TestCluster.Bytes(key), new byte[100_000]));
        cluster.Run(20);
        return reply.Status;
    }
}
