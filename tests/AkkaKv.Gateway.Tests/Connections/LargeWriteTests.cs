using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that multi-megabyte writes are queued rather than rejected, and that they do not delay other clients.</summary>
public class LargeWriteTests : TransportTestBase
{
    private const int Writers = 12;

    private static readonly string Value = new('v', 1_500_000);
    private static readonly string Set = $"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${Value.Length}\r\n{Value}\r\n";

    [Fact]
    public void Other_clients_are_served_while_large_writes_wait_and_all_complete()
    {
        using var fixture = Open(settings => settings with { Threads = 1 });
        using var held = fixture.Replica.LargeSubmissions = [];
        var writers = Enumerable.Range(0, Writers).Select(_ => fixture.Connect()).ToArray();
        foreach (var writer in writers)
            writer.Send(Set);

        var other = fixture.Connect();
        for (var i = 1; i <= writers.Length; i++)
        {
            Assert.Equal($"{i}", other.Do("INCR", "n"));
            Assert.True(held.TryTake(out var request, RawClient.Timeout));
            request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));
        }

        Assert.All(writers, static writer => writer.Expect("+OK\r\n"));
    }

    [Fact]
    public void Clients_with_large_writes_in_flight_can_be_killed()
    {
        using var fixture = Open();
        using var held = fixture.Replica.LargeSubmissions = [];
        for (var i = 0; i < Writers; i++)
            fixture.Connect().Send(Set);
        Assert.True(SpinWait.SpinUntil(() => held.Count == Writers, RawClient.Timeout));
        fixture.Replica.LargeSubmissions = null;

        var other = fixture.Connect();
        Assert.Equal($"{Writers}", other.Do("CLIENT", "KILL", "TYPE", "normal"));
        Assert.Equal("OK", other.Do("SET", "k", Value));
    }

    [Theory]
    [InlineData("", "SET k # NX XX", "ERR syntax error")]
    [InlineData("", "SET # v", "ERR key")]
    [InlineData("MULTI", "SET k #", "QUEUED")]
    [InlineData("MULTI", "SET # v", "ERR key")]
    public void Large_command_that_does_not_reach_the_log_gets_its_reply(string before, string command, string reply)
    {
        using var fixture = Open();
        var client = fixture.Connect();
        if (before.Length > 0)
            Assert.Equal("OK", client.Do(before));
        Assert.Contains(reply, client.Do(command.Replace("#", Value, StringComparison.Ordinal).Split(' ')), StringComparison.Ordinal);
    }

    [Fact]
    public void Long_and_short_commands_keep_their_order_in_pipelines_and_transactions()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        var both = $"APPEND k a\r\n{Set}APPEND k b\r\n{Set}APPEND k cc\r\n";
        var replies = $"+OK\r\n:{Value.Length + 1}\r\n+OK\r\n:{Value.Length + 2}\r\n";

        client.Send($"{both}MULTI\r\n{both}EXEC\r\n");

        client.Expect($":1\r\n{replies}+OK\r\n{string.Concat(Enumerable.Repeat("+QUEUED\r\n", 5))}");
        client.Expect($"*5\r\n:{Value.Length + 3}\r\n{replies}");
        Assert.Equal(Value + "cc", client.Do("GET", "k"));
    }
}
