using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Long values take disks and network for long. Who writes little does not wait for all of them.</summary>
public sealed class LongRequestTests
{
    private static readonly string Long = new('v', Limits.ValueBytesDefault);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Who_writes_little_waits_for_one_long_value_at_most(int slot)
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

    /// <summary>Long values come more slowly while a server lacks 16 MiB, and one that is longer is lacked by all at first.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    public void Who_writes_little_does_not_wait_while_long_values_are_held_back(int times, bool isOneBehind)
    {
        var cluster = StartedCluster();
        cluster.Servers[2].DiskHangs = isOneBehind;
        cluster.Put(1, "short", "v");
        cluster.Run(200); // Who does not follow has lost its lease by now.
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
        Assert.Equal(times > 1 || isOneBehind, milliseconds >= 1500);
    }

    [Fact]
    public void Long_values_that_wait_leave_room_for_short_ones()
    {
        var cluster = StartedCluster();
        for (var i = 0; i < 8; i++) cluster.Put(1, "long", Long[100..]);
        Assert.Equal(ReplyStatus.Busy, cluster.Put(1, "long", Long).Status);

        var reply = cluster.Put(1, "short", new string('v', 1000));
        while (reply.Status is null) cluster.Run(1);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void A_long_value_has_its_turn_among_any_number_of_short_ones()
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
    public void Long_values_leave_half_of_the_time_to_others_if_there_are_any(int? slotOfOther)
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
    public void Long_values_that_wait_are_answered_in_time_when_there_is_no_leader()
    {
        var cluster = StartedCluster();
        cluster.Isolate(1);
        var values = Enumerable.Range(0, 3).Select(number => cluster.Put(1, $"long{number}", Long)).ToList();
        cluster.Run((int)cluster.Settings(new ReplicaId(1)).RequestTimeout.TotalMilliseconds + 10);
        Assert.All(values, static value => Assert.NotNull(value.Status));
    }

    [Fact]
    public void Who_took_long_rests_for_as_long_and_others_go_on()
    {
        var (now, took, epoch) = (new Instant(1_000_000_000), TimeSpan.FromMilliseconds(40), new Epoch(1, 0, 1));
        var (forwarder, ready) = (NewForwarder(), new Ready());
        var greedy = new TestReply();
        forwarder.Add(RequestOf(greedy, givesWay: false), now);
        forwarder.Send(epoch, ready, now);
        forwarder.OnResult(0, 7, RequestOutcome.Executed, ":1\r\n"u8.ToArray(), 0);
        forwarder.Send(epoch, ready, now);
        forwarder.OnResult(1, 1, RequestOutcome.Executed, "+OK\r\n"u8.ToArray(), Limits.EntryWorkBytesMax);
        Assert.True(greedy.Reply!.Value.WasExpensive);

        forwarder.PauseLargeRequests(now, took);
        forwarder.Add(RequestOf(new TestReply(), greedy.Reply.Value.WasExpensive), now);
        forwarder.Add(RequestOf(new TestReply(), givesWay: false), now);
        ready.Clear();
        forwarder.Send(epoch, ready, now);
        Assert.Single(ready.Send);
        Assert.Equal(now + took, forwarder.NextWake(leaderHeard: true));

        ready.Clear();
        forwarder.PauseLargeRequests(now + took, took); // Others took long as well.
        forwarder.Send(epoch, ready, now + took);
        Assert.Single(ready.Send);
    }

    /// <summary>Otherwise an entry that is in a log would change there.</summary>
    [Fact]
    public void A_long_request_is_forwarded_from_where_it_lies_but_only_once()
    {
        var (now, epoch) = (new Instant(1_000_000_000), new Epoch(1, 0, 1));
        var (forwarder, ready, writer) = (NewForwarder(), new Ready(), new OperationWriter());
        writer.Reserve(Long.Length + 100);
        writer.Add("SET", "k", Long);
        var frame = writer.Frame;
        forwarder.Add(new ClientRequest(writer.Take(), 1, new TestReply()) { Frame = frame }, now);
        forwarder.Send(epoch, ready, now);
        forwarder.OnResult(0, 7, RequestOutcome.Executed, ":1\r\n"u8.ToArray(), 0);
        Assert.True(Forwarded(1).Overlaps(frame.Span));
        var logged = frame.ToArray();

        forwarder.OnResult(1, 1, RequestOutcome.Executed, default, 0); // It was crowded out, and gets another number.
        Assert.False(Forwarded(2).Overlaps(frame.Span));
        Assert.True(frame.Span.SequenceEqual(logged));

        ReadOnlySpan<byte> Forwarded(long sequence)
        {
            ready.Clear();
            forwarder.Send(epoch, ready, now);
            var requests = Assert.IsType<Message.Forward>(Assert.Single(ready.Send).Message).Requests.Span;
            var rest = requests;
            Assert.True(RequestCodec.Validate(requests, new OperationReader()));
            Assert.True(RequestCodec.TryRead(ref rest, out var request) && request.Sequence == sequence);
            return requests;
        }
    }

    private static RequestForwarder NewForwarder()
    {
        var settings = new ReplicationSettings { Self = new ReplicaId(0), ReplicaCount = 3, Configuration = 1 };
        return new RequestForwarder(settings, 7, new EntryTracer(settings.Times, new TestClock()));
    }

    private static ClientRequest RequestOf(TestReply reply, bool givesWay)
    {
        var writer = new OperationWriter();
        writer.Set("k"u8, "v"u8);
        return new ClientRequest(writer.Take(), 1, reply) { IsLowPriority = givesWay };
    }

    private static TestCluster StartedCluster()
    {
        var cluster = TestCluster.Running();
        for (var slot = 0; slot < cluster.Count; slot++) cluster.Put(slot, "session", "open");
        cluster.Run(500);
        cluster.Latency = TimeSpan.FromMilliseconds(2);
        return cluster;
    }
}
