namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that long requests share a budget, and that those which do not fit get an error and keep their connection.</summary>
public sealed class RequestBudgetTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private static readonly string Value = new('v', 3 * MiB);

    private readonly GatewayFixture _fixture = new(static settings => settings with { RequestBufferBytesMax = 4 * MiB });

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Request_beyond_the_budget_is_skipped_between_its_neighbours()
    {
        var client = _fixture.Connect();
        client.Send($"INCR n\r\n*5\r\n$4\r\nMSET\r\n$1\r\na\r\n{Bulk(Value)}$1\r\nb\r\n{Bulk(Value)}INCR n\r\n");

        Assert.Equal("1", client.Read().Text);
        AssertOutOfMemory(client.Read().Text);
        Assert.Equal("2", client.Read().Text);
        client.Run("EXISTS a b => 0");
        Assert.Equal("OK", client.Do("SET", "a", Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Memory_is_claimed_until_the_reply_or_the_disconnection(bool disconnects)
    {
        var (first, second) = (_fixture.Connect(), _fixture.Connect());
        var id = first.Do("CLIENT", "ID");
        using var held = _fixture.Replica.LargeSubmissions = [];
        first.Send($"*3\r\n$3\r\nSET\r\n$1\r\na\r\n{Bulk(Value)}");
        Assert.True(held.TryTake(out var request, RawClient.Timeout));
        _fixture.Replica.LargeSubmissions = null;

        AssertOutOfMemory(second.Do("SET", "b", Value));
        second.Run("SET short v => OK");
        if (disconnects)
            second.Run($"CLIENT KILL ID {id} => 1");
        else
            request.Sink.OnReply(new Core.ClientReply(Core.ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));
        Assert.True(SpinWait.SpinUntil(() => second.Do("SET", "b", Value) == "OK", RawClient.Timeout));
    }

    [Theory]
    [InlineData(2, 3 * MiB)]
    [InlineData(12, MiB / 2)]
    public void Transaction_beyond_the_budget_is_aborted(int commands, int valueBytes)
    {
        var client = _fixture.Connect();
        client.Run("MULTI => OK");
        var replies = Enumerable.Range(0, commands).Select(i => client.Do("SET", $"{i}", Value[..valueBytes])).ToList();

        AssertOutOfMemory(replies.Single(static reply => reply != "QUEUED"));
        Assert.Contains("EXECABORT", client.Do("EXEC"), StringComparison.Ordinal);
        Assert.Equal("OK", client.Do("SET", "a", Value));
    }

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private static void AssertOutOfMemory(string reply) => Assert.Matches("^-?OOM .*max-command-memory", reply);
}
