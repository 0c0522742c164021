using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests how the memory of indexes is estimated and limited (rule R34).</summary>
public sealed class IndexMemoryTests
{
    [Theory]
    [InlineData(10)]
    [InlineData(2_000)]
    public void Index_memory_of_removed_documents_is_expected_to_be_free_at_once(int words)
    {
        var store = new SearchStore("FT.CREATE i PREFIX 1 k SCHEMA w TEXT", "FT.CREATE j PREFIX 1 k SCHEMA w TAG SEPARATOR ` `");
        for (var key = 0; key < 40; key++) store.Do(["HSET", $"k{key}", "w", Words(key * words, words)]);
        store.Do("HSET other w word");
        store.Settle();
        var (indexes, keys) = (store.Log.State.Indexes, Enumerable.Range(0, 20).Select(static key => $"k{2 * key}").ToList());
        var (before, estimate) = (indexes.MemoryBytes, keys.Sum(BytesOf));
        Assert.Equal((before, 0), (indexes.ExpectedBytes, BytesOf("other")));

        indexes.Pace = IndexPace.Default with { EntryWork = 0 };
        store.Do(["DEL", .. keys]);
        var expected = indexes.ExpectedBytes;
        Assert.Equal(before, indexes.MemoryBytes);
        Assert.InRange(before - expected, estimate - 100, estimate + 100);

        indexes.Pace = IndexPace.Default;
        store.Settle();
        Assert.Equal(indexes.MemoryBytes, indexes.ExpectedBytes);
        Assert.InRange(expected, indexes.MemoryBytes * 0.9, indexes.MemoryBytes * 1.1);

        long BytesOf(string key) => indexes.BytesOf(store.Log.State.Find(TestLog.Bytes(key))!);
    }

    private static string Words(int first, int count) => string.Join(' ', Enumerable.Range(first, count).Select(static word => $"w{word}"));
}
