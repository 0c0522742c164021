using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests;

/// <summary>Who writes megabytes stands in line with his like: none of them is refused for that, and nobody else waits.</summary>
public sealed class LongWriteTests
{
    private const int TurnsMax = 4;

    private static readonly string Value = new('v', 1_500_000);
    private static readonly string Set = $"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${Value.Length}\r\n{Value}\r\n";

    [Fact]
    public void A_few_are_under_way_at_a_time_and_all_have_their_turn()
    {
        using var fixture = new GatewayFixture(settings => settings with { Threads = 1 });
        using var held = fixture.Replica.LongSubmissions = [];
        var writers = Enumerable.Range(0, 3 * TurnsMax).Select(_ => fixture.Connect()).ToArray();
        foreach (var writer in writers)
            writer.Send(Set);

        var other = fixture.Connect();
        for (var i = 1; i <= writers.Length; i++)
        {
            Assert.Equal($"{i}", other.Do("INCR", "n"));
            Assert.True(held.TryTake(out var request, RawClient.Patience));
            Assert.InRange(held.Count, 0, TurnsMax - 1);
            Assert.True(request.Frame.Span.Overlaps(request.Commands.Span), "The replica would have to copy it.");
            request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));
        }

        Assert.All(writers, static writer => writer.Expect("+OK\r\n"));
    }

    [Fact]
    public void Who_is_hung_up_on_keeps_no_turn_wherever_he_stands()
    {
        using var fixture = new GatewayFixture();
        using var held = fixture.Replica.LongSubmissions = [];
        for (var i = 0; i < 3 * TurnsMax; i++)
            fixture.Connect().Send(Set);
        Assert.True(SpinWait.SpinUntil(() => held.Count == TurnsMax, RawClient.Patience));
        fixture.Replica.LongSubmissions = null;

        var other = fixture.Connect();
        Assert.Equal($"{3 * TurnsMax}", other.Do("CLIENT", "KILL", "TYPE", "normal"));
        Assert.Equal("OK", other.Do("SET", "k", Value));
    }

    [Theory]
    [InlineData("", "SET k # NX XX", "ERR syntax error")]
    [InlineData("", "SET # v", "ERR key")]
    [InlineData("MULTI", "SET k #", "QUEUED")]
    [InlineData("MULTI", "SET # v", "ERR key")]
    public void Who_is_answered_without_the_log_keeps_no_turn(string before, string command, string reply)
    {
        using var fixture = new GatewayFixture();
        for (var i = 0; i <= TurnsMax; i++)
        {
            var client = fixture.Connect();
            if (before.Length > 0)
                Assert.Equal("OK", client.Do(before));
            Assert.Contains(reply, client.Do(command.Replace("#", Value, StringComparison.Ordinal).Split(' ')), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Who_takes_no_replies_keeps_no_turn()
    {
        using var fixture = new GatewayFixture();
        var other = fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "k", new string('o', 8_000_000)));
        for (var i = 0; i <= TurnsMax; i++)
        {
            var deaf = fixture.Connect();
            Assert.Equal("1", other.Do("COPY", "k", "d", "REPLACE"));
            deaf.Send($"*3\r\n$6\r\nGETSET\r\n$1\r\nd\r\n${Value.Length}\r\n{Value}\r\n");
            deaf.Expect("$8000000\r\n");
        }

        Assert.Equal("OK", other.Do("SET", "k", Value));
    }

    [Fact]
    public void Long_and_short_commands_keep_their_order_in_pipelines_and_transactions()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        var both = $"APPEND k a\r\n{Set}APPEND k b\r\n{Set}APPEND k cc\r\n";
        var replies = $"+OK\r\n:{Value.Length + 1}\r\n+OK\r\n:{Value.Length + 2}\r\n";

        client.Send($"{both}MULTI\r\n{both}EXEC\r\n");

        client.Expect($":1\r\n{replies}+OK\r\n{string.Concat(Enumerable.Repeat("+QUEUED\r\n", 5))}");
        client.Expect($"*5\r\n:{Value.Length + 3}\r\n{replies}");
        Assert.Equal(Value + "cc", client.Do("GET", "k"));
    }
}
