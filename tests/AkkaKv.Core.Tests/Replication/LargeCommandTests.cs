using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests commands that exceed the ordinary budget and are applied off the replication thread (rule R27).</summary>
[Trait("Speed", "Slow")]
public sealed class LargeCommandTests
{
    /// <summary>Increments a counter, and then does about three times the work that an ordinary command may.</summary>
    private const string LongScript = "local n = redis.call('incr', KEYS[1]) local s = ('x'):rep(2 ^ 20) "
        + "for i = 1, 50 do redis.call('set', KEYS[2], s) end return n";

    private const string EndlessScript = "redis.call('incr', KEYS[1]) while true do end";

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_large_command_takes_effect_once_on_every_server(int ordinal)
    {
        var cluster = TestCluster.Running();
        var reply = cluster.Submit(ordinal, writer => Eval(writer, LongScript));
        cluster.Run(200);

        Assert.Equal(1, reply.Integer);
        for (var server = 0; server < 3; server++) Assert.Equal("1", cluster.LocalGet(server, "count"));
    }

    [Fact]
    public void Commands_before_a_large_one_are_answered_and_not_repeated()
    {
        var cluster = TestCluster.Running();
        var reply = cluster.Submit(1, writer =>
        {
            writer.Add("INCR", "before");
            Eval(writer, LongScript);
        });
        cluster.Run(200);

        Assert.Equal("1", TextOf(reply));
        Assert.Equal(("1", "(none)"), (cluster.LocalGet(1, "before"), cluster.LocalGet(1, "count")));
    }

    [Theory]
    [InlineData(50)]
    [InlineData(100)]
    public void A_command_that_exceeds_the_time_limit_is_rolled_back(int milliseconds)
    {
        var cluster = TestCluster.Running(configure: settings =>
            settings with { CommandTimeMax = TimeSpan.FromMilliseconds(milliseconds) });
        var reply = cluster.Submit(1, writer => Eval(writer, EndlessScript));
        cluster.Run(200);

        Assert.Contains("max-command-time", TextOf(reply), StringComparison.Ordinal);
        for (var server = 0; server < 3; server++) Assert.Equal("(none)", cluster.LocalGet(server, "count"));
    }

    [Fact]
    public void A_step_between_shards_does_not_depend_on_the_time_limit()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { CommandTimeMax = LargeCommandLimits.OrdinaryTime });
        var scripts = Enumerable.Range(0, 3_000).Select(static number => TestLog.Bytes($"return {number}")).Select(static source =>
            new DefinitionPart(DefinitionKind.Script, Convert.FromHexString($"{ScriptId.Of(source)}"), source));
        var directory = TestShards.Directory(2).With(1, TestShards.Listing(1));
        var requests = DefinitionPart.Encode(scripts, 64 * 1024).Select(static chunk => ShardOperation.Request<ShardOffer>(5, chunk))
            .Prepend(ShardOperation.Request<ShardJoin>(1, ShardEncoder.Encode(directory)))
            .Append(ShardOperation.Request<ShardDefine>(5, 0, 0));

        foreach (var request in requests)
        {
            var reply = cluster.Submit(1, writer => writer.Write(OperationTable.Find(request.Arguments)!, request.Arguments, 1 << 20));
            cluster.Run(200);
            Assert.Equal("OK", TextOf(reply));
        }
    }

    [Theory]
    [InlineData("local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1e5) .. i end")]
    [InlineData("for i = 1, 1e9 do redis.call('rpush', KEYS[2], ('x'):rep(1e5)) end")]
    public void The_memory_limit_of_the_smallest_server_applies(string allocation)
    {
        var cluster = TestCluster.Running(configure: static settings => settings with
        {
            CommandMemoryBytesMax = settings.Self.Ordinal == 2 ? 40 << 20 : 1 << 30,
            CommandTimeMax = TimeSpan.FromSeconds(1),
        });
        var reply = cluster.Submit(1, writer => Eval(writer, $"redis.call('incr', KEYS[1]) {allocation}"));
        cluster.Run(200);

        Assert.Contains("max-command-memory", TextOf(reply), StringComparison.Ordinal);
        Assert.Equal("(none)", cluster.LocalGet(2, "count"));
    }

    [Fact]
    public void While_it_runs_other_keys_are_readable_and_other_requests_wait_without_timing_out()
    {
        var cluster = TestCluster.Running();
        cluster.Put(1, "other", "v");
        cluster.Run(100);
        var epoch = cluster.Servers[1].Replica!.Status.Epoch;
        var large = BeginHeld(cluster);
        var (write, read) = (cluster.Put(1, "later", "w"), cluster.Get(1, "count"));
        for (var i = 0; i < 10; i++)
        {
            cluster.Put(2, "more", "w");
            cluster.Run(1000);
            Assert.All(cluster.Servers, static server => Assert.True(server.Replica!.Status is { Ready: true, HasLargeCommands: true }));
            Assert.Equal(("v", null), (cluster.LocalGet(1, "other"), cluster.LocalGet(1, "count")));
        }

        Assert.True(large.Status is null && write.Status is null && read is { Value: null, Refusal: null });
        Complete(cluster);

        Assert.Equal((1, ReplyStatus.Committed, "1"), (large.Integer, write.Status, read.Value));
        Assert.Equal(epoch, cluster.Servers[1].Replica!.Status.Epoch);
    }

    [Fact]
    public void A_read_of_another_key_during_a_gap_in_the_lease_does_not_wait_for_it()
    {
        var cluster = TestCluster.Running();
        cluster.Put(1, "other", "v");
        cluster.Run(100);
        BeginHeld(cluster);
        cluster.Drops = static (_, outgoing) => outgoing is { To.Ordinal: 2, Message: Message.Heartbeat };
        cluster.Run(600);
        Assert.Null(cluster.LocalGet(2, "other"));
        var (other, written) = (cluster.Get(2, "other"), cluster.Get(2, "count"));
        cluster.Heal();
        cluster.Run(3000);

        Assert.Equal(("v", null), (other.Value, written.Value));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Without_leases_only_reads_of_its_keys_and_of_later_writes_wait_for_it(int ordinal)
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { Reads = ReadMode.ReadIndex });
        cluster.Put(1, "other", "v");
        cluster.Run(100);
        BeginHeld(cluster);
        cluster.Put(1, "later", "w");
        cluster.Run(100);
        TestRead[] reads = [cluster.Get(ordinal, "other"), cluster.Get(ordinal, "count"), cluster.Get(ordinal, "later")];
        cluster.Run(100);
        Assert.Equal(["v", null, null], reads.Select(static read => read.Value));

        Complete(cluster);
        Assert.Equal(["v", "1", "w"], reads.Select(static read => read.Value));
    }

    [Fact]
    public void A_read_with_a_read_index_waits_until_the_log_has_reached_it()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { Reads = ReadMode.ReadIndex });
        BeginHeld(cluster);
        cluster.Drops = static (_, outgoing) => outgoing is { To.Ordinal: 2, Message: Message.Replicate };
        cluster.Put(1, "later", "w");
        cluster.Run(100);
        var (other, later) = (cluster.Get(2, "other"), cluster.Get(2, "later"));
        cluster.Run(100);
        Assert.Equal((null, null), (other.Value, later.Value));

        cluster.Heal();
        cluster.Run(1000);
        Assert.Equal(("(none)", null), (other.Value, later.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_large_command_rests_only_while_others_write(bool othersWrite)
    {
        var cluster = TestCluster.Running();
        var first = BeginHeld(cluster, count: 2);
        if (othersWrite) cluster.Put(2, "other", "v");
        cluster.Run(2000);
        Complete(cluster);
        cluster.Run(1500);

        Assert.Equal(1, first.Integer);
        Assert.Equal(othersWrite ? "1" : "2", cluster.LocalGet(1, "count"));
        cluster.Run(1000);
        Assert.Equal("2", cluster.LocalGet(1, "count"));
    }

    [Fact]
    public void An_upload_does_not_wait_for_queued_large_commands_or_their_pause()
    {
        var cluster = TestCluster.Running();
        BeginHeld(cluster, count: 3);
        var upload = cluster.Put(1, "long", new string('v', 5 << 20));
        cluster.Run(2000);
        Complete(cluster);

        Assert.Equal((ReplyStatus.Committed, "1"), (upload.Status, cluster.LocalGet(1, "count")));
    }

    [Fact]
    public void A_series_that_delayed_no_write_causes_no_long_pause()
    {
        var (throttle, now, took) = (new LargeCommandThrottle { Servers = 3 }, new Instant(1), TimeSpan.FromSeconds(5));
        for (var i = 0; i < 100; i++) throttle.OnApplied(now, took);
        Assert.True(throttle.MayStart(now));

        throttle.OnOtherWrite();
        Assert.Equal(now + (3 * took), throttle.NextStart);
    }

    [Fact]
    public void A_server_that_crashes_during_it_replays_it()
    {
        var cluster = TestCluster.Running();
        BeginHeld(cluster);
        cluster.Servers[2].Kill();
        Complete(cluster);
        cluster.Servers[2].Start();
        cluster.Run(3000);

        Assert.Equal("1", cluster.LocalGet(2, "count"));
    }

    [Fact]
    public void Waiting_large_commands_fail_when_the_cluster_is_unavailable()
    {
        var cluster = TestCluster.Running();
        BeginHeld(cluster, count: 3);
        cluster.Isolate(1);
        Complete(cluster);
        cluster.Run(6000);

        Assert.Equal(0, cluster.Servers[1].Replica!.Status.PendingRequests);
    }

    [Fact]
    public void Withdrawn_commands_and_uploads_leave_their_queues_unless_they_have_been_sent()
    {
        var cluster = TestCluster.Running();
        foreach (var server in cluster.Servers) server.HoldsLargeWork = true;
        var scripts = Enumerable.Range(0, 4).Select(_ => cluster.Submit(1, static writer => Eval(writer, LongScript))).ToList();
        cluster.Run(200);
        var uploads = Enumerable.Range(0, 3).Select(key => cluster.Put(1, $"long{key}", new string('v', 5 << 20))).ToList();
        cluster.Run(200);

        foreach (var reply in scripts[..3].Concat(uploads[..2])) reply.IsWithdrawn = true;
        cluster.Run(500);
        Complete(cluster);
        cluster.Run(5000);

        Assert.All(scripts[1..3].Concat(uploads[..2]), static reply => Assert.Equal(ReplyStatus.Killed, reply.Status));
        Assert.Equal((1, 2, ReplyStatus.Committed), (scripts[0].Integer, scripts[3].Integer, uploads[2].Status));
        Assert.Equal(3, cluster.Servers[2].Replica!.State.Count); // The scripts' two keys, and the last upload.
    }

    private static void Eval(OperationWriter writer, string script) => writer.Add("EVAL", script, "2", "count", "data");

    private static string TextOf(TestReply reply) => TestLog.ResultsText(reply.Reply!.Value.Results.Span);

    /// <summary>Submits large commands at ordinal 1, and runs until all servers are executing the first. Returns its reply.</summary>
    private static TestReply BeginHeld(TestCluster cluster, int count = 1)
    {
        foreach (var server in cluster.Servers) server.HoldsLargeWork = true;
        var replies = Enumerable.Range(0, count).Select(_ => cluster.Submit(1, writer => Eval(writer, LongScript))).ToList();
        cluster.Run(200);
        Assert.All(cluster.Servers, static server => Assert.True(server.Replica!.IsExecutingLargeWork));
        return replies[0];
    }

    private static void Complete(TestCluster cluster)
    {
        foreach (var server in cluster.Servers)
        {
            server.HoldsLargeWork = false;
            server.Replica?.OnLargeWorkExecuted();
        }

        cluster.Run(100);
    }
}
