using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

[Trait("Speed", "Slow")]
public sealed class ScoreSorterTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1_000, 10)]
    [InlineData(70_000, 1)]
    [InlineData(100_000, 100_000)]
    [InlineData(270_000, 5)]
    public void Sorting_in_ranges_gives_the_order_of_single_insertions(int members, int scores)
    {
        using var edit = new ScoreIndexEdit(default, members);
        for (var i = 0; i < members; i++) edit.Put(TestLog.Bytes($"m{i}"), (ulong)(i * 7919L % scores));
        var index = edit.Complete();

        var order = ScoreSorter.OrderOf(index.Members);

        Assert.Equal(members, order.Count);
        for (var (expected, actual) = (index.Order.First, order.First); expected.IsFound; expected.MoveNext(), actual.MoveNext())
            Assert.True(expected.Key.SequenceEqual(actual.Key));
    }
}
