using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that short writes do not queue behind all long or expensive requests (rule R18).</summary>
[Trait("Speed", "Slow")]
public sealed class LowPriorityRequestTests
{
    /// <summary>A value that is too short for an upload.</summary>
    private static readonly string Long = new('v', 1_000_000);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Small_write_waits_only_for_the_long_values_in_flight(int ordinal)
    {
        var cluster = StartedCluster();
        var values = Enumerable.Range(0, 40).Select(number => cluster.Put(1, $"long{number}", Long)).ToList();
        for (var i = 0; i < 3; i++)
        {
            var before = values.Count(static value => value.Status is not null);
            var reply = cluster.Put(ordinal, "short", "v");
            while (reply.Status is null) cluster.Run(1);

            Assert.Equal(ReplyStatus.Committed, reply.Status);
            Assert.InRange(values.Count(static value => value.Status is not null), 0, before + 8);
        }

        cluster.Run(1000);
        Assert.All(values, static value => Assert.Equal(ReplyStatus.Committed, value.Status));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Values_that_cannot_be_uploaded_below_level_3_are_written_between_small_ones(bool isOneBehind)
    {
        var cluster = StartedCluster(FeatureLevel.V2);
        cluster.Servers[2].DiskHangs = isOneBehind;
        var value = new string('v', Limits.ValueBytesDefault);
        var replies = Enumerable.Range(0, 18).Select(i => cluster.Put(1, "key", i % 2 == 0 ? value : "v")).ToList();
        cluster.Run(5000);

        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
    }

    [Fact]
    public void Queued_large_values_leave_capacity_for_small_writes()
    {
        var cluster = StartedCluster(commandMemoryBytes: 8 << 20);
        var values = Enumerable.Range(0, 80).Select(_ => cluster.Put(1, "long", Long)).ToList();
        Assert.Equal(ReplyStatus.Busy, values[^1].Status);

        var reply = cluster.Put(1, "short", new string('v', 250_000));
        while (reply.Status is null) cluster.Run(1);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void Large_value_is_not_starved_by_small_writes()
    {
        var cluster = StartedCluster();
        var value = cluster.Put(1, "long", Long);
        for (var i = 0; i < 100 && value.Status is null; i++)
        {
            for (var ordinal = 0; ordinal < cluster.Count; ordinal++) cluster.Put(ordinal, $"short{i}", new string('v', 100_000));
            cluster.Run(1);
        }

        Assert.Equal(ReplyStatus.Committed, value.Status);
    }

    [Fact]
    public void Queued_large_values_time_out_when_there_is_no_leader()
    {
        var cluster = StartedCluster();
        cluster.Isolate(1);
        var values = Enumerable.Range(0, 8).Select(number => cluster.Put(1, $"long{number}", Long)).ToList();
        cluster.Run((int)cluster.Settings(new ReplicaId(1)).RequestTimeout.TotalMilliseconds + 10);
        Assert.All(values, static value => Assert.NotNull(value.Status));
    }

    [Fact]
    public void Expensive_request_pauses_its_queue_while_other_requests_continue()
    {
        var (now, took, epoch) = (new Instant(1_000_000_000), TimeSpan.FromMilliseconds(40), new Epoch(1, 0, 1));
        var (forwarder, ready) = (NewForwarder(), new Ready());
        var expensive = new TestReply();
        forwarder.Add(RequestOf(expensive, givesWay: false), now);
        forwarder.Send(epoch, ready, now);
        forwarder.OnResult(0, 7, RequestOutcome.Executed, ":1\r\n"u8.ToArray(), 0);
        forwarder.Send(epoch, ready, now);
        forwarder.OnResult(1, 1, RequestOutcome.Executed, "+OK\r\n"u8.ToArray(), Limits.EntryWorkBytesMax);
        Assert.True(expensive.Reply!.Value.WasExpensive);

        forwarder.PauseLowPriority(now, took);
        forwarder.Add(RequestOf(new TestReply(), expensive.Reply.Value.WasExpensive), now);
        forwarder.Add(RequestOf(new TestReply(), givesWay: false), now);
        ready.Clear();
        forwarder.Send(epoch, ready, now);
        Assert.Single(ready.Send);
        Assert.Equal(now + took, forwarder.NextWake(hasLeader: true));

        ready.Clear();
        forwarder.PauseLowPriority(now + took, took); // Other entries were slow too.
        forwarder.Send(epoch, ready, now + took);
        Assert.Single(ready.Send);
    }

    private static RequestForwarder NewForwarder()
    {
        var settings = new ReplicationSettings { Self = new ReplicaId(0), Roster = Roster.Configured(3), Configuration = 1 };
        return new RequestForwarder(settings, StoreRules.Default, 7, new EntryTracer(settings.Times, new TestClock()));
    }

    private static ClientRequest RequestOf(TestReply reply, bool givesWay)
    {
        var writer = new OperationWriter();
        writer.Set("k"u8, "v"u8);
        return new ClientRequest(writer.Take(), 1, reply) { IsLowPriority = givesWay };
    }

    private static TestCluster StartedCluster(int level = FeatureLevel.Current, int commandMemoryBytes = 256 << 20)
    {
        var operations = new OperationSet([.. OperationTable.All.Where(operation => operation.Level <= level)], level);
        var cluster = TestCluster.Running(configure: settings =>
            settings with { Operations = operations, CommandMemoryBytesMax = commandMemoryBytes });
        for (var ordinal = 0; ordinal < cluster.Count; ordinal++) cluster.Put(ordinal, "session", "open");
        cluster.Run(500);
        cluster.Latency = TimeSpan.FromMilliseconds(2);
        return cluster;
    }
}
