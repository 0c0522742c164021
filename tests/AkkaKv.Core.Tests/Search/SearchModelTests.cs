using System.Globalization;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Compares random queries with a scan of the keys, on data that is large enough for every plan.</summary>
[Trait("Speed", "Slow")]
public sealed class SearchModelTests
{
    private const int Keys = 600;

    private const string Create = "FT.CREATE i PREFIX 1 k SCHEMA t TAG INDEXMISSING n NUMERIC w TEXT";

    private delegate bool Condition(Dictionary<string, string> fields);

    /// <summary>The second replica keeps reloading its snapshot, so its ids and pages differ, and it builds slowly.</summary>
    [Fact]
    public void Queries_equal_a_scan_and_cost_the_same_on_a_replica_with_another_history()
    {
        var (found, late) = (0, 0);
        for (var seed = 0; seed < LongRun.Count(2, 100); seed++)
        {
            var (random, store) = (new Random(seed), new SearchStore(Create));
            for (var i = 0; i < Keys; i++) store.Do(Write(random, $"k{i}"));
            var (other, running) = (store, new List<(Func<string> Finish, string Expected)>());
            for (var step = 0; step < 150; step++)
            {
                if (step % 20 == 0) other = new SearchStore(store.Log.Copy());
                other.Log.State.Indexes.Pace = new IndexPace(EntryWork: 300, StepWork: 5_000, InlineTableBytes: 0);
                other.Log.State.Indexes.Step(mayBuild: true);
                for (var changes = random.Next(8); changes > 0; changes--) Change(random, store, other);

                var (request, expected) = Query(random, store);
                running.Add((store.Begin(request), expected));
                Assert.Equal(expected, store.Begin(request)());
                Assert.Contains(other.Begin(request)(), new[] { expected, SearchStore.Behind });
                if (step % 4 == 3) AssertSameInLog(request, store, other);
                if (step % 4 == 1) AssertSameInLog([.. request, "WITHSCORES", "SCORER", "BM25STD", "HIGHLIGHT"], store, other);
                found += expected.Length > "[0]".Length ? 1 : 0;
                if (random.Next(6) > 0) continue;
                Assert.All(running, static query => Assert.Equal(query.Expected, query.Finish()));
                late += running.Count - 1;
                running.Clear();
            }

            other.Settle();
            Assert.Equal(store.Log.State.MemoryBytes, other.Log.State.MemoryBytes);
        }

        Assert.True(found > 150 && late > 150, $"Too little coverage: {found} results, {late} queries that outlasted writes");
    }

    /// <summary>The results of these steps depend on the order of the documents, whose ids differ between the replicas.</summary>
    [Fact]
    public void Aggregations_reply_and_cost_the_same_on_a_replica_with_another_history()
    {
        string[] pipelines =
        [
            "LOAD 2 @n @t APPLY split(@t) AS t APPLY log(@n+1) AS x GROUPBY 1 @t REDUCE STDDEV 1 @x REDUCE TOLIST 1 @w",
            "LOAD * FILTER @n%3 SORTBY 2 @t DESC MAX 4",
            "LOAD 1 @__key LIMIT 2 5 GROUPBY 0 REDUCE FIRST_VALUE 1 @w REDUCE COLLECT 2 FIELDS *",
        ];
        var (random, store) = (new Random(1), new SearchStore(Create));
        foreach (var batch in Enumerable.Range(0, Keys).Chunk(10))
            store.Log.Run(writer => Array.ForEach(batch, i => writer.Add(SearchStore.Split(Write(random, $"k{i}")))));
        var other = new SearchStore(store.Log.Copy());
        for (var step = 0; step < 15; step++)
        {
            for (var changes = 0; changes < 8; changes++) Change(random, store, other);
            var request = SearchStore.Split($"FT.AGGREGATE i * {pipelines[step % pipelines.Length]}");
            Assert.Contains("extra_attributes", store.Begin(request, isResp3: true)(), StringComparison.Ordinal);
            AssertSameInLog(request, store, other);
        }
    }

    private static void AssertSameInLog(string[] request, SearchStore store, SearchStore other)
    {
        // Outside the log, scores count expired documents until they are purged. The other replica leaves that to its query.
        while (store.Log.State.Indexes.Catalog.All.Any(static listed => listed.Index.HasHidden))
            store.Log.State.Indexes.Step(mayBuild: false);
        var outside = store.Begin(request, isResp3: true)();
        var results = new[] { store, other }.Select(one => (Before: one.Log.State.WorkDone, Reply: one.Do(request), one.Log.State.WorkDone))
            .Select(static run => (run.Reply, Work: run.WorkDone - run.Before)).ToList();
        Assert.Equal(results[0], results[1]);
        Assert.Equal(outside, results[0].Reply);
    }

    private static string Skewed(Random random, string prefix) => $"{prefix}{(int)Math.Pow(40, random.NextDouble())}";

    /// <summary>Returns a word whose stem ends with its last digit and "aim".</summary>
    private static string Word(Random random) => $"{Skewed(random, "w")}aim{random.Pick(["", "s", "ed"])}";

    private static string[] WordsOf(Dictionary<string, string> fields) => fields.GetValueOrDefault("w", "").ToLowerInvariant().Split(' ');

    private static string Write(Random random, string key) =>
        $"HSET {key} n {(random.Next(40) == 0 ? "invalid" : random.Next(200))} w `{Word(random)} {Word(random).ToUpperInvariant()}`"
        + (random.Next(5) == 0 ? "" : $" t {Skewed(random, "t")},{Skewed(random, "t")}")
        + (random.Next(30) == 0 ? $" long {new string('x', 5000)}" : "");

    private static void Change(Random random, params SearchStore[] stores)
    {
        // A few keys are busy, and among them are some that running queries return.
        string Key() => $"k{random.Next(random.Pick([10, Keys]))}";
        var (kind, elapsed, field) = (random.Next(14), random.Next(5), random.Pick(["t", "n", "w"]));
        var line = kind switch
        {
            0 => $"DEL {Key()} {Key()}",
            1 => $"RENAME {Key()} {random.Pick([Key(), "other"])}",
            2 => $"COPY other {Key()} REPLACE",
            3 => $"SET {Key()} string",
            4 or 5 => $"PEXPIRE {Key()} {random.Next(1, 60)}",
            6 or 7 => $"HPEXPIRE {Key()} {random.Next(1, 60)} FIELDS 1 {field}",
            8 => $"HDEL {Key()} {field}",
            9 => $"HINCRBY {Key()} n 1",
            _ => Write(random, Key()),
        };
        var undone = random.Pick([Write(random, Key()), $"DEL {Key()}", "FLUSHALL", "FT.DROPINDEX i DD", "FT.ALTER i SCHEMA ADD x TAG"]);
        foreach (var log in stores.Select(static store => store.Log))
        {
            log.Timestamp += elapsed;
            log.Do(SearchStore.Split(line));
            if (kind == 12) RollBack(log, undone);
            if (kind != 13) continue;
            var due = new List<Item>();
            log.State.CollectExpired(log.Timestamp, int.MaxValue, due);
            foreach (var item in due.OrderBy(static item => TestLog.Text(item.Key), StringComparer.Ordinal))
                log.RunInternal(writer => RemovalIfUnchanged.Write<ExpireIfUnchanged>(writer, item, 0));
        }
    }

    private static void RollBack(TestLog log, string line)
    {
        const string Script = "redis.pcall(unpack(ARGV)) redis.pcall('FT.SEARCH', 'i', '*') "
            + "redis.call('BF.RESERVE', 'huge', 0.01, 1e9) return redis.call('DUMP', 'huge')";
        Assert.Equal(TestLog.TooLarge, log.Do(["EVAL", Script, "0", .. SearchStore.Split(line)]));
    }

    /// <summary>Returns a request, and the reply that follows from the keys.</summary>
    private static (string[] Request, string Expected) Query(Random random, SearchStore store)
    {
        var (text, holds) = Clause(random, depth: 3);
        var (isSorted, offset, items) = (random.Next(2) == 0, random.Pick([0, 0, 3]), new List<Item>());
        store.Log.State.Scan(0, int.MaxValue, items);
        var matches = (
            from item in items
            where item.Type == ItemType.Hash && item.Key[0] == 'k'
            let fields = FieldsOf((CollectionItem)item, store.Log.State.ExpiryTime)
            where fields.GetValueOrDefault("n") != "invalid" && holds(fields)
            select (Key: TestLog.Text(item.Key), item.Version, Fields: fields)).ToList();
        var ascending = matches.OrderBy(match => isSorted ? NumberOf(match.Fields) ?? -1 : 0).ThenBy(static match => match.Version.Value)
            .ThenBy(static match => match.Key.Length).ThenBy(static match => match.Key, StringComparer.Ordinal);
        var page = (isSorted ? ascending.Reverse() : ascending).Skip(offset).Take(15)
            .Select(match => (match.Key, Fields: match.Fields.OrderByDescending(field => isSorted && field.Key == "n")))
            .Select(static match => $", {match.Key}, [{string.Join(", ", match.Fields.Select(static f => $"{f.Key}, {f.Value}"))}]");
        return (
            SearchStore.Split($"FT.SEARCH i `{text}` LIMIT {offset} 15 DIALECT 2 {(isSorted ? "SORTBY n DESC" : "SCORER DOCSCORE")}"),
            $"[{matches.Count}{string.Concat(page)}]");
    }

    private static Dictionary<string, string> FieldsOf(CollectionItem item, long time)
    {
        var fields = new Dictionary<string, string>();
        for (var cursor = item.ValueAt<HashValue>(time).EnumerateFields(); cursor.IsFound; cursor.MoveNext())
            fields.Add(TestLog.Text(NameTree.At(cursor.Field)), TestLog.Text(cursor.Field.Value));
        return fields;
    }

    private static int? NumberOf(Dictionary<string, string> fields) =>
        fields.TryGetValue("n", out var text) ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static (string Text, Condition Holds) Clause(Random random, int depth)
    {
        var (tag, word, low, width) = (Skewed(random, "t"), Word(random), random.Next(200), random.Pick([0, 5, 150]));
        var parts = Enumerable.Range(0, depth == 0 ? 0 : random.Next(2, 4)).Select(_ => Clause(random, depth - 1)).ToList();
        return random.Next(depth == 0 ? 6 : 13) switch
        {
            0 => ($"@t:{{{tag}}}", fields => fields.GetValueOrDefault("t", "").Split(',').Contains(tag)),
            1 => ($"@t:{{{tag}*}}", fields => $",{fields.GetValueOrDefault("t")}".Contains("," + tag, StringComparison.Ordinal)),
            2 => (word, fields => WordsOf(fields).Any(one => one.Split('m')[0] == word.Split('m')[0])),
            3 => ($"@n:[{low} {low + width}]", fields => NumberOf(fields) >= low && NumberOf(fields) <= low + width),
            4 => ("ismissing(@t)", static fields => !fields.ContainsKey("t")),
            5 => ($"\"{word} w1a\"*", fields => WordsOf(fields) is [var first, ['w', '1', 'a', ..]] && first == word),
            6 or 7 => ($"-({parts[0].Text})", fields => !parts[0].Holds(fields)),
            8 or 9 => ($"({string.Join(' ', parts.Select(static part => part.Text))})", fields => parts.All(part => part.Holds(fields))),
            _ => ($"({string.Join('|', parts.Select(static part => part.Text))})", fields => parts.Any(part => part.Holds(fields))),
        };
    }
}
