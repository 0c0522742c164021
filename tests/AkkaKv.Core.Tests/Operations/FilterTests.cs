using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the commands of Bloom and cuckoo filters, and their error rates. Hashing has no seed, so the rates are fixed.</summary>
[Trait("Speed", "Slow")]
public sealed class FilterTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    [Theory]
    [InlineData("""
        BF.INSERT b NOCREATE ITEMS a = -ERR not found
        BF.INFO b = -ERR not found
        BF.CARD b = 0
        BF.MEXISTS b a b = [f, f]
        BF.INSERT b CAPACITY 2 NONSCALING ITEMS a b a c b = [t, t, f, -ERR non scaling filter is full]
        BF.ADD b c = -ERR non scaling filter is full
        BF.INFO b EXPANSION = [Expansion rate, nil]
        BF.RESERVE b 0.1 5 = -ERR item exists
        BF.ADD default a = t
        BF.INFO default SIZE = [Size, 240]
        BF.RESERVE huge 1e-9 1000000000 = -ERR Insufficient memory to create filter: the limits are 4 GiB and 1024 sub-filters per key
        EXISTS huge = 0
        SET s 1 = OK
        BF.EXISTS s a = f
        BF.ADD s a = -WRONGTYPE Operation against a key holding the wrong kind of value
        """)]
    [InlineData("""
        BF.LOADCHUNK b 9 abcdefgh = -ERR not found
        BF.LOADCHUNK b 1 abcdefgh = -ERR received bad data
        BF.RESERVE b 0.1 10 = OK
        BF.LOADCHUNK b 1 abcdefgh = -ERR item exists
        BF.LOADCHUNK b 4 abcd = -ERR received bad data
        BF.LOADCHUNK b 10 abcd = -ERR invalid chunk - Too big for current filter
        BF.LOADCHUNK b 9223372036854775807 a = -ERR invalid offset - no link found
        BF.LOADCHUNK b 9 abcdefgh = OK
        BF.LOADCHUNK b 5 XY = OK
        BF.SCANDUMP b 2 = [9, bXYefgh]
        """)]
    [InlineData("""
        CF.DEL c a = -Not found
        CF.COUNT c a = 0
        CF.INSERTNX c NOCREATE ITEMS a = -ERR not found
        CF.RESERVE c 2 BUCKETSIZE 1 EXPANSION 0 = OK
        CF.SCANDUMP c 0 = [0, nil]
        CF.INSERT c ITEMS 1 1 1 = [t, t, -1]
        CF.INSERTNX c ITEMS 1 2 = [0, -1]
        CF.ADD c 1 = -Filter is full
        CF.ADDNX c 1 = f
        CF.COUNT c 1 = 2
        CF.DEL c 1 = t
        CF.DEL c 1 = t
        CF.DEL c 1 = f
        CF.DEBUG c = "bktsize:1 buckets:2 items:0 deletes:2 filters:1 max_iterations:20 expansion:0"
        CF.RESERVE d 1000 BUCKETSIZE 3 EXPANSION 3 = OK
        CF.DEBUG d = "bktsize:3 buckets:512 items:0 deletes:0 filters:1 max_iterations:20 expansion:4"
        """)]
    public void Replies_are_those_of_Redis(string lines) => Transcript.Verify(_log, lines);

    [Theory]
    [InlineData("BF.RESERVE b x 5", "ERR bad error rate")]
    [InlineData("BF.RESERVE b 1 5", "ERR error rate must be in the range (0.000000, 1.000000)")]
    [InlineData("BF.RESERVE b 0.000001 1e12", "ERR bad capacity")]
    [InlineData("BF.RESERVE b 0.000001 1000000000000", "ERR capacity must be in the range [1, 1073741824]")]
    [InlineData("BF.RESERVE b 0.1 5 EXPANSION", "ERR no expansion")]
    [InlineData("BF.RESERVE b 0.1 5 EXPANSION 2 NONSCALING", "Nonscaling filters cannot expand")]
    [InlineData("BF.INSERT b ERROR 2 ITEMS a", "Bad error rate")]
    [InlineData("BF.INSERT b NOCREATE ITEMS", "ERR wrong number of arguments for 'bf.insert' command")]
    [InlineData("BF.INSERT b a b", "Unknown argument received")]
    [InlineData("BF.INFO b x", "Invalid information value")]
    [InlineData("CF.RESERVE c 3", "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]")]
    [InlineData("CF.RESERVE c 999 BUCKETSIZE 256", "BUCKETSIZE: value must be in the range [1, 255]")]
    [InlineData("CF.RESERVE c 999 EXPANSION x", "Couldn't parse EXPANSION")]
    [InlineData("CF.INSERT c CAPACITY 9 ITEMS", "ERR wrong number of arguments for 'cf.insert' command")]
    [InlineData("CF.LOADCHUNK c 0 a", "Invalid position")]
    public void Invalid_arguments_are_refused(string command, string error) => Assert.Equal(error, Transcript.Validate(command));

    [Theory]
    [InlineData("BF", "0.01 5000 NONSCALING", 0.012)]
    [InlineData("BF", "0.001 5000", 0.001)]
    [InlineData("BF", "0.01 200", 0.012)]
    [InlineData("CF", "8000 BUCKETSIZE 2 EXPANSION 0 MAXITERATIONS 200", 4 / 255.0)]
    [InlineData("CF", "2000 BUCKETSIZE 4", 3 * 8 / 255.0)]
    public void There_are_no_false_negatives_and_few_false_positives(string type, string options, double rateMax)
    {
        _log.Do([$"{type}.RESERVE", "f", .. options.Split(' ')]);
        _log.Do([$"{type}.INSERT", "f", "ITEMS", .. Items(0, 5000)]);

        Assert.Equal(5000, CountPresent(type, "f", Items(0, 5000)));
        Assert.InRange(CountPresent(type, "f", Items(5000, 20_000)) / 20_000.0, rateMax / 10, rateMax);
    }

    [Theory]
    [InlineData("BF", "0.01 30")]
    [InlineData("BF", "0.01 1000000")]
    [InlineData("CF", "30 BUCKETSIZE 3 EXPANSION 2")]
    public void The_pieces_of_a_filter_recreate_it(string type, string options)
    {
        _log.Do([$"{type}.RESERVE", "f", .. options.Split(' ')]);
        _log.Do([$"{type}.INSERT", "f", "ITEMS", .. Items(0, 300)]);

        for (var iterator = "0"; _log.Do($"{type}.SCANDUMP", "f", iterator)[1..^1].Split(", ", 2) is [not "0" and var next, _];)
        {
            const string Copy = "local p = redis.call(ARGV[1] .. '.SCANDUMP', KEYS[1], ARGV[2]) "
                + "return redis.call(ARGV[1] .. '.LOADCHUNK', KEYS[2], p[1], p[2])";
            Assert.Equal("OK", _log.Do("EVAL", Copy, "2", "f", "copy", type, iterator));
            iterator = next;
        }

        Assert.Equal(_log.Do("DUMP", "f"), _log.Do("DUMP", "copy"));
    }

    [Fact]
    public void A_failed_cuckoo_insertion_changes_nothing()
    {
        _log.Do("CF.RESERVE", "c", "64", "EXPANSION", "0");
        var added = new List<string>();
        foreach (var item in Items(0, 100))
        {
            var before = _log.State.Find("c"u8)!.Version;
            if (_log.Do("CF.ADD", "c", item) == "t") added.Add(item);
            else Assert.Equal(before, _log.State.Find("c"u8)!.Version);
        }

        // In a batch, failures and successes share one draft.
        var others = Items(100, 100);
        added.AddRange(_log.Do(["CF.INSERT", "c", "ITEMS", .. others])[1..^1].Split(", ").Zip(others)
            .Where(static pair => pair.First == "t").Select(static pair => pair.Second));

        Assert.InRange(added.Count, 55, 64);
        Assert.All(added, item => Assert.Equal("t", _log.Do("CF.DEL", "c", item)));
    }

    [Fact]
    public void Compaction_frees_sub_filters_and_keeps_the_items()
    {
        _log.Do("CF.RESERVE", "c", "64", "EXPANSION", "2");
        _log.Do(["CF.INSERT", "c", "ITEMS", .. Items(0, 64), .. Enumerable.Repeat("same", 30)]);
        Assert.DoesNotContain("filters:1 ", _log.Do("CF.DEBUG", "c"), StringComparison.Ordinal);
        foreach (var item in Items(0, 44).Concat(Enumerable.Repeat("same", 30))) _log.Do("CF.DEL", "c", item);

        Assert.Equal("OK", _log.Do("CF.COMPACT", "c"));

        Assert.Equal(["items:20", "deletes:0", "filters:1"], _log.Do("CF.DEBUG", "c").Split(' ')[2..5]);
        Assert.Equal(20, CountPresent("CF", "c", Items(44, 20)));
    }

    [Fact]
    public void Growth_ends_with_an_error_at_the_limits()
    {
        _log.Do("CF.RESERVE", "c", "4");
        _log.Do(["CF.INSERT", "c", "ITEMS", .. Enumerable.Repeat("same", 200)]);
        _log.Do("BF.RESERVE", "b", "1e-322", "1");

        Assert.Equal("-Maximum expansions reached", _log.Do("CF.ADD", "c", "same"));
        Assert.Contains("t, -ERR Insufficient memory", _log.Do(["BF.MADD", "b", .. Items(0, 99)]), StringComparison.Ordinal);
    }

    private static string[] Items(int first, int count) => [.. Enumerable.Range(first, count).Select(static i => $"item:{i}")];

    private int CountPresent(string type, string key, string[] items) =>
        items.Chunk(5000).Sum(batch => _log.Do([$"{type}.MEXISTS", key, .. batch]).AsSpan().Count("t"));
}
