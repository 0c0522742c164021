using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that small writes do not queue behind all large ones (rule R18) at feature level 2, which has no uploads.</summary>
public sealed class LargeRequestTests
{
    private static readonly string Long = new('v', Limits.ValueBytesDefault);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Small_write_waits_for_at_most_one_large_value(int slot)
    {
        var cluster = StartedCluster();
        var values = Enumerable.Range(0, 6).Select(number => cluster.Put(1, $"long{number}", Long)).ToList();
        for (var i = 0; i < 3; i++)
        {
            var before = values.Count(static value => value.Status is not null);
            var reply = cluster.Put(slot, "short", "v");
            while (reply.Status is null) cluster.Run(1);

            Assert.Equal(ReplyStatus.Committed, reply.Status);
            Assert.InRange(values.Count(static value => value.Status is not null), 0, before + 1);
        }

        cluster.Run(1000);
        Assert.All(values, static value => Assert.Equal(ReplyStatus.Committed, value.Status));
    }

    /// <summary>
    /// Large requests are throttled while a replica lacks 16 MiB. Every replica initially lacks a value of more than that size. A replica
    /// whose disk hangs does not gain, which ends the throttling after a second.
    /// </summary>
    [Theory]
    [InlineData(1, false, 0, 500)]
    [InlineData(3, false, 1_500, 5_000)]
    [InlineData(1, true, 500, 1_500)]
    public void Small_write_does_not_wait_while_large_values_are_throttled(int times, bool isOneBehind, int totalMin, int totalMax)
    {
        var cluster = StartedCluster();
        cluster.Servers[2].DiskHangs = isOneBehind;
        cluster.Put(1, "short", "v");
        cluster.Run(200); // A lagging replica has lost its lease by now.
        var value = string.Concat(Enumerable.Repeat(Long, times));
        var values = Enumerable.Range(0, 4 / times + 1).Select(_ => cluster.Put(1, "long", value)).ToList();

        var milliseconds = 0;
        while (values[^1].Status is null)
        {
            var (reply, began) = (cluster.Put(0, "short", "v"), milliseconds);
            for (; reply.Status is null; milliseconds++) cluster.Run(1);
            Assert.Equal(ReplyStatus.Committed, reply.Status);
            Assert.InRange(milliseconds - began, 0, 30);
        }

        Assert.All(values, static value => Assert.Equal(ReplyStatus.Committed, value.Status));
        Assert.InRange(milliseconds, totalMin, totalMax);
    }

    [Fact]
    public void Queued_large_values_leave_capacity_for_small_writes()
    {
        var cluster = StartedCluster();
        for (var i = 0; i < 8; i++) cluster.Put(1, "long", Long[100..]);
        Assert.Equal(ReplyStatus.Busy, cluster.Put(1, "long", Long).Status);

        var reply = cluster.Put(1, "short", new string('v', 1000));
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
            for (var slot = 0; slot < cluster.Count; slot++) cluster.Put(slot, $"short{i}", new string('v', 100_000));
            cluster.Run(1);
        }

        Assert.Equal(ReplyStatus.Committed, value.Status);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    [InlineData(2)]
    public void Large_values_use_half_of_the_time_when_other_clients_write(int? slotOfOther)
    {
        var cluster = StartedCluster();
        cluster.Latency = TimeSpan.FromMilliseconds(10);
        var one = MillisecondsOf(1);
        var five = MillisecondsOf(5);
        if (slotOfOther is null) Assert.InRange(five, 4 * one, 6 * one);
        else Assert.InRange(five, 7 * one, 14 * one);

        int MillisecondsOf(int count)
        {
            var values = Enumerable.Range(0, count).Select(_ => cluster.Put(1, "long", Long)).ToList();
            var milliseconds = 0;
            for (; values[^1].Status is null; milliseconds++)
            {
                if (slotOfOther is { } slot && milliseconds % 20 == 10) cluster.Put(slot, "short", "v");
                cluster.Run(1);
            }

            Assert.All(values, static value => Assert.Equal(ReplyStatus.Committed, value.Status));
            return milliseconds;
        }
    }

    [Fact]
    public void Queued_large_values_time_out_when_there_is_no_leader()
    {
        var cluster = StartedCluster();
        cluster.Isolate(1);
        var values = Enumerable.Range(0, 3).Select(number => cluster.Put(1, $"long{number}", Long)).ToList();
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

        forwarder.PauseLargeRequests(now, took);
        forwarder.Add(RequestOf(new TestReply(), expensive.Reply.Value.WasExpensive), now);
        forwarder.Add(RequestOf(new TestReply(), givesWay: false), now);
        ready.Clear();
        forwarder.Send(epoch, ready, now);
        Assert.Single(ready.Send);
        Assert.Equal(now + took, forwarder.NextWake(hasLeader: true));

        ready.Clear();
        forwarder.PauseLargeRequests(now + took, took); // Other entries were slow too.
        forwarder.Send(epoch, ready, now + took);
        Assert.Single(ready.Send);
    }

    private static RequestForwarder NewForwarder()
    {
        var settings = new ReplicationSettings { Self = new ReplicaId(0), ReplicaCount = 3, Configuration = 1 };
        return new RequestForwarder(settings, ProtocolRules.Default, 7, new EntryTracer(settings.Times, new TestClock()));
    }

    private static ClientRequest RequestOf(TestReply reply, bool givesWay)
    {
        var writer = new OperationWriter();
        writer.Set("k"u8, "v"u8);
        return new ClientRequest(writer.Take(), 1, reply) { IsLowPriority = givesWay };
    }

    private static TestCluster StartedCluster()
    {
        var level2 = new OperationSet([.. OperationTable.All.Where(static operation => operation.Level <= FeatureLevel.V2)]);
        var cluster = TestCluster.Running(configure: settings => settings with { Operations = level2 });
        for (var slot = 0; slot < cluster.Count; slot++) cluster.Put(slot, "session", "open");
        cluster.Run(500);
        cluster.Latency = TimeSpan.FromMilliseconds(2);
        return cluster;
    }
}
