using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests that queries are charged for what unusual documents make them do.</summary>
public sealed class QueryCostTests
{
    [Theory]
    [InlineData("FT.SEARCH i * NOCONTENT LIMIT 0 1")]
    [InlineData("FT.AGGREGATE i * LIMIT 0 1")]
    public void Ordering_long_keys_is_charged_by_their_length(string query)
    {
        var store = new SearchStore(
            ["FT.CREATE i SCHEMA n NUMERIC", .. Enumerable.Range(0, 20).Select(static i => $"HSET {new string('k', 30_000)}{i} n 1")]);
        var before = store.Log.State.WorkDone;
        store.Do(query);

        Assert.InRange(store.Log.State.WorkDone - before, 20 * 30_000 / 2, 20 * 30_000 * 4);
    }

    [Fact]
    public void Fields_of_a_wide_hash_are_charged_before_they_are_listed()
    {
        var store = new SearchStore($"HSET k {string.Join(' ', Enumerable.Range(0, 2_000).Select(static i => $"{i} 1"))}");
        var (table, fields) = (store.Log.State.TableOf(0)!, new List<NamedValue>());
        var hash = (CollectionItem)table.Find("k"u8, table.Hash("k"u8), ItemAccess.Copy)!;

        DocumentParts.AddAll(hash, listsMatches: false, new WorkBudget(long.MaxValue, 3 * hash.Elements.Bytes), fields);

        Assert.Equal(0, fields.Capacity);
    }
}
