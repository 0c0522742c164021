using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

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
