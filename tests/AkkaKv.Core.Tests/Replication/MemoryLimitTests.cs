using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R23 without eviction.</summary>
[Trait("Speed", "Slow")]
public sealed class MemoryLimitTests
{
    private const int Empty = 205_000;
    private const int Max = 1_000_000;

    public static TheoryData<int> Levels => [FeatureLevel.V6, FeatureLevel.Current];

    [Fact]
    public void A_client_that_has_made_room_never_sees_a_status_that_refuses_its_next_write()
    {
        var cluster = Limited(FeatureLevel.Current);
        Fill(cluster, ordinal: 1, valueBytes: 10_000);
        var replica = cluster.Servers[1].Replica!;
        List<bool> refuses = [replica.Status.IsOutOfMemory];

        cluster.Submit(1, static writer => writer.Add("DEL", "k0", "k1")).OnReplied = () => refuses.Add(replica.Status.IsOutOfMemory);
        cluster.Run(10);

        Assert.Equal([true, false], refuses);
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public void Writes_are_refused_at_the_limit_while_reads_and_deletes_continue(int level)
    {
        var cluster = Limited(level);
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

    [Theory]
    [MemberData(nameof(Levels))]
    public void Smallest_limit_applies_to_all_until_its_server_has_been_down_for_too_long(int level)
    {
        var cluster = TestCluster.Running(configure: settings => settings with
        {
            Operations = TestCluster.SoftwareAt(level),
            MemoryBytesMax = settings.Self.Ordinal == 2 ? Max : settings.Self.Ordinal == 1 ? 2 * Max : 0,
        });
        var written = Fill(cluster, ordinal: 0, valueBytes: 10_000);
        Assert.InRange(written, (Max - Empty) / 10_500, (Max - Empty) / 9_500);

        cluster.Servers[2].Kill();
        cluster.Servers[0].StandDown();
        cluster.Servers[1].Lead();
        cluster.Run(2_000);
        Assert.Equal(level == FeatureLevel.V6 ? ReplyStatus.Committed : ReplyStatus.OutOfMemory, Write(cluster, 0, "other", 1));
        cluster.Run(60_000);
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, "other", 1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Raised_limit_applies_once_all_servers_have_restarted_with_it(int servers)
    {
        var max = Max;
        var cluster = TestCluster.Running(servers, settings => settings with { MemoryBytesMax = max });
        Fill(cluster, ordinal: 0, valueBytes: 10_000);

        max = 2 * Max;
        foreach (var server in cluster.Servers)
        {
            Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, 0, "other", 1));
            server.Kill();
            server.Start();
            if (server.Id.Ordinal == 0) server.Lead();
            cluster.Run(1_500);
        }

        Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, "other", 1));
    }

    [Theory]
    [InlineData(FeatureLevel.V6, 3)]
    [InlineData(FeatureLevel.Current, 1)]
    public void Burst_exceeds_the_limit_by_one_command_or_below_level_7_by_one_per_server(int level, int commands)
    {
        var cluster = Limited(level);
        var replies = new List<TestReply>();
        for (var i = 0; i < 60; i++) replies.Add(Submit(cluster, i % 3, $"k{i}", 200_000));
        cluster.Run(1_000);
        Assert.Equal([ReplyStatus.Committed, ReplyStatus.OutOfMemory], replies.Select(static reply => reply.Outcome).Distinct().Order());
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, Max / 2, Max + (commands * 210_000));
    }

    /// <summary>The commands are displaced from their entry, or retried as large ones. Both pass their origin again.</summary>
    [Theory]
    [InlineData(FeatureLevel.V6, 5_000_000, 4)]
    [InlineData(FeatureLevel.Current, 5_000_000, 1)]
    [InlineData(FeatureLevel.V6, 40_000_000, 3)]
    [InlineData(FeatureLevel.Current, 40_000_000, 1)]
    public void Burst_of_short_commands_that_create_long_values_stops_at_the_limit(int level, long valueBytes, int commands)
    {
        var cluster = Limited(level);
        var replies = Enumerable.Range(0, 30)
            .Select(i => cluster.Submit(i % 3, writer => writer.Transaction([], $"SETBIT seen:{i} {8 * valueBytes} 1"))).ToList();

        cluster.Run(3_000);

        Assert.InRange(replies.Count(static reply => reply.Outcome == ReplyStatus.Committed), 1, commands);
        Assert.All(replies, static reply => Assert.True(reply.Outcome is ReplyStatus.Committed or ReplyStatus.OutOfMemory));
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public void Full_store_grows_only_to_what_the_smallest_heap_holds_and_can_then_be_emptied(int level)
    {
        var heap = new HeapTable(heapBytes: 3 * Max, Max).Limit;
        var cluster = TestCluster.Running(configure: settings => settings with
        {
            Operations = TestCluster.SoftwareAt(level),
            MemoryBytesMax = Max,
            Heap = new HeapTable(settings.Self.Ordinal == 2 ? 3 * Max : 300 * Max, Max),
        });
        string[] fields = [.. Enumerable.Range(0, 10).SelectMany(static i => new[] { $"field{i}", "v" })];
        var keys = CountUntilRefused(i => ["HSET", $"k{i}", .. fields]);

        var expiring = CountUntilRefused(static i => ["HGETEX", $"k{i}", "EX", "86400", "FIELDS", "1", "field0"]);

        Assert.InRange(expiring, 100, keys - 1);
        Assert.InRange(cluster.Servers[0].Replica!.State.MemoryBytes, heap.HardBytes - 1_000, heap.HardBytes + 1_000);
        Assert.Equal(keys, CountUntilRefused(static i => ["DEL", $"k{i}"], max: keys));
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, "other", 1));

        int CountUntilRefused(Func<int, string[]> command, int max = 20_000) => Enumerable.Range(0, max).TakeWhile(i =>
        {
            var reply = cluster.Submit(0, writer => writer.Add(command(i)));
            while (reply.Status is null) cluster.Deliver();
            return reply.Outcome == ReplyStatus.Committed;
        }).Count();
    }

    [Fact]
    public void Long_reply_does_not_keep_a_store_full_while_its_server_is_idle()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { MemoryBytesMax = 3 * Max });
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 1, "long", 1_200_000));
        var reply = cluster.Submit(1, static writer => writer.Transaction([], "GET long", "GET long", "SET short 1"));
        cluster.Run(300);

        Assert.InRange(reply.Reply!.Value.Results.Length, 2_400_000, 2_401_000);
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 0, "other", 1));
    }

    [Fact]
    public void Search_indexes_count_toward_the_limit_and_make_room_when_they_are_dropped()
    {
        var cluster = Limited(FeatureLevel.Current);
        cluster.Submit(0, static writer => writer.Add("FT.CREATE", "i", "SCHEMA", "t", "TEXT"));
        for (var (i, outcome) = (0, ReplyStatus.Committed); outcome == ReplyStatus.Committed; i++)
        {
            var words = string.Join(' ', Enumerable.Range(0, 100).Select(word => $"w{i}x{word}"));
            var reply = cluster.Submit(i % 3, writer => writer.Add("HSET", $"k{i}", "t", words));
            cluster.Run(2);
            outcome = reply.Outcome!.Value;
        }

        var state = cluster.Servers[1].Replica!.State;
        Assert.InRange(state.Indexes.MemoryBytes, Max / 4, Max);
        Assert.InRange(state.MemoryBytes, Max, Max * 1.02);
        cluster.Submit(0, static writer => writer.Add("FT.DROPINDEX", "i"));
        cluster.Run(10);
        Assert.Equal(ReplyStatus.Committed, Write(cluster, 1, "other", 1));
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public void Restarted_server_respects_the_limit(int level)
    {
        var cluster = Limited(level);
        Fill(cluster, ordinal: 0, valueBytes: 10_000);
        cluster.Servers[1].Kill();
        cluster.Servers[1].Start();
        cluster.Run(300);
        Assert.Equal(ReplyStatus.OutOfMemory, Write(cluster, 1, "other", 1));
    }

    private static TestCluster Limited(int level) =>
        TestCluster.Running(configure: settings => settings with { Operations = TestCluster.SoftwareAt(level), MemoryBytesMax = Max });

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
        return reply.Outcome;
    }

    private static TestReply Submit(TestCluster cluster, int ordinal, string key, int valueBytes) =>
        cluster.Submit(ordinal, writer => writer.Set(TestCluster.Bytes(key), new byte[valueBytes]));
}
