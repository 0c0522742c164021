using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>The feature level of an entry selects the released or the corrected behaviour, on every path that runs a command.</summary>
public sealed class LegacyCommandTests
{
    [Theory]
    [InlineData(FeatureLevel.V2, "\"\"")]
    [InlineData(FeatureLevel.V3, "\"a\"")]
    public void Level_selects_the_behaviour_directly_in_transactions_and_in_scripts(int level, string expected)
    {
        var log = TestLog.AtLevel(level);
        log.Do("SET", "k", "abc");

        Assert.Equal(expected, log.Do("GETRANGE", "k", "0", "-5"));
        Assert.Equal($"[{expected.Trim('"')}]", InTransaction(log, "GETRANGE k 0 -5"));
        Assert.Equal(expected, log.Do("EVAL", "return redis.call('GETRANGE', 'k', 0, -5)", "0"));
    }

    [Theory]
    [InlineData(FeatureLevel.V2, 128, false)]
    [InlineData(FeatureLevel.V3, 128, true)]
    [InlineData(FeatureLevel.V3, 129, false)]
    public void Small_sorted_set_is_scanned_in_score_order_from_level_3(int level, int members, bool isOrdered)
    {
        var log = TestLog.AtLevel(level);
        for (var i = 0; i < members; i++) log.Do("ZADD", "z", $"{-i}", $"m{i}");
        var matching = Enumerable.Range(0, members).Reverse().Where(static i => i % 10 == 1).Select(static i => $"m{i}, {-i}");

        Assert.Equal(isOrdered, log.Do("ZSCAN", "z", "0", "MATCH", "*1", "COUNT", "1000") == $"[0, [{string.Join(", ", matching)}]]");
    }

    [Theory]
    [InlineData(FeatureLevel.V2, "\"listpack\"")]
    [InlineData(FeatureLevel.V3, "\"intset\"")]
    public void Set_of_integers_is_an_intset_from_level_3(int level, string encoding)
    {
        var log = TestLog.AtLevel(level);
        log.Do("SADD", "s", "1", "2");

        Assert.Equal(encoding, log.Do("OBJECT", "ENCODING", "s"));
    }

    [Fact]
    public void Read_outside_the_log_is_corrected_at_every_level()
    {
        var log = TestLog.AtLevel(FeatureLevel.V2);
        log.Do("SET", "k", "abc");
        var command = Encode("GETRANGE k 0 -5").Written;
        Assert.True(new OperationReader().TryRead(ref command, out var frame));
        using var reply = new ReplyWriter();

        frame.Operation.Read(frame.Arguments, log.State.Find("k"u8), reply, new ReadEnvironment(1000));

        Assert.Equal("$1\r\na\r\n", TestLog.Text(reply.Written.Span));
    }

    [Theory]
    [InlineData("HEXPIRE h 100 FIELDS 1 a NX")]
    [InlineData("ZUNIONSTORE to 1 z AGGREGATE COUNT")]
    [InlineData("INCREX k")]
    [InlineData("CONFIG SET maxmemory 1gb")]
    public void Leader_refuses_new_syntax_below_level_3(string command)
    {
        var request = new TestLog().RequestBytes(session: 1, sequence: 1, low: 1, writer => writer.Add(command.Split(' ')));

        Assert.False(RequestCodec.Validate(request.Span, new OperationReader(), Features.V2));
        Assert.True(RequestCodec.Validate(request.Span, new OperationReader(), Features.V3));
    }

    [Fact]
    public void Script_gets_the_validation_errors_of_its_level()
    {
        const string Script = "return redis.pcall('HEXPIRE', 'h', 100, 'FIELDS', 1, 'a', 'NX')";

        Assert.StartsWith("-ERR The `numfields`", TestLog.AtLevel(FeatureLevel.V2).Do("EVAL", Script, "1", "h"), StringComparison.Ordinal);
        Assert.Equal("[-2]", TestLog.AtLevel(FeatureLevel.V3).Do("EVAL", Script, "1", "h"));
    }

    [Theory]
    [InlineData(FeatureLevel.V2, true)]
    [InlineData(FeatureLevel.V3, false)]
    public void Requests_of_one_entry_share_their_random_numbers_only_below_level_3(int level, bool areEqual)
    {
        var log = TestLog.AtLevel(level);
        string[] members = [.. Enumerable.Range(0, 10_000).Select(number => $"m{number}")];
        log.Do(["SADD", "a", .. members]);
        log.Do(["SADD", "b", .. members]);

        var numbers = InOneEntry(log, sequence: 100, "EVAL return(math.random(2000000000)) 0", "EVAL return(math.random(2000000000)) 0");
        var popped = InOneEntry(log, sequence: 200, "SPOP a 3", "SPOP b 3");

        Assert.Equal(areEqual, numbers[0] == numbers[1]);
        Assert.Equal(areEqual, popped[0] == popped[1]);
    }

    internal static string InTransaction(TestLog log, string command) => log.Run(writer => Transaction.Begin(writer, Encode(command), 0));

    /// <summary>Applies each command as a request of its own, as if different clients had sent them together.</summary>
    private static List<string> InOneEntry(TestLog log, long sequence, params string[] commands)
    {
        var payload = commands.SelectMany((command, i) =>
            log.RequestBytes(log.Session, sequence + i, sequence, writer => writer.Add(command.Split(' '))).ToArray());
        var entry = log.NextEntry(payload.ToArray());
        var results = new Results();
        log.State.MarkPending(entry);
        log.State.Apply(entry, results);
        return results.Texts;
    }

    private static OperationWriter Encode(string command)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        return writer;
    }

    private sealed class Results : IResultSink
    {
        public List<string> Texts { get; } = [];

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
            Texts.Add(TestLog.ResultsText(results.Span));
    }
}
