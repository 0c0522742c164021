using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

[Trait("Speed", "Slow")]
public sealed class SortTests
{
    private readonly TestLog _log = new();

    [Fact]
    public void A_set_that_is_stored_or_read_by_a_script_is_alphabetical_from_level_6()
    {
        const string Setup = "SADD ids 5 3 9 1 20 100 42 = 7\nRPUSH l b 0x10 = 2\nRPUSH hex 0x10 2 = 2\nSET w_b 1 = OK";
        var log = TestLog.AtLevel(FeatureLevel.V5);
        Transcript.Verify(log, Setup);
        var unsorted = log.Do("SORT", "ids", "BY", "nosort");
        Transcript.Verify(log, $"""
            SORT ids BY nosort STORE to = 7
            LRANGE to 0 -1 = {unsorted}
            SORT l BY nosort BY w_* = [0x10, b]
            SORT hex = -ERR One or more scores can't be converted into double
            """);

        log.RaiseTo(FeatureLevel.V6);

        Transcript.Verify(log, """
            SORT ids BY nosort DESC LIMIT 1 3 STORE to = 3
            LRANGE to 0 -1 = [5, 42, 3]
            EVAL return(redis.call('sort_ro','ids','by','nosort','get','#')) 0 = [1, 100, 20, 3, 42, 5, 9]
            SORT ids BY nosort = [1, 3, 5, 9, 20, 42, 100]
            SORT l BY nosort BY w_* STORE to = 2
            LRANGE to 0 -1 = [b, 0x10]
            SORT hex = [2, 0x10]
            """);
    }

    [Theory]
    [InlineData("""
        RPUSH l 3 10 1.5 -2 10 = 5
        SORT l = [-2, 1.5, 3, 10, 10]
        SORT l DESC = [10, 10, 3, 1.5, -2]
        SORT l ALPHA = [-2, 1.5, 10, 10, 3]
        SORT_RO l ALPHA DESC = [3, 10, 10, 1.5, -2]
        SORT l LIMIT 1 2 = [1.5, 3]
        SORT l LIMIT 3 -1 = [10, 10]
        SORT l LIMIT 5 10 = []
        SORT l LIMIT -1 1 = [-2]
        SORT l BY nosort = [3, 10, 1.5, -2, 10]
        SORT l BY nosort DESC LIMIT 1 2 = [-2, 1.5]
        SORT none = []
        SORT none STORE l2 = 0
        """)]
    [InlineData("""
        SADD s 1 2 3 = 3
        MSET w_1 30 w_2 20 w_3 10 o_1 one o_2 two = OK
        HSET h_1 name uno size 5 = 2
        HSET h_3 size 4 = 1
        SORT s BY w_* = [3, 2, 1]
        SORT s BY w_* GET o_* GET # GET h_*->name = [nil, 3, nil, two, 2, nil, one, 1, uno]
        SORT s BY h_*->size DESC = [1, 3, 2]
        SORT s BY o_* ALPHA = [3, 1, 2]
        SORT s GET fixed = [nil, nil, nil]
        SORT s GET h_* = [nil, nil, nil]
        SORT s BY o_* = -ERR One or more scores can't be converted into double
        SORT s BY w_* GET o_* STORE to = 3
        TYPE to = list
        LRANGE to 0 -1 = [, two, one]
        SORT s BY w_* STORE s = 3
        LRANGE s 0 -1 = [3, 2, 1]
        SORT none STORE s = 0
        EXISTS s = 0
        """)]
    [InlineData("""
        ZADD z 3 a 2 b 1 c = 3
        SORT z ALPHA = [a, b, c]
        SORT z BY nosort = [c, b, a]
        SORT z BY nosort DESC LIMIT 0 2 = [a, b]
        SORT z = -ERR One or more scores can't be converted into double
        SET text 1 = OK
        SORT text = -WRONGTYPE Operation against a key holding the wrong kind of value
        """)]
    public void Elements_are_sorted_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("SORT l LIMIT 1", "ERR syntax error")]
    [InlineData("SORT l LIMIT a 1", "ERR value is not an integer or out of range")]
    [InlineData("SORT l BY", "ERR syntax error")]
    [InlineData("SORT l UP", "ERR syntax error")]
    [InlineData("SORT_RO l STORE to", "ERR syntax error")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    /// <summary>
    /// BY and GET patterns read keys that are not known in advance, so a reader cannot wait for them and must use the log.
    /// </summary>
    [Theory]
    [InlineData("SORT l DESC GET #", true)]
    [InlineData("SORT l BY nosort", true)]
    [InlineData("SORT_RO l BY w_*", false)]
    [InlineData("SORT_RO l GET w_*", false)]
    [InlineData("SORT l STORE to", false)]
    public void Only_single_key_sorts_bypass_the_log(string command, bool onlyReads) =>
        Assert.Equal(onlyReads, Read(command).Operation.IsReadOnly(Read(command).Arguments));

    [Theory]
    [InlineData("SORT l STORE to", "to")]
    [InlineData("SORT l BY store GET store STORE to", "to")]
    [InlineData("SORT l STORE first STORE to", "to")]
    [InlineData("SORT l BY store", null)]
    public void Store_destination_is_reported_as_a_key(string command, string? target)
    {
        var frame = Read(command);
        var index = frame.Operation.Keys.DestinationIn(frame.Arguments);
        Assert.Equal(target, index == 0 ? null : TestLog.Text(frame.Arguments[index]));
    }

    [Fact]
    public void Sort_beyond_the_work_limit_is_rejected()
    {
        for (var i = 0; i < 10; i++) _log.Do(["RPUSH", "l", .. Enumerable.Range(0, 20_000).Select(n => $"{n}")]);
        Assert.StartsWith("-ERR too much work", _log.Do("SORT", "l", "STORE", "to"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR too much work", _log.Do("SORT", "l", "BY", "nosort", "GET", "w_*"), StringComparison.Ordinal);
        _log.Do("SET", "long", new string('v', 8_000_000));
        var gets = Enumerable.Repeat(new[] { "GET", "lon*" }, 20).SelectMany(get => get);
        _log.Do("RPUSH", "g", "g");
        Assert.StartsWith("-ERR too much work", _log.Do(["SORT", "g", "ALPHA", .. gets]), StringComparison.Ordinal);
    }

    /// <summary>Comparing two long strings takes a millisecond, and a thousand short elements can refer to them.</summary>
    [Theory]
    [InlineData("SORT l ALPHA BY w_*")]
    [InlineData("SORT l ALPHA BY w_* LIMIT 0 1 STORE to")]
    public void Comparisons_of_long_strings_count_toward_the_work_limit(string command)
    {
        _log.Do("SET", "w_0", new string('v', 4_000_000));
        _log.Do("SET", "w_1", new string('v', 4_000_000));
        _log.Do(["RPUSH", "l", .. Enumerable.Range(0, 1_000).Select(n => $"{n * 7 % 5 % 2}")]);
        Assert.StartsWith("-ERR too much work", _log.Do(command.Split(' ')), StringComparison.Ordinal);
    }

    [Fact]
    public void Long_key_patterns_count_toward_the_work_limit()
    {
        _log.Do(["RPUSH", "l", .. Enumerable.Range(0, 20_000).Select(n => $"{n}")]);
        Assert.StartsWith("-ERR too much work", _log.Do("SORT", "l", "BY", new string('k', 60_000) + "*"), StringComparison.Ordinal);
    }

    private static OperationFrame Read(string command)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        ReadOnlySpan<byte> rest = writer.Take().Span;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        return frame;
    }
}
