namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R23 without eviction.</summary>
public sealed class MemoryLimitTests
{
    private const int Empty = 205_000;
    private const int Max = 1_000_000;

    [Fact]
    public void Writes_are_refused_at_the_limit_while_reads_and_deletes_continue()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { MemoryBytesMax = Max });
        var written = Fill(cluster, ordinal: 1, valueBytes: 10_000);
        Assert.InRange(written, (Max - Empty) / 10_500, (Max - Empty) / 9_500);

        var logged = cluster.Servers[0].Replica!.Status.Last;
        Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, 2, "other", 1));
        Assert.Equal(logged, cluster.Servers[0].Replica!.Status.Last);
        var read = cluster.Get(2, "k0");
        cluster.Run(10);
        Assert.Equal(10_000, read.Value!.Length);

        var deleted = cluster.Submit(2, writer => writer.Add("DEL", "k0", "k1"));
        cluster.Run(100);
        Assert.Equal(2, deleted.Integer);
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 2, "other", 1));
    }

    [Fact]
    public void Smallest_limit_of_the_running_servers_applies_to_all()
    {
        var cluster = TestCluster.Running(configure: static settings =>
            settings with { MemoryBytesMax = settings.Self.Ordinal == 2 ? Max : settings.Self.Ordinal == 1 ? 2 * Max : 0 });
        var written = Fill(cluster, ordinal: 0, valueBytes: 10_000);
        Assert.InRange(written, (Max - Empty) / 10_500, (Max - Empty) / 9_500);

        cluster.Servers[2].Kill();
        cluster.Run(2_000);
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, "other", 1));
    }

    [Fact]
    public void Burst_exceeds_the_limit_by_at_most_one_request_per_server()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { MemoryBytesMax = Max });
        var replies = new List<TestReply>();
        for (var i = 0; i < 60; i++) replies.Add(Submit(cluster, i % 3, $"k{i}", 200_000));
        cluster.Run(1_000);
        Assert.Contains(replies, reply => reply.Status == ReplyStatus.Committed);
        Assert.All(replies, reply => Assert.True(reply.Status is ReplyStatus.Committed or ReplyStatus.OutOfMemory));
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, Max / 2, Max + (3 * 201_000));
    }

    [Fact]
    public void Restarted_server_respects_the_limit()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { MemoryBytesMax = Max });
        Fill(cluster, ordinal: 0, valueBytes: 10_000);
        cluster.Servers[1].Kill();
        cluster.Servers[1].Start();
        cluster.Run(300);
        Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, 1, "other", 1));
    }

    private static int Fill(TestCluster cluster, int ordinal, int valueBytes)
    {
        for (var i = 0; i < 1_000; i++)
        {
            if (Write(cluster, ordinal, $"k{i}", valueBytes) == ReplyStatus.OutOfMemory) return i;
        }

        return int.MaxValue;
    }

    private static ReplyStatus? Write(TestCluster cluster, int ordinal, string key, int valueBytes)
    {
        var reply = Submit(cluster, ordinal, key, valueBytes);
        cluster.Run(10);
        return reply.Status;
    }

    private static TestReply Submit(TestCluster cluster, int ordinal, string key, int valueBytes) =>
        cluster.Submit(ordinal, writer => writer.Set(TestCluster.Bytes(key), new byte[valueBytes]));
}
