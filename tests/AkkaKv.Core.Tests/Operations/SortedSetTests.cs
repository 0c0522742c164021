using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the sorted set commands: the examples in Redis's documentation, its errors, and bulk updates.</summary>
public sealed class SortedSetTests
{
    private const string WrongType = "-WRONGTYPE Operation against a key holding the wrong kind of value";

    private readonly TestLog _log = new();

    [Fact]
    public void A_score_may_be_written_with_all_its_digits() => Assert.Equal("1", _log.Do("ZADD", "z", $"{double.MaxValue:F17}", "a"));

    [Theory]
    [InlineData(FeatureLevel.V5, "0", "1", "[a, b, c, d]")]
    [InlineData(FeatureLevel.V6, "1", "4", "[a]")]
    public void Lexicographic_ranges_span_scores_that_ascend_with_the_names(int level, string stored, string counted, string left) =>
        Transcript.Verify(TestLog.AtLevel(level), $"""
            ZADD z 1 a 2 b 2 c 3 d = 4
            ZRANGESTORE copy z [b (c BYLEX LIMIT 0 1 = {stored}
            ZLEXCOUNT z [a [d = {counted}
            ZREMRANGEBYLEX z (a [e = {(level == FeatureLevel.V5 ? 0 : 3)}
            ZRANGE z 0 -1 = {left}
            """);

    [Fact]
    public void A_union_of_very_many_sorted_sets_is_refused()
    {
        AddMembers(1000);
        var keys = Enumerable.Repeat("z", 500).ToArray();
        Assert.Contains("too much work", _log.Do(["ZUNIONSTORE", "d", "500", .. keys]), StringComparison.Ordinal);
        Assert.Equal("1000", _log.Do(["ZUNIONSTORE", "d", "20", .. keys[..20]]));
        Assert.Equal("20000", _log.Do("ZSCORE", "d", "m1000"));
        var none = Enumerable.Repeat("none", 100_000).ToArray();
        Assert.Contains("too much work", _log.Do(["ZUNION", "100000", .. none]), StringComparison.Ordinal);
    }

    [Fact]
    public void Too_many_members_are_rejected_below_level_3()
    {
        var members = string.Concat(Enumerable.Repeat(" 1 m", (Limits.CollectionArgumentsMax / 2) - 1));
        Assert.Null(Transcript.ValidateLegacy($"ZADD z{members}"));
        Assert.StartsWith("ERR more than the 32768 arguments", Transcript.ValidateLegacy($"ZADD z{members} 1 m"), StringComparison.Ordinal);
    }

    /// <summary>The bulk path must also handle a member that occurs twice, where the condition depends on its first score.</summary>
    [Theory]
    [InlineData("CH")]
    [InlineData("NX CH")]
    [InlineData("XX CH")]
    [InlineData("GT CH")]
    [InlineData("LT CH")]
    public void Bulk_zadd_matches_one_command_per_member(string options)
    {
        var random = new TestRandom(7);
        for (var step = 0; step < 200; step++)
        {
            var pairs = Enumerable.Range(0, 1 + random.Below(40)).Select(_ => ($"{random.Below(9)}", $"m{random.Below(500)}")).ToList();
            var changes = pairs.Sum(pair => int.Parse(_log.Do(["ZADD", "one", .. options.Split(' '), pair.Item1, pair.Item2])));
            string[] all = ["ZADD", "many", .. options.Split(' '), .. pairs.SelectMany(pair => new[] { pair.Item1, pair.Item2 })];
            Assert.Equal($"{changes}", _log.Do(all));
            if (step % 3 > 0) continue;
            string[] some = [.. pairs.Select(pair => pair.Item2), "none"];
            Assert.Equal(_log.Do(["ZREM", "one", .. some]), _log.Do(["ZREM", "many", .. some]));
            _log.Do("ZADD", "one", "5", $"m{step}");
            _log.Do("ZADD", "many", "5", $"m{step}");
            Assert.Equal(_log.Do("ZRANGE", "one", "0", "-1", "WITHSCORES"), _log.Do("ZRANGE", "many", "0", "-1", "WITHSCORES"));
        }
    }

    /// <summary>Members before a range are skipped without being visited, and a range is removed in bulk.</summary>
    [Fact]
    public void Distant_and_large_ranges_take_little_work()
    {
        AddMembers(30_000);
        Assert.InRange(Transcript.WorkOf(_log, "ZRANGEBYLEX z - + LIMIT 25000 2"), 1, 100);
        Assert.InRange(Transcript.WorkOf(_log, "ZRANGE z +inf -inf BYSCORE REV LIMIT 25000 2"), 1, 100);
        Assert.InRange(Transcript.WorkOf(_log, "ZCOUNT z -inf +inf"), 0, 100);
        Assert.Equal("29000", _log.Do("ZREMRANGEBYRANK", "z", "500", "29499"));
        Assert.Equal("[m500, m29501]", _log.Do("ZRANGE", "z", "499", "500"));
        Assert.Equal("1000", _log.Do("ZCARD", "z"));
    }

    [Theory]
    [InlineData("""
        ZADD z 1 one 1 uno 2 two 3 two = 3
        ZRANGE z 0 -1 WITHSCORES = [[one, 1], [uno, 1], [two, 3]]
        ZADD z NX 5 one 4 four = 1
        ZADD z XX 5 one 4 five = 0
        ZADD z XX CH 6 one 4 five = 1
        ZADD z GT CH 5 one 7 two 1 six = 2
        ZADD z LT CH 7 one 6 two = 1
        ZADD z INCR 1.5 one = 7.5
        ZADD z NX INCR 1 one = nil
        ZADD z GT INCR -1 one = nil
        ZADD z XX INCR 1 none = nil
        ZADD none XX 1 one = 0
        EXISTS none = 0
        ZINCRBY z 0.1 new = 0.1
        ZINCRBY z 0.2 new = 0.30000000000000004
        ZCARD z = 6
        ZSCORE z two = 6
        ZSCORE z none = nil
        ZMSCORE z one none six = [7.5, nil, 1]
        ZREM z one two none one = 2
        TYPE z = zset
        OBJECT ENCODING z = "listpack"
        ZREM z uno four six new = 4
        EXISTS z = 0
        """)]
    [InlineData("""
        ZADD z inf a +inf b -inf c infinity d = 4
        ZADD z CH -0 zero = 1
        ZADD z CH 0 zero = 0
        ZADD z 1e20 e 1.5e-7 f .5 g 3. h 17179869184.5 i -1e300 j = 6
        ZRANGE z 0 5 WITHSCORES = [[c, -inf], [j, -1e+300], [zero, 0], [f, 1.5e-7], [g, 0.5], [h, 3]]
        ZRANGE z 6 -1 WITHSCORES = [[i, 17179869184.5], [e, 1e+20], [a, inf], [b, inf], [d, inf]]
        ZINCRBY z -inf a = -ERR resulting score is not a number (NaN)
        ZADD z INCR -inf a = -ERR resulting score is not a number (NaN)
        ZSCORE z a = inf
        """)]
    [InlineData("""
        ZADD z 1 a 2 b 3 c 4 d = 4
        ZRANK z c = 2
        ZREVRANK z c = 1
        ZRANK z c WITHSCORE = [2, 3]
        ZREVRANK z c WITHSCORE = [1, 3]
        ZRANK z none = nil
        ZRANK z none WITHSCORE = nil
        ZRANGE z 1 2 = [b, c]
        ZRANGE z -2 -1 = [c, d]
        ZRANGE z 0 1 REV = [d, c]
        ZRANGE z 5 9 = []
        ZRANGE z 2 1 = []
        ZRANGE z -9 9 = [a, b, c, d]
        ZRANGE z (1 3 BYSCORE = [b, c]
        ZRANGE z (3 1 BYSCORE REV = [b, a]
        ZRANGE z -inf +inf BYSCORE LIMIT 1 2 WITHSCORES = [[b, 2], [c, 3]]
        ZRANGE z +inf -inf BYSCORE REV LIMIT 1 2 = [c, b]
        ZRANGE z -inf +inf BYSCORE LIMIT 1 -1 = [b, c, d]
        ZRANGE z -inf +inf BYSCORE LIMIT -1 5 = []
        ZRANGE z -inf +inf BYSCORE LIMIT 9 5 = []
        ZREVRANGE z 0 1 WITHSCORES = [[d, 4], [c, 3]]
        ZRANGEBYSCORE z 2 (4 = [b, c]
        ZREVRANGEBYSCORE z (4 2 WITHSCORES LIMIT 0 1 = [[c, 3]]
        ZCOUNT z (1 4 = 3
        ZCOUNT z 4 1 = 0
        ZRANGESTORE to z 1 2 = 2
        ZRANGE to 0 -1 WITHSCORES = [[b, 2], [c, 3]]
        ZRANGESTORE to z 4 (1 BYSCORE REV LIMIT 0 1 = 1
        ZRANGE to 0 -1 = [d]
        ZRANGESTORE to z 9 9 = 0
        EXISTS to = 0
        ZREMRANGEBYRANK z 0 0 = 1
        ZREMRANGEBYSCORE z (2 3 = 1
        ZRANGE z 0 -1 = [b, d]
        ZREMRANGEBYRANK z 0 -1 = 2
        EXISTS z = 0
        """)]
    [InlineData("""
        ZADD z 0 a 0 aa 0 abc 0 b 0 c = 5
        ZRANGEBYLEX z - + = [a, aa, abc, b, c]
        ZRANGEBYLEX z + - = []
        ZRANGEBYLEX z [aa (c = [aa, abc, b]
        ZRANGEBYLEX z (aa [c LIMIT 1 1 = [b]
        ZRANGEBYLEX z [aaa (abc = []
        ZREVRANGEBYLEX z (c - = [b, abc, aa, a]
        ZRANGE z [b - BYLEX REV LIMIT 0 2 = [b, abc]
        ZLEXCOUNT z - + = 5
        ZLEXCOUNT z (a [b = 3
        ZLEXCOUNT z [b [a = 0
        ZLEXCOUNT none [b [a = 0
        ZREMRANGEBYLEX z [aa (b = 2
        ZRANGE z 0 -1 = [a, b, c]
        """)]
    [InlineData("""
        ZADD z 1 a 2 b 3 c 4 d 5 e = 5
        ZPOPMIN z = [a, 1]
        ZPOPMAX z = [e, 5]
        ZPOPMIN z 0 = []
        ZPOPMIN z 2 = [[b, 2], [c, 3]]
        ZMPOP 2 none z MAX = [z, [[d, 4]]]
        EXISTS z = 0
        ZMPOP 2 none z MAX = nil
        ZPOPMIN z = []
        ZPOPMAX z 3 = []
        ZADD z 1 a 2 b 3 c = 3
        ZMPOP 1 z MAX COUNT 2 = [z, [[c, 3], [b, 2]]]
        ZPOPMAX z 3 = [[a, 1]]
        ZRANDMEMBER z = nil
        ZRANDMEMBER z 5 = []
        ZADD z 2.5 a = 1
        ZRANDMEMBER z = "a"
        ZRANDMEMBER z -2 WITHSCORES = [[a, 2.5], [a, 2.5]]
        ZRANDMEMBER z 2 = [a]
        ZSCAN z 0 = [0, [a, 2.5]]
        ZSCAN z 0 MATCH b* COUNT 5 = [0, []]
        ZSCAN z 0 NOSCORES = [0, [a]]
        """)]
    [InlineData("""
        ZADD a 1 one 2 two = 2
        ZADD b 1 one 2 two 3 three = 3
        SADD s one four = 2
        ZUNION 2 a b = [one, three, two]
        ZUNION 2 a b WITHSCORES = [[one, 2], [three, 3], [two, 4]]
        ZUNION 3 a b s WEIGHTS 2 3 10 WITHSCORES = [[three, 9], [four, 10], [two, 10], [one, 15]]
        ZUNION 2 a b AGGREGATE MAX WEIGHTS 1 -1 WITHSCORES = [[three, -3], [one, 1], [two, 2]]
        ZINTER 2 a b WITHSCORES = [[one, 2], [two, 4]]
        ZINTER 2 a b AGGREGATE MIN WEIGHTS 5 2 WITHSCORES = [[one, 2], [two, 4]]
        ZINTER 2 a s WITHSCORES = [[one, 2]]
        ZINTER 2 a none = []
        ZDIFF 2 b a WITHSCORES = [[three, 3]]
        ZDIFF 2 s a WITHSCORES = [[four, 1]]
        ZDIFF 1 none = []
        ZINTERCARD 2 a b = 2
        ZINTERCARD 2 a b LIMIT 1 = 1
        SET to text PX 50 = OK
        ZUNIONSTORE to 2 a b WEIGHTS 2 3 = 3
        PTTL to = -1
        ZRANGE to 0 -1 WITHSCORES = [[one, 5], [three, 9], [two, 10]]
        ZINTERSTORE a 2 a b AGGREGATE MAX = 2
        ZDIFFSTORE b 2 b a = 1
        ZRANGE b 0 -1 WITHSCORES = [[three, 3]]
        ZDIFFSTORE b 1 none = 0
        EXISTS b = 0
        ZADD i inf x = 1
        ZADD j -inf x = 1
        ZUNION 2 i j WITHSCORES = [[x, 0]]
        ZUNION 1 i WEIGHTS 0 WITHSCORES = [[x, 0]]
        """)]
    [InlineData($"""
        SET text 1 = OK
        ZADD z 1 a = 1
        ZADD text 1 a = {WrongType}
        ZINCRBY text 1 a = {WrongType}
        ZRANGE text 0 -1 = {WrongType}
        ZMPOP 2 none text MIN = {WrongType}
        ZUNION 2 z text = {WrongType}
        ZUNIONSTORE to 2 z text = {WrongType}
        ZRANGESTORE to text 0 -1 = {WrongType}
        SADD z a = {WrongType}
        """)]
    public void Sorted_set_commands_reply_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("ZADD z NX 1", "ERR syntax error")]
    [InlineData("ZADD z 1 a 2", "ERR syntax error")]
    [InlineData("ZADD z NX XX 1 a", "ERR XX and NX options at the same time are not compatible")]
    [InlineData("ZADD z NX GT 1 a", "ERR GT, LT, and/or NX options at the same time are not compatible")]
    [InlineData("ZADD z LT GT 1 a", "ERR GT, LT, and/or NX options at the same time are not compatible")]
    [InlineData("ZADD z INCR 1 a 2 b", "ERR INCR option supports a single increment-element pair")]
    [InlineData("ZADD z x a", "ERR value is not a valid float")]
    [InlineData("ZADD z nan a", "ERR value is not a valid float")]
    [InlineData("ZADD z 1e999 a", "ERR value is not a valid float")]
    [InlineData("ZINCRBY z 1x a", "ERR value is not a valid float")]
    [InlineData("ZRANGE z 0 x", "ERR value is not an integer or out of range")]
    [InlineData("ZRANGE z 0 x BYSCORE", "ERR min or max is not a float")]
    [InlineData("ZRANGE z 0 x BYLEX", "ERR min or max not valid string range item")]
    [InlineData("ZRANGE z - ++ BYLEX", "ERR min or max not valid string range item")]
    [InlineData("ZRANGE z 0 1 LIMIT 0 1", "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")]
    [InlineData("ZRANGE z - + BYLEX WITHSCORES", "ERR syntax error, WITHSCORES not supported in combination with BYLEX")]
    [InlineData("ZRANGE z 0 1 BYLEX BYSCORE", "ERR syntax error")]
    [InlineData("ZRANGE z 0 1 BYSCORE LIMIT 0", "ERR syntax error")]
    [InlineData("ZRANGE z 0 1 BYSCORE LIMIT 0 x", "ERR value is not an integer or out of range")]
    [InlineData("ZREVRANGE z 0 1 REV", "ERR syntax error")]
    [InlineData("ZRANGESTORE to z 0 1 WITHSCORES", "ERR syntax error")]
    [InlineData("ZCOUNT z a 1", "ERR min or max is not a float")]
    [InlineData("ZLEXCOUNT z a +", "ERR min or max not valid string range item")]
    [InlineData("ZREMRANGEBYRANK z a 1", "ERR value is not an integer or out of range")]
    [InlineData("ZRANK z a WITHSCORES", "ERR syntax error")]
    [InlineData("ZRANK z a WITHSCORE 1", "ERR wrong number of arguments for 'zrank' command")]
    [InlineData("ZPOPMIN z -1", "ERR value is out of range, must be positive")]
    [InlineData("ZPOPMIN z 1 2", "ERR syntax error")]
    [InlineData("ZMPOP 0 z MIN", "ERR numkeys should be greater than 0")]
    [InlineData("ZMPOP 2 z MIN", "ERR syntax error")]
    [InlineData("ZMPOP 1 z MID", "ERR syntax error")]
    [InlineData("ZMPOP 1 z MIN COUNT 0", "ERR count should be greater than 0")]
    [InlineData("ZUNION 0 z", "ERR at least 1 input key is needed for 'zunion' command")]
    [InlineData("ZUNIONSTORE to 0 z", "ERR at least 1 input key is needed for 'zunionstore' command")]
    [InlineData("ZUNION 2 z", "ERR syntax error")]
    [InlineData("ZUNION 1 z WEIGHTS", "ERR syntax error")]
    [InlineData("ZUNION 1 z WEIGHTS x", "ERR weight value is not a float")]
    [InlineData("ZUNION 1 z AGGREGATE AVG", "ERR syntax error")]
    [InlineData("ZUNIONSTORE to 1 z WITHSCORES", "ERR syntax error")]
    [InlineData("ZDIFF 1 z WEIGHTS 1", "ERR syntax error")]
    [InlineData("ZINTERCARD 1 z LIMIT -1", "ERR LIMIT can't be negative")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    /// <summary>Adds the members m1, m2 and so on, each with its number as its score.</summary>
    private void AddMembers(int count)
    {
        for (var i = 1; i <= count; i += 1000)
            _log.Do(["ZADD", "z", .. Enumerable.Range(i, 1000).SelectMany(static member => new[] { $"{member}", $"m{member}" })]);
    }
}
