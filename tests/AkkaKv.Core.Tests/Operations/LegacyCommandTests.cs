using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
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

    [Fact]
    public void Read_outside_the_log_is_corrected_at_every_level()
    {
        var log = TestLog.AtLevel(FeatureLevel.V2);
        log.Do("SET", "k", "abc");
        var command = Encode("GETRANGE k 0 -5").Written;
        Assert.True(new OperationReader().TryRead(ref command, out var frame));
        using var reply = new ReplyWriter();

        frame.Operation.Read(frame.Arguments, log.State.Find("k"u8), reply, new Circumstances(1000));

        Assert.Equal("$1\r\na\r\n", TestLog.Text(reply.Written.Span));
    }

    private static string InTransaction(TestLog log, string command) => log.Run(writer => Transaction.Begin(writer, Encode(command), 0));

    private static OperationWriter Encode(string command)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        return writer;
    }
}
