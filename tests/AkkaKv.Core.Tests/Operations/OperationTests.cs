using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the replies and effects of string and key commands against Redis's documentation.</summary>
public sealed class OperationTests
{
    private const string NotAnInteger = "-ERR value is not an integer or out of range";
    private const string Overflow = "-ERR increment or decrement would overflow";
    private const string NotAFloat = "-ERR value is not a valid float";
    private const string TooLarge = "-ERR string exceeds maximum allowed size (proto-max-bulk-len)";

    private readonly TestLog _log = new();

    [Fact]
    public void Set_clears_the_expiry_unless_keepttl_is_given()
    {
        Assert.Equal("OK", _log.Do("SET", "k", "1", "PX", "500"));
        Assert.Equal(_log.Timestamp + 500, Item("k").ExpireAt);
        Assert.Equal("OK", _log.Do("SET", "k", "2", "KEEPTTL"));
        Assert.Equal(_log.Timestamp + 500, Item("k").ExpireAt);
        Assert.Equal("OK", _log.Do("SET", "k", "3"));
        Assert.Equal(AkkaKv.Core.State.Item.NoExpiry, Item("k").ExpireAt);
        Assert.Equal("3", _log.Get("k"));
        Assert.Equal(_log.State.AppliedIndex, Item("k").Version);
    }

    [Theory]
    [InlineData(null, "NX", "OK", "new")]
    [InlineData("old", "NX", "nil", "old")]
    [InlineData(null, "XX", "nil", null)]
    [InlineData("old", "XX", "OK", "new")]
    [InlineData(null, "IFEQ old", "nil", null)]
    [InlineData("old", "IFEQ old", "OK", "new")]
    [InlineData("old", "IFEQ ol", "nil", "old")]
    [InlineData(null, "IFNE old", "OK", "new")]
    [InlineData("old", "IFNE old", "nil", "old")]
    [InlineData("old", "IFNE other", "OK", "new")]
    [InlineData(null, "GET", "nil", "new")]
    [InlineData("old", "GET", "\"old\"", "new")]
    [InlineData("old", "GET NX", "\"old\"", "old")]
    [InlineData(null, "GET NX", "nil", "new")]
    [InlineData(null, "XX GET", "nil", null)]
    public void Set_obeys_its_condition_and_with_get_always_returns_the_old_value(
        string? before, string options, string reply, string? after)
    {
        if (before is not null) _log.Do("SET", "k", before);
        Assert.Equal(reply, _log.Do(["SET", "k", "new", .. options.Split(' ')]));
        Assert.Equal(after, _log.Get("k"));
    }

    [Fact]
    public void Set_with_a_time_that_has_passed_removes_the_key()
    {
        _log.Do("SET", "k", "1");
        Assert.Equal("OK", _log.Do("SET", "k", "2", "PXAT", $"{_log.Timestamp}"));
        Assert.Null(_log.Get("k"));
        Assert.Equal(0, _log.State.Count);
    }

    [Theory]
    [InlineData(null, 5, "5", "5")]
    [InlineData("10", -15, "-5", "-5")]
    [InlineData("9223372036854775806", 1, "9223372036854775807", "9223372036854775807")]
    [InlineData("9223372036854775807", 1, Overflow, "9223372036854775807")]
    [InlineData("-9223372036854775808", -1, Overflow, "-9223372036854775808")]
    [InlineData("-1", long.MinValue, Overflow, "-1")]
    [InlineData("0", long.MinValue, "-9223372036854775808", "-9223372036854775808")]
    [InlineData("", 1, NotAnInteger, "")]
    [InlineData(" 1", 1, NotAnInteger, " 1")]
    [InlineData("1 ", 1, NotAnInteger, "1 ")]
    [InlineData("+1", 1, NotAnInteger, "+1")]
    [InlineData("01", 1, NotAnInteger, "01")]
    [InlineData("-0", 1, NotAnInteger, "-0")]
    [InlineData("-", 1, NotAnInteger, "-")]
    [InlineData("1.0", 1, NotAnInteger, "1.0")]
    [InlineData("9223372036854775808", 1, NotAnInteger, "9223372036854775808")]
    [InlineData("123456789012345678901", 1, NotAnInteger, "123456789012345678901")]
    public void IncrBy_accepts_only_canonical_integers(string? before, long increment, string reply, string after)
    {
        if (before is not null) _log.Do("SET", "k", before);
        Assert.Equal(reply, _log.Do("INCRBY", "k", $"{increment}"));
        Assert.Equal(after, _log.Get("k"));
    }

    [Theory]
    [InlineData(null, "1.5", "\"1.5\"")]
    [InlineData("10.50", "0.1", "\"10.6\"")]
    [InlineData("5.0e3", "2.0e2", "\"5200\"")]
    [InlineData("3", "-3.00", "\"0\"")]
    [InlineData("0.1", "0.2", "\"0.3\"")]
    [InlineData("abc", "1", NotAFloat)]
    [InlineData("7e28", "7e28", "-ERR increment would produce NaN or Infinity")]
    [InlineData("-7e28", "-7e28", "-ERR increment would produce NaN or Infinity")]
    public void IncrByFloat_is_exact(string? before, string increment, string reply)
    {
        if (before is not null) _log.Do("SET", "k", before);
        Assert.Equal(reply, _log.Do("INCRBYFLOAT", "k", increment));
    }

    [Fact]
    public void Increments_and_appends_keep_the_expiry()
    {
        _log.Do("SET", "k", "1", "PX", "500");
        _log.Do("INCR", "k");
        _log.Do("APPEND", "k", "0");
        _log.Do("SETRANGE", "k", "0", "3");
        _log.Do("INCRBYFLOAT", "k", "0.5");
        Assert.Equal("30.5", _log.Get("k"));
        Assert.Equal(_log.Timestamp + 500, Item("k").ExpireAt);
    }

    [Fact]
    public void Append_and_setrange_grow_a_value_up_to_the_limit_in_the_command()
    {
        Assert.Equal("3", RunWithValueLimit("APPEND", "k", "abc"));
        Assert.Equal("5", RunWithValueLimit("APPEND", "k", "de"));
        Assert.Equal(TooLarge, RunWithValueLimit("APPEND", "k", "f"));
        Assert.Equal("abcde", _log.Get("k"));
        Assert.Equal("5", RunWithValueLimit("SETRANGE", "k", "1", "XY"));
        Assert.Equal("aXYde", _log.Get("k"));
        Assert.Equal(TooLarge, RunWithValueLimit("SETRANGE", "k", "4", "XY"));
        Assert.Equal(TooLarge, RunWithValueLimit("SETRANGE", "k", $"{long.MaxValue}", "X"));
        Assert.Equal("5", RunWithValueLimit("SETRANGE", "k", "100", ""));
        Assert.Equal("0", RunWithValueLimit("SETRANGE", "none", "100", ""));
        Assert.Equal("4", RunWithValueLimit("SETRANGE", "gap", "2", "ab"));
        Assert.Equal("\0\0ab", _log.Get("gap"));
        Assert.Null(_log.Get("none"));
    }

    [Theory]
    [InlineData("", null, 100, "1", 100L)]
    [InlineData("", 50, 100, "1", 100L)]
    [InlineData("NX", null, 100, "1", 100L)]
    [InlineData("NX", 50, 100, "0", 50L)]
    [InlineData("XX", null, 100, "0", null)]
    [InlineData("XX", 50, 100, "1", 100L)]
    [InlineData("GT", null, 100, "0", null)]
    [InlineData("GT", 50, 100, "1", 100L)]
    [InlineData("GT", 100, 100, "0", 100L)]
    [InlineData("LT", null, 100, "1", 100L)]
    [InlineData("LT", 200, 100, "1", 100L)]
    [InlineData("LT", 50, 100, "0", 50L)]
    [InlineData("XX LT", null, 100, "0", null)]
    public void Expire_obeys_its_conditions(string conditions, int? before, int milliseconds, string reply, long? after)
    {
        _log.Do("SET", "k", "v");
        if (before is not null) _log.Do("PEXPIRE", "k", $"{before}");
        Assert.Equal(reply, _log.Do(
            ["PEXPIRE", "k", $"{milliseconds}", .. conditions.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
        Assert.Equal(after is null ? AkkaKv.Core.State.Item.NoExpiry : _log.Timestamp + after, Item("k").ExpireAt);
    }

    [Fact]
    public void Expire_in_the_past_removes_the_key_and_an_absent_key_returns_zero()
    {
        _log.Do("SET", "k", "v");
        Assert.Equal("1", _log.Do("EXPIRE", "k", "-1"));
        Assert.Null(_log.Get("k"));
        Assert.Equal("0", _log.Do("EXPIRE", "k", "10"));
        _log.Do("SET", "k", "v");
        Assert.Equal("1", _log.Do("PEXPIREAT", "k", "5"));
        Assert.Null(_log.Get("k"));
        _log.Do("SET", "k", "v");
        Assert.Equal("1", _log.Do("PEXPIREAT", "k", $"{long.MaxValue}"));
        Assert.Equal(long.MaxValue - 1, Item("k").ExpireAt);
        Assert.Equal("1", _log.Do("PERSIST", "k"));
        Assert.Equal("0", _log.Do("PERSIST", "k"));
        Assert.Equal("0", _log.Do("PERSIST", "none"));
    }

    [Fact]
    public void Entry_at_the_expiry_time_treats_the_key_as_absent_and_removes_it()
    {
        _log.Do("SET", "k", "v", "PX", "10");
        _log.Timestamp += 9;
        Assert.Equal("nil", _log.Do("SET", "k", "w", "NX"));
        _log.Timestamp += 1;
        Assert.Equal("v", _log.Get("k"));
        Assert.Equal("0", _log.Do("DEL", "k"));
        Assert.Equal(0, _log.State.Count);
        Assert.Equal("1", _log.Do("INCR", "k"));
    }

    [Fact]
    public void Expired_key_is_removed_only_if_it_is_unchanged()
    {
        _log.Do("SET", "a", "v", "PX", "10");
        _log.Do("SET", "b", "v", "PX", "20");
        var expired = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp + 9, 10, expired);
        Assert.Empty(expired);
        _log.State.CollectExpired(_log.Timestamp + 10, 10, expired);
        var version = Assert.Single(expired).Version;

        Assert.Equal("0", ExpireIfUnchanged("a", version));
        Assert.NotNull(_log.Get("a"));
        _log.Do("PERSIST", "a");
        _log.Timestamp += 15;
        Assert.Equal("0", ExpireIfUnchanged("a", version));
        Assert.NotNull(_log.Get("a"));
        _log.Do("PEXPIRE", "a", "1");
        _log.Timestamp += 1;
        Assert.Equal("1", ExpireIfUnchanged("a", Item("a").Version));
        Assert.Null(_log.Get("a"));
        Assert.Equal("0", ExpireIfUnchanged("a", version));
    }

    [Fact]
    public void Del_counts_existing_keys()
    {
        _log.Do("MSET", "a", "1", "b", "1");
        Assert.Equal("2", _log.Do("DEL", "a", "none", "b", "a"));
        Assert.Equal(0, _log.State.Count);
    }

    [Theory]
    [InlineData(null, "IFEQ v", "0")]
    [InlineData("v", "IFEQ v", "1")]
    [InlineData("w", "IFEQ v", "0")]
    [InlineData(null, "IFNE v", "0")]
    [InlineData("v", "IFNE v", "0")]
    [InlineData("w", "IFNE v", "1")]
    [InlineData("w", "", "1")]
    public void DelEx_compares(string? before, string condition, string reply)
    {
        if (before is not null) _log.Do("SET", "k", before);
        Assert.Equal(reply, _log.Do(["DELEX", "k", .. condition.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
        Assert.Equal(reply == "1" ? null : before, _log.Get("k"));
    }

    [Fact]
    public void Several_keys_are_set_all_or_none()
    {
        Assert.Equal("OK", _log.Do("MSET", "a", "1", "b", "2", "a", "3"));
        Assert.Equal("3", _log.Get("a"));
        Assert.Equal("0", _log.Do("MSETNX", "c", "1", "b", "9"));
        Assert.Null(_log.Get("c"));
        Assert.Equal("1", _log.Do("MSETNX", "c", "1", "d", "9"));
        Assert.Equal("0", _log.Do("MSETEX", "2", "c", "5", "e", "5", "XX"));
        Assert.Equal("1", _log.Do("MSETEX", "2", "c", "5", "d", "5", "XX", "PX", "7"));
        Assert.Equal("5", _log.Get("c"));
        Assert.Equal(_log.Timestamp + 7, Item("d").ExpireAt);
    }

    [Fact]
    public void Getex_and_getdel_return_the_value_and_apply_their_options()
    {
        Assert.Equal("nil", _log.Do("GETDEL", "k"));
        Assert.Equal("nil", _log.Do("GETEX", "k", "PX", "5"));
        _log.Do("SET", "k", "v");
        Assert.Equal("\"v\"", _log.Do("GETEX", "k", "PX", "5"));
        Assert.Equal(_log.Timestamp + 5, Item("k").ExpireAt);
        Assert.Equal("\"v\"", _log.Do("GETEX", "k"));
        Assert.Equal(_log.Timestamp + 5, Item("k").ExpireAt);
        Assert.Equal("\"v\"", _log.Do("GETEX", "k", "PERSIST"));
        Assert.Equal(AkkaKv.Core.State.Item.NoExpiry, Item("k").ExpireAt);
        Assert.Equal("\"v\"", _log.Do("GET", "k"));
        Assert.Equal("\"v\"", _log.Do("GETEX", "k", "PXAT", "1"));
        Assert.Null(_log.Get("k"));
        _log.Do("SET", "k", "v");
        Assert.Equal("\"v\"", _log.Do("GETDEL", "k"));
        Assert.Null(_log.Get("k"));
    }

    [Fact]
    public void Rename_and_copy_preserve_the_expiry()
    {
        Assert.Equal("-ERR no such key", _log.Do("RENAME", "a", "b"));
        Assert.Equal("0", _log.Do("COPY", "a", "b"));
        _log.Do("SET", "a", "1", "PX", "50");
        _log.Do("SET", "b", "2");
        Assert.Equal("OK", _log.Do("RENAME", "a", "a"));
        Assert.Equal("0", _log.Do("RENAMENX", "a", "a"));
        Assert.Equal("0", _log.Do("RENAMENX", "a", "b"));
        Assert.Equal("0", _log.Do("COPY", "a", "b"));
        Assert.Equal("2", _log.Get("b"));
        Assert.Equal("1", _log.Do("COPY", "a", "b", "REPLACE"));
        Assert.Equal("1", _log.Get("b"));
        Assert.Equal(_log.Timestamp + 50, Item("b").ExpireAt);
        Assert.Equal("OK", _log.Do("RENAME", "a", "c"));
        Assert.Null(_log.Get("a"));
        Assert.Equal(_log.Timestamp + 50, Item("c").ExpireAt);
        Assert.Equal("1", _log.Do("RENAMENX", "c", "d"));
        Assert.Equal(2, _log.State.Count);
    }

    [Fact]
    public void FlushAll_leaves_nothing()
    {
        for (var i = 0; i < 100; i++) _log.Do("SET", $"k{i}", "v", "PX", "5");
        Assert.Equal("OK", _log.Do("FLUSHALL"));
        Assert.Equal(0, _log.State.Count);
        Assert.Equal(AkkaKv.Core.State.Item.NoExpiry, _log.State.SoonestExpiry);
        Assert.Null(_log.Get("k1"));
        Assert.Equal("OK", _log.Do("SET", "k1", "again"));
        Assert.Equal("again", _log.Get("k1"));
    }

    [Theory]
    [InlineData("EXPIRE k 9223370399119966", "ERR invalid expire time in 'expire' command")]
    [InlineData("EXPIRE k -9223372036854776", "ERR invalid expire time in 'expire' command")]
    [InlineData("PEXPIRE k 9223372036854770000", "ERR invalid expire time in 'pexpire' command")]
    [InlineData("PEXPIREAT k 9223372036854775807", null)]
    [InlineData("SET k v PX 9223372036854775807", "ERR invalid expire time in 'set' command")]
    [InlineData("SET k v PXAT 0", "ERR invalid expire time in 'set' command")]
    [InlineData("INCRBYFLOAT k +inf", "ERR increment would produce NaN or Infinity")]
    [InlineData("INCRBYFLOAT k 1e300", "ERR increment would produce NaN or Infinity")]
    [InlineData("HINCRBYFLOAT k f -inf", "ERR value is NaN or Infinity")]
    [InlineData("SWAPDB a 1", "ERR invalid first DB index")]
    [InlineData("SWAPDB 99 b", "ERR invalid second DB index")]
    [InlineData("SWAPDB 1 99", "ERR DB index is out of range")]
    [InlineData("BITPOS k 0 a b WORD", "ERR syntax error")]
    [InlineData("BITPOS k 0 a b BIT", "ERR value is not an integer or out of range")]
    public void Invalid_numbers_return_the_errors_of_Redis(string command, string? error) =>
        Assert.Equal(error, Transcript.Validate(command));

    private Item Item(string key) => _log.State.Find(Bytes(key))!;

    private string ExpireIfUnchanged(string key, LogIndex version) =>
        _log.RunInternal(writer => writer.Add("EXPIREIFUNCHANGED", key, $"{version.Value}"));

    /// <summary>Runs a command as if it came from a server that limits values to five bytes.</summary>
    private string RunWithValueLimit(string name, params string[] arguments) => _log.Run(writer =>
    {
        writer.Begin(TestCommands.Find(name), arguments.Length, valueBytesMax: 5);
        foreach (var argument in arguments) writer.Add(Bytes(argument));
    });
}
