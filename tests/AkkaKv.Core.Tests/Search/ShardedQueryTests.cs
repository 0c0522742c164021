using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Queries over all shards equal those of one store (rule S8).</summary>
[Trait("Speed", "Slow")]
public sealed partial class ShardedQueryTests : IDisposable
{
    private const string Vector = "PARAMS 2 q floats:3,4 DIALECT 2";
    private const string All = "FT.SEARCH h * SORTBY n LIMIT 0 100";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly string[] Words = ["red", "green", "blue", "lamp", "desk"];

    /// <summary>Each runs on hashes and on JSON. Only DISMAX and DOCSCORE ignore the statistics of a shard.</summary>
    private static readonly string[] Queries =
    [
        "SEARCH *", "SEARCH * LIMIT 0 0", "SEARCH * LIMIT 7 5 NOCONTENT", "SEARCH * LIMIT 500 9223372036854775807", "SEARCH @c:{no}",
        "SEARCH * SORTBY n DESC LIMIT 3 40 WITHSORTKEYS", "SEARCH * SORTBY c WITHSORTKEYS RETURN 4 c n AS number LIMIT 0 60",
        "SEARCH -@c:{red} SORTBY t DESC RETURN 1 t", "SEARCH lamp|desk SCORER DISMAX WITHSCORES HIGHLIGHT RETURN 1 t LIMIT 2 30",
        "SEARCH lamp SORTBY n SCORER DOCSCORE WITHSCORES WITHPAYLOADS FILTER n 2 7 DIALECT 3", "SEARCH * INKEYS 4 h:1 h:2 j:1 j:2",
        $"SEARCH `*=>[KNN 12 @v $q]` RETURN 1 __v_score LIMIT 4 20 {Vector}", $"SEARCH `*=>[KNN 500 @v $q]` LIMIT 0 0 {Vector}",
        $"SEARCH `@c:{{red|blue}}=>[KNN 9 @v $q AS d]` SORTBY n LIMIT 1 3 RETURN 2 n d {Vector}",
        $"SEARCH `*=>[KNN 9 @v $q AS d]` SORTBY d DESC LIMIT 0 2 NOCONTENT {Vector}", $"SEARCH `*=>[KNN 0 @v $q]` {Vector}",
        $"SEARCH `@v:[VECTOR_RANGE 9 $q]=>{{$YIELD_DISTANCE_AS: d}}` SORTBY d RETURN 1 d {Vector}",
        "AGGREGATE *", "AGGREGATE * LOAD * LIMIT 5 9", "AGGREGATE * LOAD 3 @__key @n @t DIALECT 3", "AGGREGATE * SORTBY 2 @n DESC",
        "AGGREGATE * LOAD 1 @__key FILTER @n>2 APPLY @n%3 AS m SORTBY 1 @m LIMIT 2 20 FILTER @n<8",
        "AGGREGATE * LOAD 1 @__key FILTER @n>4 LIMIT 1 2", "AGGREGATE * LIMIT 0 7 SORTBY 1 @n", "AGGREGATE * FILTER @n>4 LIMIT 0 0",
        "AGGREGATE * LOAD 1 @__key SORTBY 1 @n WITHCURSOR", "AGGREGATE * LIMIT 0 20 GROUPBY 1 @c REDUCE TOLIST 1 @__key",
        "AGGREGATE * GROUPBY 1 @c REDUCE COUNT 0 REDUCE AVG 1 @n REDUCE QUANTILE 2 @n 0.5 REDUCE FIRST_VALUE 1 @t SORTBY 1 @c",
        "AGGREGATE * LOAD 1 @t APPLY `split(@t, ' ')` AS w GROUPBY 1 @w REDUCE COUNT_DISTINCT 1 @n",
        "AGGREGATE lamp ADDSCORES SCORER DISMAX LOAD 1 @__key SORTBY 2 @__score DESC MAX 5",
        $"AGGREGATE `*=>[KNN 15 @v $q AS d]` LOAD 1 @__key FILTER @n>3 LIMIT 0 4 {Vector}",
        "TAGVALS c",
    ];

    private static readonly string[] Mistakes =
        ["SEARCH @n:[1", "SEARCH * SORTBY x", "AGGREGATE * SORTBY 1 @x", "AGGREGATE * GROUPBY 1 @t APPLY @t+1 AS x", "TAGVALS n"];

    private readonly SearchDeployment _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Merged_replies_equal_those_of_one_store(int seed)
    {
        var random = new Random(seed);
        for (var moves = 0; moves < 4; moves++)
        {
            var first = random.Next(HashSlot.Count);
            _store.Move($"{first}-{random.Next(first, HashSlot.Count)}", 1 + (moves % 2));
        }

        Fill(random);

        foreach (var (query, index, isResp3) in from q in Queries.Concat(Mistakes) from i in "hj" from p in "23" select (q, i, p == '3'))
        {
            var line = "FT." + query.Insert(query.IndexOf(' '), $" {index}");
            var expected = _store.ReadSingle(line, isResp3);
            Assert.True(expected.StartsWith('-') == Mistakes.Contains(query), $"{line}: {expected}");
            Assert.Equal($"{line}: {expected}", $"{line}: {_store.Read(line, isResp3)}");
        }

        Assert.Equal(Figures(_store.ReadSingle("FT.INFO h")), Figures(_store.Read("FT.INFO h")));
    }

    /// <summary>At every step of the moves, queries begin whose parts are read at that step, or a few steps apart.</summary>
    [Fact]
    public void Every_document_is_found_once_in_every_phase_of_moves()
    {
        string[] lines =
        [
            "FT.AGGREGATE h * LOAD 1 @__key SORTBY 1 @__key MAX 99", "FT.TAGVALS h c", "FT.INFO h",
            $"FT.SEARCH h `*=>[KNN 99 @v $q]` LIMIT 0 0 {Vector}",
        ];
        Fill(new Random(1));
        var expected = Array.ConvertAll(lines, line => Figures(_store.ReadSingle(line)));
        var (running, phases, repeated) = (new List<SlowQuery>(), new SortedSet<string>(), 0);
        _store.Shards.Delivers = _ =>
        {
            phases.UnionWith(Enumerable.Range(0, 3).Select(_store.Shards.Shard).SelectMany(PhasesOf));
            running.AddRange(Enumerable.Range(0, lines.Length).Select(number => new SlowQuery(number, pace: 1 + (running.Count % 5))));
            running.RemoveAll(Advance);
            return true;
        };

        Assert.Equal("OK", _store.Shards.Do<ShardRebalance>(0));
        _store.Shards.Settle();
        _store.Move("0-16383", 2);
        _store.Shards.Settle();

        for (var step = 0; step < 50; step++) running.RemoveAll(Advance);
        Assert.Empty(running);
        Assert.Equal("Aborted Arriving Copying Frozen Leftover Released Sealed", string.Join(' ', phases));
        Assert.InRange(repeated, 10, int.MaxValue);

        bool Advance(SlowQuery query)
        {
            if (query.Shards.Count == 0)
            {
                repeated += query.Request is null ? 0 : 1;
                (query.Request, query.Shards) = _store.BeginRound(query.Parts, lines[query.Number]);
            }

            for (; query.Shards is [var shard, ..] && query.IsDue(); query.Shards.RemoveAt(0))
                query.Parts.Add(shard, _store.Ask(shard, query.Request!));
            if (!query.Parts.IsComplete) return false;
            Assert.Equal(expected[query.Number], Figures(SearchDeployment.Merge(query.Parts, lines[query.Number])));
            return true;
        }
    }

    [Fact]
    public void Slot_that_moves_between_the_reads_of_two_shards_counts_once()
    {
        _store.Move("0-99", 1);
        Fill(new Random(1));
        var parts = new PartCollector();
        var (request, _) = _store.BeginRound(parts, All);
        parts.Add(0, _store.Ask(0, request));
        _store.Move("100-9000", 1);
        _store.Shards.Settle();

        parts.Add(1, _store.Ask(1, request));
        Assert.False(parts.IsComplete);
        (request, var shards) = _store.BeginRound(parts, All);
        parts.Add(Assert.Single(shards), _store.Ask(1, request));

        Assert.Equal(_store.ReadSingle(All), SearchDeployment.Merge(parts, All));
    }

    [Theory]
    [InlineData(null, "TRYAGAIN shard 2 cannot be reached", 1000)]
    [InlineData(FtPart.Differs, "TRYAGAIN shard 2 has another definition of the index 'h'", 1000)]
    [InlineData(FtPart.Behind, "LOADING the index 'h' is being built in shard 2", 30_000)]
    [InlineData("OOM no room", "OOM no room (in shard 2)", 1000)]
    [InlineData("Syntax error", "Syntax error", 0)]
    public void Query_fails_in_time_and_names_the_shard(string? reply, string error, int milliseconds)
    {
        _store.Move("0-99", 2);
        Fill(new Random(1));
        var (parts, now, asked) = (new PartCollector(), 0L, new List<int>());

        for (long? next = 0; next is not null; next = parts.NextRound(now, Timeout))
        {
            (now, var (request, shards)) = (next.Value, _store.BeginRound(parts, All));
            var failure = reply is null ? null : new RespValue(RespKind.Error, State.TestLog.Bytes(reply), 0, []);
            shards.ForEach(shard => parts.Add(shard, shard == 2 ? failure : _store.Ask(shard, request)));
            asked.AddRange(shards);
        }

        Assert.StartsWith(error, parts.Error, StringComparison.Ordinal);
        Assert.InRange(now, milliseconds, milliseconds + 50);
        Assert.Equal([0], asked.Where(static shard => shard != 2));
    }

    [Fact]
    public void Parts_of_different_definitions_are_not_merged()
    {
        _store.Move("0-9000", 1);
        Fill(new Random(1));
        _store.Define("FT.ALIASADD a h");
        var parts = new PartCollector();
        parts.Add(1, _store.Ask(1, _store.BeginRound(parts, "FT.SEARCH a *").Request));

        Assert.Equal("OK", _store[0].Do("FT.ALIASUPDATE a j"));
        var request = _store.BeginRound(parts, "FT.SEARCH a *").Request;
        parts.Add(0, _store.Ask(0, request));
        Assert.Equal(FtPart.Differs, _store.Ask(1, request).Text);
        _store.Converge();
        parts.Add(1, _store.Ask(1, request));

        Assert.Equal(_store.ReadSingle("FT.SEARCH j *"), SearchDeployment.Merge(parts, "FT.SEARCH a *"));
    }

    [Fact]
    public void Quick_part_is_the_full_one_or_says_that_it_is_slow()
    {
        Fill(new Random(1));
        var request = _store.BeginRound(new PartCollector(), All).Request;
        Assert.Equal(_store.Ask(0, request).Bytes.ToArray(), _store.Ask(0, FtPart.AsQuick(request)).Bytes.ToArray());

        _store[0].Do(["HSET", "h:large", "n", "1", "blob", new string('x', 2_000_000)]);

        Assert.Equal(FtPart.Slow, _store.Ask(0, FtPart.AsQuick(request)).Text);
        Assert.InRange(_store.Ask(0, request).Bytes.Length, 2_000_000, 2_100_000);
    }

    [Theory]
    [InlineData("FT.SEARCH h * SORTBY c WITHSORTKEYS LIMIT 0 1")]
    [InlineData("FT.AGGREGATE h * LOAD * APPLY split(@c) AS w LIMIT 0 1")]
    [InlineData("FT.TAGVALS h c")]
    [InlineData("FT.INFO h")]
    public void Damaged_part_causes_no_exception(string line)
    {
        Fill(new Random(1));
        var reply = _store.Ask(0, _store.BeginRound(new PartCollector(), line).Request);

        for (var length = 0; length < reply.Bytes.Length; length++)
        {
            Assert.Equal("-" + PartReader.MalformedError(0), Merge(reply.Bytes[..length]));
            foreach (var damage in new byte[] { 0, 1, 9, 0x7F, 0xFF })
                Assert.NotEmpty(Merge((byte[])[.. reply.Bytes.Span[..length], damage, .. reply.Bytes.Span[(length + 1)..]]));
        }

        string Merge(ReadOnlyMemory<byte> bytes)
        {
            var parts = new PartCollector();
            _store.BeginRound(parts, line);
            parts.Add(0, reply with { Bytes = bytes });
            return parts.IsComplete ? SearchDeployment.Merge(parts, line) : "-" + parts.Error;
        }
    }

    [Fact]
    public void Part_ends_before_it_exceeds_a_frame()
    {
        var part = new PartWriter(WorkBudget.Unlimited());

        part.Add(new byte[PartWriter.BytesMax]);

        Assert.Equal((true, 0), (part.IsTooLong, part.Written.Length));
    }

    [Fact]
    public void Script_or_transaction_can_query_only_a_shard_with_all_slots()
    {
        const string Script = "EVAL `return redis.call('FT.SEARCH', 'h', '*', 'LIMIT', 0, 0)` 0";
        Fill(new Random(1));
        Assert.Equal((_store.Single.Do(All), _store.Single.Do(Script)), (_store[0].Do(All), _store[0].Do(Script)));

        _store.Move("5", 1);
        _store.Shards.Settle();

        foreach (var line in new[] { All, Script, "FT.INFO h" })
            Assert.StartsWith("-ERR a script or transaction cannot read an index", _store[0].Do(line), StringComparison.Ordinal);
    }

    private static IEnumerable<string> PhasesOf(ShardState shard) => new[]
    {
        shard.Outgoing?.Phase.ToString(), shard.Incoming is null ? null : shard.Incoming.IsSealed ? "Sealed" : "Arriving",
        shard.Leftover.IsEmpty ? null : "Leftover",
    }.OfType<string>();

    /// <summary>Removes the members of FT.INFO that are sums over separate indexes.</summary>
    private static string Figures(string reply) => Sizes().Replace(reply, "");

    [GeneratedRegex(@"(num_terms|num_records|\w+_mb|\w+_avg), [^,]+")]
    private static partial Regex Sizes();

    /// <summary>Few values occur, so that many documents are equal. Some lack a field, and one is invalid.</summary>
    private void Fill(Random random)
    {
        const string Flat = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
        _store.Shards.Settle();
        _store.Define($"FT.CREATE h PREFIX 1 h: PAYLOAD_FIELD p SCHEMA n NUMERIC SORTABLE c TAG SORTABLE t TEXT v {Flat}");
        _store.Define($"FT.CREATE j ON JSON PREFIX 1 j: SCHEMA $.n AS n NUMERIC SORTABLE $.c[*] AS c TAG $.t AS t TEXT $.v AS v {Flat}");
        _store.Write("HSET h:invalid n many");
        for (var i = 0; i < 60; i++)
        {
            var (key, name, number) = (random.Next(45), random.Next(8) == 0 ? "other" : "n", random.Next(10));
            var (tag, text, vector) = (Word(), $"{Word()} {Word()} {Word()}", $"{random.Next(6)},{random.Next(6)}");
            _store.Write($"HSET h:{key} {name} {number} c {tag} t `{text}` v floats:{vector} p {i}");
            var json = $$"""{"{{name}}":{{number}},"c":["{{tag}}","{{Word()}}"],"t":"{{text}}","v":[{{vector}}]}""";
            _store.Write($"JSON.SET j:{key} $ `{json}`");
        }

        string Word() => Words[random.Next(Words.Length)];
    }

    /// <summary>A query that gets a part at every few attempts.</summary>
    private sealed class SlowQuery(int number, int pace)
    {
        private int _attempts;

        public int Number => number;

        public PartCollector Parts { get; } = new();

        public OwnedRequest? Request { get; set; }

        /// <summary>The shards that have yet to answer in the current round.</summary>
        public List<int> Shards { get; set; } = [];

        public bool IsDue() => ++_attempts % pace == 0;
    }
}
