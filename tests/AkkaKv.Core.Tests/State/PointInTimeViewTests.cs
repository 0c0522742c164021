using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

[Trait("Speed", "Slow")]
public sealed class PointInTimeViewTests
{
    /// <summary>
    /// Several views are open at once and are read on other threads or incrementally, while the writer modifies and flushes.
    /// </summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task View_keeps_the_state_at_its_index_during_concurrent_writes(int seed, bool onOtherThreads)
    {
        var random = new TestRandom((ulong)seed);
        var log = new TestLog();
        var open = new List<(PointInTimeView View, List<string> Items, string[] Expected)>();
        var reading = new List<Task>();
        for (var step = 0; step < 15_000; step++)
        {
            Change(log, random);
            if (step % 1_500 == 0)
            {
                var view = log.State.OpenView();
                Assert.Equal(log.State.AppliedIndex, view.Position.Index);
                var expected = All(log.State);
                Assert.Equal(expected.Length, view.Count);
                var items = new List<string>();
                open.Add((view, items, expected));
                if (onOtherThreads) reading.Add(Task.Run(() => ReadAll(view, items)));
            }

            if (onOtherThreads) continue;
            foreach (var (view, items, _) in open)
            {
                if (random.OneIn(3) && view.TryNext(out var next)) Add(items, next);
            }
        }

        await Task.WhenAll(reading);
        foreach (var (view, items, expected) in open)
        {
            ReadAll(view, items);
            Assert.Equal(expected, items.Order(StringComparer.Ordinal));
        }
    }

    /// <summary>Between the bursts the reader catches up, so the memory of the old versions is reused.</summary>
    [Fact]
    public void View_returns_the_old_versions_of_all_sizes_and_types_after_bursts_of_writes()
    {
        const int keys = 3_000;
        var log = AtLevel(FeatureLevel.Current);
        for (var i = 0; i < keys; i++)
        {
            var text = $"{i}".PadRight(i % 100 == 0 ? 7_900 + (i / 5) : i % 900, '.');
            if (i % 3 == 1) log.Do("HSET", $"k{i}", "field", text);
            else if (i % 3 == 2) log.Do("ZADD", $"k{i}", "2", "first", "1", text);
            else log.Do("SET", $"k{i}", text);
            if (i % 2 == 0) log.Do("PEXPIRE", $"k{i}", $"{1_000_000 + i}");
        }

        var expected = StateDigest.Of(log.State);
        using var view = log.State.OpenView();
        var (writer, bytes) = (new SnapshotWriter(view), new ArrayBufferWriter<byte>());
        foreach (var burst in Enumerable.Range(0, keys).Chunk(keys / 2))
        {
            log.Do(["DEL", .. burst.Select(static i => $"k{i}")]);
            Assert.InRange(view.RetainedBytes, 256 * 1024, 2 * 1024 * 1024);
            while (view.RetainedBytes > 0) Assert.True(writer.WriteNext(bytes));
        }

        while (writer.WriteNext(bytes))
        {
        }

        Assert.Null(expected.FindDifference(StateDigest.Of(TestStorage.Decode(bytes.WrittenSpan))));
    }

    [Fact]
    public void Disposed_view_returns_no_more_items()
    {
        var log = new TestLog();
        for (var i = 0; i < 100; i++) Change(log, new TestRandom((ulong)i));
        var view = log.State.OpenView();
        Assert.True(view.TryNext(out _));
        view.Dispose();
        view.Dispose();
        Assert.False(view.TryNext(out _));
        Change(log, new TestRandom(1));
    }

    private static void Change(TestLog log, TestRandom random)
    {
        var (key, value) = (Bytes($"k{random.Below(3_000)}"), Bytes($"{random.Next()}"));
        if (random.OneIn(4_000)) log.Run(writer => writer.FlushAll());
        else if (random.OneIn(3)) log.Run(writer => writer.Delete(key));
        else if (random.OneIn(3)) log.Do("SETRANGE", Text(key), $"{random.Below(1_000)}", "x");
        else if (random.OneIn(5)) log.Do("PEXPIRE", Text(key), "1000000");
        else if (random.OneIn(5)) log.Do("COPY", Text(key), $"copy{random.Below(1_000)}", "REPLACE");
        else log.Run(writer => writer.Set(key, value));
    }

    private static void ReadAll(PointInTimeView view, List<string> items)
    {
        while (view.TryNext(out var next)) Add(items, next);
    }

    private static void Add(List<string> items, ReadOnlyMemory<Item> next)
    {
        foreach (var item in next.Span) items.Add(Line(item));
    }

    private static string[] All(KeyValueState state)
    {
        var items = new List<Item>();
        Assert.Equal(0, state.Scan(0, int.MaxValue / 2, items));
        return [.. items.Select(Line).Order(StringComparer.Ordinal)];
    }

    private static string Line(Item item) => $"{Text(item.Key)}={Text(item.Value)} {item.Version}";
}
