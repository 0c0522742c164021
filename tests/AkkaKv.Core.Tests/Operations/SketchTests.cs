using System.Globalization;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the commands of count-min sketches, top-k sketches and t-digests, and their errors on seeded data.</summary>
public sealed class SketchTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly Random _random = new(1);

    [Theory]
    [InlineData("""
        CMS.QUERY a x = -CMS: key does not exist
        CMS.INITBYPROB a 0.01 0.125 = OK
        CMS.INITBYDIM a 1 1 = -CMS: key already exists
        CMS.INITBYDIM b 200 3 = OK
        CMS.INITBYDIM narrow 199 3 = OK
        CMS.INCRBY a x 5 y 2 x 1 = [5, 2, 6]
        CMS.INCRBY b x 1 = [1]
        EXPIRE a 100 = 1
        CMS.MERGE a 2 a b WEIGHTS 2 -3 = OK
        CMS.QUERY a x y z = [9, 4, 0]
        CMS.INFO a = [width, 200, depth, 3, count, 13]
        TTL a = 100
        CMS.MERGE a 2 b a WEIGHTS -10 1 = -CMS: MERGE overflow
        CMS.MERGE a 1 b WEIGHTS 4294967296 = -CMS: MERGE overflow
        CMS.MERGE a 1 narrow = -CMS: width/depth is not equal
        CMS.MERGE a 1 none = -CMS: key does not exist
        CMS.INCRBY a x 9223372036854775807 y 1 = [-CMS: INCRBY overflow, 5]
        CMS.QUERY a x = [4294967295]
        """)]
    [InlineData("""
        TOPK.LIST t = -TopK: key does not exist
        TOPK.RESERVE t 2 100 3 1 = OK
        TOPK.INCRBY t a 3 b 5 c 1 d 4 = [nil, nil, nil, a]
        TOPK.QUERY t a b d = [f, t, t]
        TOPK.COUNT t a e = [3, 0]
        TOPK.INCRBY t d 2 e -1 b 9 = [nil, -TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000]
        TOPK.LIST t WITHCOUNT = [d, 6, b, 5]
        TOPK.RESERVE one 1 1 1 1 = OK
        TOPK.INCRBY one a 3 b 10 = [nil, a]
        TOPK.COUNT one a b = [0, 8]
        """)]
    [InlineData("""
        TDIGEST.ADD t 1 = -ERR T-Digest: key does not exist
        TDIGEST.CREATE t = OK
        TDIGEST.QUANTILE t 0.5 = [nan]
        TDIGEST.RANK t 1 = [-2]
        TDIGEST.TRIMMED_MEAN t 0 1 = nan
        TDIGEST.ADD t 7 1 3 3 3 9 = OK
        TDIGEST.QUANTILE t 0 0.5 0.7 1 = [1, 3, 7, 9]
        TDIGEST.CDF t -inf 3 7 10 = [0, 0.4166666666666667, 0.75, 1]
        TDIGEST.RANK t 0 1 3 5 9 10 = [-1, 0, 2, 4, 5, 6]
        TDIGEST.REVRANK t 0 1 3 5 9 10 = [6, 5, 3, 2, 0, -1]
        TDIGEST.BYRANK t 0 4 6 = [1, 7, inf]
        TDIGEST.BYREVRANK t 0 1 6 = [9, 7, -inf]
        TDIGEST.TRIMMED_MEAN t 0.2 0.7 = 4
        TDIGEST.CREATE u COMPRESSION 7 = OK
        TDIGEST.ADD u -1.7e308 1.7e308 = OK
        TDIGEST.MERGE u 1 t = OK
        TDIGEST.RANK u inf = [8]
        TDIGEST.MERGE u 1 t OVERRIDE = OK
        TDIGEST.MIN u = 1
        TDIGEST.MERGE v 2 t none = -ERR T-Digest: key does not exist
        EXISTS v = 0
        """)]
    public void Replies_are_those_of_Redis(string lines) => Transcript.Verify(_log, lines);

    [Theory]
    [InlineData("CMS.INITBYDIM a 0 1", "CMS: invalid width")]
    [InlineData("CMS.INITBYPROB a 1e-300 0.1", "CMS: Insufficient memory to create the key: width times depth may be at most 67108864")]
    [InlineData("CMS.INCRBY a x -1", "CMS: Number cannot be negative")]
    [InlineData("CMS.MERGE a 9223372036854775807 b", "CMS: wrong number of keys")]
    [InlineData("CMS.MERGE a 1 b WEIGHTS 1 2", "CMS: wrong number of keys/weights")]
    [InlineData("TOPK.RESERVE t 5 8", "ERR wrong number of arguments for 'topk.reserve' command")]
    [InlineData("TOPK.RESERVE t 5 8 7 2", "TopK: invalid decay value. must be '<= 1' & '> 0'")]
    [InlineData("TDIGEST.CREATE t COMPRESSION 100001", "ERR T-Digest: compression parameter may be at most 100000")]
    [InlineData("TDIGEST.ADD t nan", "ERR T-Digest: error parsing val parameter")]
    [InlineData("TDIGEST.MERGE t 1 u v", "ERR T-Digest: wrong keyword")]
    [InlineData("TDIGEST.QUANTILE t 1.1", "ERR T-Digest: quantile should be in [0,1]")]
    public void Invalid_arguments_are_refused(string command, string error) => Assert.Equal(error, Transcript.Validate(command));

    [Fact]
    public void Count_min_estimates_are_never_low_and_rarely_beyond_the_error()
    {
        var counts = SkewedItems(20_000).CountBy(static item => item).ToList();
        _log.Do("CMS.INITBYPROB", "c", "0.005", "0.05");
        _log.Do(["CMS.INCRBY", "c", .. counts.SelectMany(static pair => (string[])[pair.Key, $"{pair.Value}"])]);

        var excesses = Numbers(["CMS.QUERY", "c", .. counts.Select(static pair => pair.Key)])
            .Select((estimate, i) => estimate - counts[i].Value).ToList();

        Assert.Equal(0, excesses.Count(static excess => excess < 0));
        Assert.InRange(excesses.Count(static excess => excess > 0.005 * 20_000), 0, 0.05 * counts.Count);
        Assert.Contains(excesses, static excess => excess > 0);
    }

    [Fact]
    public void Top_k_finds_the_most_frequent_items_and_replicas_agree()
    {
        var items = SkewedItems(20_000);
        _log.Do("TOPK.RESERVE", "t", "20", "200", "4", "0.9");
        var replica = _log.Copy();

        foreach (var batch in items.Chunk(500))
            Assert.Equal(_log.Do(["TOPK.ADD", "t", .. batch]), replica.Do(["TOPK.ADD", "t", .. batch]));

        var frequent = items.CountBy(static item => item).OrderByDescending(static pair => pair.Value)
            .Select(static pair => pair.Key).ToList();
        var listed = _log.Do("TOPK.LIST", "t")[1..^1].Split(", ");
        Assert.Equal(frequent[..5], listed[..5]);
        Assert.InRange(listed.Intersect(frequent[..20]).Count(), 18, 20);
    }

    /// <summary>With a decay of 1 nothing is random. The batch must also fit the budget of an ordinary command.</summary>
    [Fact]
    public void Top_k_counts_a_large_batch_like_its_items_one_by_one()
    {
        var items = Enumerable.Range(0, 2500).Select(_ => $"{_random.Next(4000)}").ToArray();
        _log.Do("TOPK.RESERVE", "batch", "1500", "8000", "2", "1");
        _log.Do("COPY", "batch", "single");

        var expelled = items.Select(item => _log.Do("TOPK.ADD", "single", item)[1..^1]);

        Assert.Equal($"[{string.Join(", ", expelled)}]", _log.Do(["TOPK.ADD", "batch", .. items]));
        Assert.Equal(_log.Do("DUMP", "single"), _log.Do("DUMP", "batch"));
    }

    [Fact]
    public void Top_k_keeps_odd_items_through_a_dump_and_refuses_long_ones()
    {
        _log.Do("TOPK.RESERVE", "t", "4");
        _log.Do("TOPK.INCRBY", "t", "", "3", "a\0b", "2", "12", "1");
        _log.Do("RESTORE", "copy", "0", _log.Do("DUMP", "t")[1..^1]);
        _log.Do("TOPK.RESERVE", "many", "1000000");

        Assert.Equal("[t, t, t, f]", _log.Do("TOPK.QUERY", "copy", "", "a\0b", "12", "a"));
        Assert.StartsWith(
            "-ERR item is longer than the 134", _log.Do("TOPK.ADD", "many", "a", new string('x', 135)), StringComparison.Ordinal);
        Assert.Equal("[0]", _log.Do("TOPK.COUNT", "many", "a"));
    }

    [Fact]
    public void T_digest_quantiles_are_most_exact_at_the_ends_also_after_a_merge()
    {
        var values = Enumerable.Range(0, 20_000).Select(_ => -Math.Log(1 - _random.NextDouble())).ToArray();
        foreach (var (index, half) in values.Chunk(10_000).Index())
        {
            _log.Do("TDIGEST.CREATE", $"t{index}");
            _log.Do(["TDIGEST.ADD", $"t{index}", .. half.Select(static value => value.ToString("R", CultureInfo.InvariantCulture))]);
        }

        _log.Do("TDIGEST.MERGE", "t", "2", "t0", "t1");

        var before = _log.Do("TDIGEST.INFO", "t");
        foreach (var (quantile, error) in (ReadOnlySpan<(double, double)>)[(0.001, 0.0003), (0.1, 0.005), (0.5, 0.01), (0.999, 0.0003)])
        {
            var estimate = Numbers("TDIGEST.QUANTILE", "t", quantile.ToString(CultureInfo.InvariantCulture))[0];
            Assert.Equal(quantile, values.Count(value => value < estimate) / 20_000.0, error);
            Assert.Equal(quantile, Numbers("TDIGEST.CDF", "t", estimate.ToString("R", CultureInfo.InvariantCulture))[0], tolerance: 0.0001);
        }

        Assert.Equal([values.Min(), values.Max()], Numbers("TDIGEST.QUANTILE", "t", "0", "1"));
        Assert.Equal(before, _log.Do("TDIGEST.INFO", "t"));
    }

    [Fact]
    public void A_t_digest_that_is_merged_until_it_overflows_can_still_be_dumped()
    {
        _log.Do("TDIGEST.CREATE", "t", "COMPRESSION", "2");
        _log.Do("TDIGEST.ADD", "t", "-1.7e308", "1", "2", "1.7e308");

        var replies = Enumerable.Range(0, 60).Select(_ => _log.Do("TDIGEST.MERGE", "t", "1", "t")).ToList();

        Assert.Equal(["OK", "-ERR T-Digest: overflow detected"], replies.Distinct());
        Assert.Equal("-ERR T-Digest: overflow detected", _log.Do("TDIGEST.ADD", "t", "1"));
        Assert.Equal("OK", _log.Do("RESTORE", "copy", "0", _log.Do("DUMP", "t")[1..^1]));
        Assert.Equal($"[{1L << 53}]", _log.Do("TDIGEST.RANK", "copy", "inf"));
        Assert.True(double.IsFinite(Numbers("TDIGEST.QUANTILE", "copy", "0.3")[0]));
    }

    /// <summary>An item's frequency is about inversely proportional to its number.</summary>
    private string[] SkewedItems(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => $"item{(int)Math.Pow(5000, _random.NextDouble())}")];

    private double[] Numbers(params string[] command) =>
        [.. _log.Do(command)[1..^1].Split(", ").Select(static text => double.Parse(text, CultureInfo.InvariantCulture))];
}
