using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests that an index which starts from a file equals a built one, whatever has happened to the keys (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class LoadedIndexTests
{
    private const int Keys = 500;

    private static readonly string[] Queries =
    [
        "FT.SEARCH i `walk|kind` WITHSCORES LIMIT 0 50",
        "FT.SEARCH i `ismissing(@t)` SORTBY n DESC DIALECT 2",
        "FT.SEARCH i `@g:[3 3 400 km]=>[KNN 5 @v $q]` PARAMS 2 q floats:3,3 DIALECT 2",
        "FT.AGGREGATE i * GROUPBY 1 @t REDUCE TOLIST 1 @n",
        "FT.INFO i",
    ];

    /// <summary>Each round saves what the previous one has loaded. Writes arrive during the save, the scan and the sweep.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Loaded_index_has_the_entries_replies_and_charges_of_a_built_one(bool isJson)
    {
        var (random, server) = (new Random(1), new SavingServer(new SearchStore(Create(isJson))));
        var (sweepSteps, hiding) = (0, 0);
        for (var key = 0; key < Keys; key++) server.Store.Do(Write(random, $"k{key}", isJson));
        for (var round = 0; round < LongRun.Count(6, 100); round++)
        {
            for (var i = 0; i < Keys / 2; i++) Change(random, server.Store, isJson);
            server.Store.Settle();
            server.Store.Evict(Enumerable.Range(0, 20).Select(static key => $"k{key}").Where(key => server.Store.Find(key) is not null));
            hiding += server.Index.HasHidden ? 1 : 0;
            server.Files.OnWriting = () => Change(random, server.Store, isJson);
            Assert.True(server.Saves());

            server = server.Restarted();
            Assert.True(server.Load());
            server.Indexes.Pace = new IndexPace(EntryWork: 300, StepWork: 1_000, InlineTableBytes: 0);
            while (server.Indexes.Step(mayBuild: true, isOffThread: true) && server.Index.Building is { } build)
            {
                sweepSteps += build.IsDone ? 1 : 0;
                if (round % 3 == 2 && build.IsDone) break;
                if (random.Next(5) == 0) Change(random, server.Store, isJson);
            }

            server.Indexes.Pace = IndexPace.Default;
            var built = new SearchStore(server.Store.Log.Copy());
            Assert.All(Queries, query => Assert.Equal(InLog(built, query), InLog(server.Store, query)));
            server.AssertEqualsBuilt();
        }

        Assert.True(sweepSteps > 100 && hiding > 2, $"Too little coverage: {sweepSteps} steps of sweeps, {hiding} saves with hidden ones");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_changed_documents_are_indexed_again(bool isJson)
    {
        var (random, server) = (new Random(1), new SavingServer(new SearchStore(Create(isJson))));
        for (var key = 0; key < Keys; key++) server.Store.Do(Write(random, $"k{key}", isJson));
        for (var i = 0; i < Keys; i++) Change(random, server.Store, isJson);
        server.Store.Settle();
        Assert.True(server.Saves());
        var lastId = server.Index.Content.LastId;
        server.Store.Do(isJson ? """JSON.SET known $ {"n":1}""" : "HSET known n 1");

        var restarted = server.Restarted();
        Assert.True(restarted.Load());
        restarted.AssertEqualsBuilt();

        Assert.Equal(lastId + 1, restarted.Index.Content.LastId);
    }

    [Fact]
    public void Field_that_has_expired_is_noticed_although_the_version_stays()
    {
        var server = new SavingServer(new SearchStore(Create(isJson: false), $"HSET k n 1 w `{SearchStore.Words(0, 200)}`"));
        server.Store.Do("HPEXPIRE k 10 FIELDS 1 w");
        var version = server.Store.Find("k").Version;
        Assert.True(server.Saves());
        server.Store.Log.Timestamp += 20;
        RemoveExpired(server.Store.Log);
        Assert.Equal(version, server.Store.Find("k").Version);

        var restarted = server.Restarted();

        Assert.True(restarted.Load());
        restarted.AssertEqualsBuilt();
    }

    /// <summary>The longer document has no fingerprint.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(DocumentValues.BytesMax)]
    public void File_outlives_a_swap_with_other_values_of_the_same_version_and_length(int padding)
    {
        const string Script = "for i = 0, 1 do redis.call('SELECT', i) redis.call('HSET', 'k', 'n', i, 'w', ARGV[1], 'x', ARGV[2]) end";
        var server = new SavingServer(new SearchStore(Create(isJson: false)));
        server.Store.Do(["EVAL", Script, "0", SearchStore.Words(0, 200), new string('x', padding)]);
        server.Store.Settle();
        Assert.True(server.Saves());
        server.Indexes.Pace = IndexPace.Default with { InlineTableBytes = 0 };

        server.Store.Do("SWAPDB 0 1");

        Assert.True(server.Load());
        server.AssertEqualsBuilt();
        Assert.Equal("k", server.Store.Keys("@n:[1]"));
    }

    private static (string Reply, long Work) InLog(SearchStore store, string query)
    {
        var (before, reply) = (store.Log.State.WorkDone, store.Do(query));
        Assert.DoesNotMatch("^-", reply);
        return (reply, store.Log.State.WorkDone - before);
    }

    private static string Create(bool isJson)
    {
        const string Vector = "6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
        var (type, root) = isJson ? ("JSON", "$.") : ("HASH", "");
        return $"FT.CREATE i ON {type} PREFIX 1 k FILTER @n!=7 LANGUAGE_FIELD {root}l SCORE_FIELD {root}n SCHEMA {root}w AS w TEXT "
            + $"{root}t AS t TAG INDEXMISSING SORTABLE {root}n AS n NUMERIC SORTABLE {root}g AS g GEO "
            + $"{root}v AS v VECTOR HNSW {Vector} {root}v AS f VECTOR FLAT {Vector}";
    }

    private static string Write(Random random, string key, bool isJson)
    {
        var text = $"{random.Pick(["walking", "walks walks", "Kindern"])} w{random.Next(300)}aims w{random.Next(5)}";
        var (number, pair, language) = (random.Next(30), $"{random.Next(8)},{random.Next(8)}", random.Pick(["german", "english"]));
        var (point, tag) = (random.Next(30) == 0 ? "invalid" : pair, $"{new string('t', 20)}{random.Next(9)}");
        var padding = new string('x', random.Next(30) == 0 ? 5_000 : 1);
        return isJson
            ? $$"""JSON.SET {{key}} $ `{"w":"{{text}}","t":["{{tag}}"],"n":{{number}},"g":"{{point}}","v":[{{pair}}],"""
                + $$""" "l":"{{language}}","x":"{{padding}}"}`"""
            : $"HSET {key} w `{text}` t {tag} n {number} g {point} v floats:{pair} l {language} x {padding}";
    }

    private static void Change(Random random, SearchStore store, bool isJson)
    {
        var (key, field, lifetime) = ($"k{random.Next(Keys)}", random.Pick(["t", "w", "g", "v", "l"]), random.Next(1, 600));
        store.Log.Timestamp++;
        if (random.Next(20) == 0) RemoveExpired(store.Log);
        store.Do(random.Next(10) switch
        {
            0 => $"DEL {key}",
            1 => $"RENAME {key} k{random.Next(Keys)}",
            2 => $"PEXPIRE {key} {lifetime}",
            3 => isJson ? $"JSON.DEL {key} $.{field}" : $"HDEL {key} {field}",
            4 => isJson ? $"JSON.NUMINCRBY {key} $.n 1" : $"HINCRBY {key} n 1",
            5 when !isJson => $"HPEXPIRE {key} {lifetime} FIELDS 1 {field}",
            _ => Write(random, key, isJson),
        });
    }

    private static void RemoveExpired(TestLog log)
    {
        var due = new List<Item>();
        log.State.CollectExpired(log.Timestamp, int.MaxValue, due);
        foreach (var item in due) log.RunInternal(writer => RemovalIfUnchanged.Write<ExpireIfUnchanged>(writer, item, 0));
    }
}
