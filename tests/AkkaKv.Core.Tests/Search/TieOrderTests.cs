using System.Text.RegularExpressions;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

public sealed class TieOrderTests
{
    private const string Create = "FT.CREATE i SCHEMA n NUMERIC SORTABLE m NUMERIC t TEXT";

    [Theory]
    [InlineData("FT.SEARCH i * NOCONTENT", "d5 d9 d10 d1", "d5 d10 d9 d1")]
    [InlineData("FT.SEARCH i pear NOCONTENT", "d5 d9 d10 d1", "d5 d10 d9 d1")]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY n DESC", "d1 d10 d9 d5", "d5 d10 d9 d1")]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY m DESC LIMIT 0 1", "d1", "d5")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @__key", "d5 d9 d10 d1", "d5 d10 d9 d1")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @__key SORTBY 2 @n DESC MAX 1", "d1", "d5")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @__key SORTBY 4 @n DESC @m ASC MAX 1", "d5", "d5")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @__key SORTBY 4 @n ASC @m DESC", "d1 d10 d9 d5", "d5 d10 d9 d1")]
    public void Ties_follow_the_writes_and_the_last_direction_and_stay_as_they_were_at_level_6(string query, string current, string old)
    {
        foreach (var (level, expected) in new[] { (FeatureLevel.Current, current), (FeatureLevel.V6, old) })
        {
            var store = new SearchStore(TestLog.AtLevel(level));
            store.Do(Create);
            WriteTogether(store, ["d5"]);
            WriteTogether(store, ["d9", "d10"]);
            WriteTogether(store, ["d1"]);

            Assert.Equal(expected, KeysIn(store.Do(query)));
            Assert.Equal(current, KeysIn(store.Read(query)));
        }
    }

    [Theory]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY n DESC")]
    [InlineData("FT.AGGREGATE i * LOAD 1 @__key SORTBY 2 @n DESC")]
    public void Pages_of_several_shards_have_each_tied_document_once(string query)
    {
        using var store = new SearchDeployment();
        store.Define(Create);
        store.Split();
        var keys = Enumerable.Range(0, 30).Select(static i => $"d{i}").ToList();
        foreach (var group in keys.GroupBy(static key => HashSlot.Of(TestLog.Bytes(key)) <= 8000 ? 1 : 0))
            WriteTogether(store[group.Key], group);

        var all = KeysIn(store.Read($"{query} LIMIT 0 30"));

        Assert.Equal(keys.Order(), all.Split().Order());
        Assert.Equal(all, string.Join(' ', Enumerable.Range(0, 10).Select(page => KeysIn(store.Read($"{query} LIMIT {3 * page} 3")))));
    }

    private static void WriteTogether(SearchStore store, IEnumerable<string> keys) => store.Log.Run(writer =>
    {
        foreach (var key in keys) writer.Add("HSET", key, "n", "1", "t", "pear");
    });

    private static string KeysIn(string reply) => string.Join(' ', Regex.Matches(reply, @"\bd\d+"));
}
