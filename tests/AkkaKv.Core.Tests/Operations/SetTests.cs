using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the set commands: the examples in Redis's documentation, its errors, and random commands against plain sets.</summary>
public sealed class SetTests
{
    private readonly TestLog _log = new();

    /// <summary>Each key costs the client a few bytes, but makes the server merge the whole set again.</summary>
    [Fact]
    public void A_union_of_very_many_sets_is_refused()
    {
        for (var member = 0; member < 1000; member++) _log.Do("SADD", "s", $"{member}");
        var keys = Enumerable.Repeat("s", 500).ToArray();
        Assert.Contains("too much work", _log.Do(["SUNIONSTORE", "d", .. keys]), StringComparison.Ordinal);
        Assert.Equal("1000", _log.Do(["SUNIONSTORE", "d", .. keys[..50]]));
    }

    [Fact]
    public void Too_many_members_are_rejected_below_level_3()
    {
        var members = string.Concat(Enumerable.Repeat(" m", Limits.CollectionArgumentsMax - 2));
        Assert.Null(Transcript.ValidateLegacy($"SADD s{members}"));
        Assert.StartsWith("ERR more than the 32768 arguments", Transcript.ValidateLegacy($"SADD s{members} m"), StringComparison.Ordinal);
        Assert.Null(Transcript.Validate($"SMISMEMBER s{members} m"));
    }

    [Theory]
    [InlineData("""
        SADD s one two two three = 3
        SADD s one four = 1
        SMEMBERS s = ~[one, two, three, four]
        SCARD s = 4
        SISMEMBER s one = 1
        SISMEMBER s none = 0
        SMISMEMBER s one none = [1, 0]
        SREM s one none one = 1
        SSCAN s 0 MATCH t* = ~[0, [two, three]]
        TYPE s = set
        SREM s two three four = 3
        EXISTS s = 0
        SREM s two = 0
        """)]
    [InlineData("""
        SADD a one two = 2
        SADD b three = 1
        SMOVE a b two = 1
        SMOVE a b two = 0
        SMEMBERS a = [one]
        SMEMBERS b = ~[two, three]
        SMOVE a a one = 1
        SMOVE a b one = 1
        EXISTS a = 0
        SMOVE none b one = 0
        SET text 1 = OK
        SMOVE none text one = 0
        """)]
    [InlineData("""
        SADD k1 a b c d = 4
        SADD k2 c = 1
        SADD k3 a c e = 3
        SDIFF k1 k2 k3 = ~[b, d]
        SINTER k1 k2 k3 = [c]
        SUNION k1 k2 k3 = ~[a, b, c, d, e]
        SINTER k1 none = []
        SUNION k2 none = [c]
        SDIFF none k1 = []
        SINTERCARD 2 k1 k3 = 2
        SINTERCARD 2 k1 k3 LIMIT 1 = 1
        SINTERCARD 2 k1 k3 LIMIT 0 = 2
        SET to text PX 50 = OK
        SINTERSTORE to k1 k3 = 2
        PTTL to = -1
        SMEMBERS to = ~[a, c]
        SUNIONSTORE k1 k1 k3 = 5
        SDIFFSTORE k1 k1 k3 = 2
        SMEMBERS k1 = ~[b, d]
        SDIFFSTORE k1 k1 k1 = 0
        EXISTS k1 = 0
        """)]
    [InlineData("""
        SPOP none = nil
        SPOP none 5 = []
        SRANDMEMBER none = nil
        SRANDMEMBER none 5 = []
        SADD s a = 1
        SRANDMEMBER s = "a"
        SRANDMEMBER s -2 = [a, a]
        SRANDMEMBER s 2 = [a]
        SPOP s 0 = []
        SPOP s = "a"
        EXISTS s = 0
        SADD s a b c = 3
        SPOP s 5 = ~[a, b, c]
        EXISTS s = 0
        SET text 1 = OK
        SADD text a = -WRONGTYPE Operation against a key holding the wrong kind of value
        SUNION s text = -WRONGTYPE Operation against a key holding the wrong kind of value
        SUNIONSTORE to text = -WRONGTYPE Operation against a key holding the wrong kind of value
        """)]
    public void Set_commands_reply_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("SPOP s -1", "ERR value is out of range, must be positive")]
    [InlineData("SPOP s 1 2", "ERR syntax error")]
    [InlineData("SRANDMEMBER s x", "ERR value is not an integer or out of range")]
    [InlineData("SINTERCARD 0 s", "ERR numkeys should be greater than 0")]
    [InlineData("SINTERCARD 2 s", "ERR Number of keys can't be greater than number of args")]
    [InlineData("SINTERCARD 1 s LIMIT -1", "ERR LIMIT can't be negative")]
    [InlineData("SINTERCARD 1 s LIMITS 1", "ERR syntax error")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 3_000)]
    public void Random_commands_match_plain_sets(int seed, int members)
    {
        var random = new TestRandom((ulong)seed);
        SortedSet<string>[] model = [new(StringComparer.Ordinal), new(StringComparer.Ordinal), new(StringComparer.Ordinal)];
        for (var step = 0; step < 6_000; step++)
        {
            var (a, b, member) = (random.Below(3), random.Below(3), $"m{random.Below(members)}");
            switch (random.Below(100))
            {
                case 0:
                    Assert.Equal(Text(model[a].Union(model[b])), Sorted(_log.Do("SUNION", $"s{a}", $"s{b}")));
                    Assert.Equal(Text(model[a].Intersect(model[b])), Sorted(_log.Do("SINTER", $"s{a}", $"s{b}")));
                    Assert.Equal(Text(model[a].Except(model[b])), Sorted(_log.Do("SDIFF", $"s{a}", $"s{b}")));
                    break;
                case 1:
                    var popped = _log.Do("SPOP", $"s{a}", $"{random.Below(members)}")[1..^1];
                    foreach (var one in popped.Split(", ", StringSplitOptions.RemoveEmptyEntries)) Assert.True(model[a].Remove(one));
                    Assert.Equal($"{model[a].Count}", _log.Do("SCARD", $"s{a}"));
                    break;
                case < 35:
                    Assert.Equal(model[a].Remove(member) ? "1" : "0", _log.Do("SREM", $"s{a}", member));
                    break;
                default:
                    Assert.Equal(model[a].Add(member) ? "1" : "0", _log.Do("SADD", $"s{a}", member));
                    break;
            }
        }
    }

    private static string Text(IEnumerable<string> members) => $"[{string.Join(", ", members.Order(StringComparer.Ordinal))}]";

    private static string Sorted(string array) => Text(array[1..^1].Split(", ", StringSplitOptions.RemoveEmptyEntries));
}
