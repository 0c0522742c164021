using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class PooledBufferTests
{
    [Fact]
    public void A_slice_keeps_its_buffer_until_the_last_release()
    {
        var bytes = PooledBuffer.Rent(1000);
        bytes.Span.Fill(7);
        ReadOnlyMemory<byte> slice = bytes[10..20];

        PooledBuffer.Retain(slice);
        PooledBuffer.Release(bytes);

        Assert.Equal(Enumerable.Repeat((byte)7, 10), slice.ToArray());
        PooledBuffer.Release(slice);
        Assert.True(IsReleased(bytes));
    }

    [Fact]
    public void Released_bytes_can_be_neither_read_nor_retained_nor_released_again()
    {
        Action<Memory<byte>>[] uses =
            [static bytes => bytes[1..].ToArray(), static bytes => PooledBuffer.Retain(bytes), static bytes => PooledBuffer.Release(bytes)];
        foreach (var use in uses)
        {
            var bytes = PooledBuffer.Rent(100);
            PooledBuffer.Release(bytes);

            Assert.Throws<InvariantException>(() => use(bytes));
        }
    }

    [Fact]
    public void A_long_buffer_is_an_ordinary_array()
    {
        var bytes = PooledBuffer.Rent(PooledBuffer.BytesMax + 1);
        PooledBuffer.Release(bytes);

        Assert.Equal(PooledBuffer.BytesMax + 1, bytes.Span.Length);
    }

    [Theory]
    [InlineData(Limits.EntryBytesTarget, false)]
    [InlineData(Limits.EntryBytesTarget + 1, true)]
    public void Tail_copies_an_entry_or_retains_it_until_it_is_dropped(int payloadBytes, bool isRetained)
    {
        var (tail, index, payload) = (new EntryTail(), new LogIndex(1), PooledBuffer.Rent(payloadBytes));
        payload.Span.Fill(7);
        tail.Restart(index);

        tail.Add(new Entry(new LogPosition(new Epoch(1, 0, 1), index), 1, EntryKind.Requests, payload));
        PooledBuffer.Release(payload);

        Assert.Equal((!isRetained, payloadBytes), (IsReleased(payload), tail[index].Payload.Span.Count((byte)7)));
        tail.DropFirst();
        Assert.True(IsReleased(payload));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(100_000)]
    public void Healthy_cluster_releases_the_buffers_of_requests_and_entries(int valueBytes)
    {
        var (cluster, payloads) = (RunningWithTail(800_000), new List<ReadOnlyMemory<byte>>());
        cluster.Drops = (_, outgoing) =>
        {
            if (outgoing.Message is Message.Forward forward) payloads.Add(forward.Requests);
            if (outgoing.Message is Message.Replicate replicate) payloads.AddRange(replicate.Entries.Select(static entry => entry.Payload));
            return false;
        };

        Write(cluster, rounds: 5, valueBytes);

        Assert.True(payloads.Count(IsReleased) >= 5 * 3);
        Assert.All(payloads.Where(payload => payload.Length > valueBytes), static payload => Assert.True(IsReleased(payload)));
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(Limits.EntryBytesTarget + 1)]
    public void Leader_retains_the_entries_that_a_member_lacks(int valueBytes)
    {
        var (cluster, fetches) = (RunningWithTail(Limits.LogTailBytes), 0);
        cluster.Isolate(2);
        Write(cluster, rounds: 3, valueBytes, servers: 2);
        cluster.Drops = (_, outgoing) =>
        {
            if (outgoing.Message is Message.Fetch) fetches++;
            return false;
        };

        cluster.Run(5_000);

        Assert.Equal((valueBytes, 0), (cluster.LocalGet(2, "key1")?.Length, fetches));
    }

    private static bool IsReleased(ReadOnlyMemory<byte> bytes) => Record.Exception(() => _ = bytes.Span.Length) is InvariantException;

    private static TestCluster RunningWithTail(int bytes) =>
        TestCluster.Running(configure: settings => settings with { LogTailBytes = bytes });

    /// <summary>Writes through several servers at once, so that some entries combine requests.</summary>
    private static void Write(TestCluster cluster, int rounds, int valueBytes, int servers = 3)
    {
        for (var round = 0; round < rounds; round++)
        {
            var replies = Enumerable.Range(0, servers).Select(i => cluster.Put(i, $"key{i}", new string('v', valueBytes))).ToArray();
            cluster.Run(1_000);
            Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        }
    }
}
