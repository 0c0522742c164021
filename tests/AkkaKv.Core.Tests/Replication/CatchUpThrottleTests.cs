using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class CatchUpThrottleTests
{
    private static readonly Instant Start = new(1_000_000_000);
    private readonly CatchUpThrottle _throttle = new();
    private Instant _now = Start;
    private long _upTo = 1_000;
    private long _end = 100_000;

    [Fact]
    public void Throttle_pauses_as_long_as_the_batch_took_while_clients_write()
    {
        RunBatch(took: 20, entries: 100, grown: 10);

        Assert.True(_throttle.IsPaused(_now));
        Assert.Equal(_now + TimeSpan.FromMilliseconds(20), _throttle.PausedUntil);
        Assert.False(_throttle.IsPaused(_now + TimeSpan.FromMilliseconds(20)));
    }

    [Fact]
    public void Pause_is_capped_after_a_very_slow_batch()
    {
        RunBatch(took: 3_000, entries: 100, grown: 10);

        Assert.Equal(_now + TimeSpan.FromMilliseconds(100), _throttle.PausedUntil);
    }

    [Theory]
    [InlineData(0, "the log is idle")]
    [InlineData(60, "the gap would grow")]
    public void Batches_grow_without_pauses_when_the_log_is_idle_or_grows_too_fast(int grown, string reason)
    {
        var divisors = new List<int>();
        for (var i = 0; i < 5; i++)
        {
            RunBatch(took: 20, entries: 100, grown);
            Assert.True(_throttle.PausedUntil is null, reason);
            divisors.Add(_throttle.Divisor);
        }

        Assert.Equal([8, 4, 2, 1, 1], divisors);
    }

    [Theory]
    [InlineData(5, 4, "fast batches grow")]
    [InlineData(15, 8, "medium batches keep their size")]
    [InlineData(25, 16, "slow batches shrink")]
    public void Batch_size_follows_batch_duration_while_clients_write(int took, int divisor, string reason)
    {
        RunBatch(took: 20, entries: 100, grown: 60);
        for (var i = 0; i < 5; i++) RunBatch(took, entries: 100, grown: 10);

        Assert.True(divisor == _throttle.Divisor, reason);
    }

    [Fact]
    public void Throttling_resumes_when_clients_start_writing()
    {
        for (var i = 0; i < 5; i++) RunBatch(took: 20, entries: 100, grown: 0);
        Assert.Equal(1, _throttle.Divisor);

        var divisors = new List<int>();
        for (var i = 0; i < 3; i++)
        {
            RunBatch(took: 5, entries: 1_000, grown: 10);
            Assert.True(_throttle.IsPaused(_now));
            divisors.Add(_throttle.Divisor);
        }

        Assert.Equal([2, 4, 4], divisors);
    }

    [Fact]
    public void Entries_written_during_a_pause_count_as_growth()
    {
        RunBatch(took: 20, entries: 100, grown: 10);
        _end += 80;
        RunBatch(took: 20, entries: 100, grown: 10);

        Assert.Null(_throttle.PausedUntil);
    }

    [Fact]
    public void Entries_written_before_a_reset_do_not_count_as_growth()
    {
        RunBatch(took: 20, entries: 100, grown: 10);
        _end += 5_000;
        _throttle.Reset();
        RunBatch(took: 20, entries: 100, grown: 10);

        Assert.True(_throttle.IsPaused(_now));
    }

    [Fact]
    public void Lagging_replica_is_sent_one_batch_at_a_time_while_clients_write()
    {
        var cluster = TestCluster.Running(configure: settings => settings with { MessageBytes = 20_000 });
        cluster.Isolate(2);
        cluster.Run(1_500);
        for (var i = 0; i < 1_500; i++) Write(milliseconds: 1);

        var (batches, unanswered, most) = (0, 0, 0);
        cluster.Latency = TimeSpan.FromMilliseconds(4);
        cluster.Drops = (from, outgoing) =>
        {
            if (outgoing.To.Ordinal == 2 && outgoing.Message is Message.Replicate { Entries.Length: > 1 })
            {
                batches++;
                most = Math.Max(most, ++unanswered);
            }

            if (from.Ordinal == 2 && outgoing.Message is Message.Acknowledged) unanswered = 0;
            return false;
        };
        for (var i = 0; MissingEntries() > 200; i++)
        {
            Assert.InRange(i, 0, 2_000);
            Write(milliseconds: 5);
        }

        Assert.InRange(batches, 20, 100);
        Assert.Equal(1, most);

        cluster.Run(1_000);
        Assert.Equal(0, MissingEntries());

        void Write(int milliseconds)
        {
            cluster.Put(0, "key", new string('v', 50));
            cluster.Run(milliseconds);
        }

        long MissingEntries() => cluster.Servers[0].Replica!.State.LastLogIndex - cluster.Servers[2].Replica!.State.LastLogIndex;
    }

    [Theory]
    [InlineData(100, null)] // An earlier grant is still valid.
    [InlineData(1_000, ReplyStatus.Committed)]
    internal void Writes_do_not_wait_for_a_replica_that_declines_leases(int milliseconds, ReplyStatus? atOnce)
    {
        var cluster = TestCluster.Running();
        cluster.Drops = (from, outgoing) =>
        {
            if (outgoing.To.Ordinal == 2 && outgoing.Message is Message.Heartbeat)
                cluster.Servers[2].Replica!.Ready.ToLeader(from, new Message.DeclineLease(outgoing.Message.Epoch));
            return false;
        };
        cluster.Run(milliseconds);
        cluster.Servers[2].DiskHangs = true;
        var put = cluster.Put(0, "key", "value");
        cluster.Run(5);
        Assert.Equal(atOnce, put.Status);

        cluster.Servers[2].DiskHangs = false;
        cluster.Heal();
        cluster.Run(500);
        Assert.Equal("value", cluster.LocalGet(2, "key"));
    }

    private void RunBatch(int took, int entries, int grown)
    {
        _throttle.BeginBatch(_now, new LogIndex(_upTo), new LogIndex(_end));
        _now += TimeSpan.FromMilliseconds(took);
        _upTo += entries;
        _end += grown;
        _throttle.EndBatch(_now, new LogIndex(_upTo), new LogIndex(_end));
    }
}
