using System.Text;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests clients that send a whole pipeline before they read. They cost about the smaller of their requests and replies.</summary>
public class UnreadPipelineTests : TransportTestBase
{
    private const int MiB = 1024 * 1024;

    /// <summary>The replies to this many reads of <see cref="Value"/> exceed the socket's buffers.</summary>
    private const int FillingReads = 90;

    private static readonly string Value = new('v', 64 * 1024);
    private static readonly string ValueReply = Bulk(Value);

    /// <summary>The requests take twice the memory for clients. Each step increments a counter, which shows the order of replies.</summary>
    [Theory]
    [InlineData("write")]
    [InlineData("long write")]
    [InlineData("read")]
    [InlineData("transaction")]
    [InlineData("wait")]
    [InlineData("login")]
    [InlineData("half-close")]
    public void Long_requests_with_short_replies_are_executed_before_the_client_reads(string kind)
    {
        using var fixture = Open(WithMemory(32 * MiB));
        var (client, other) = (FillSocket(fixture), fixture.Connect());
        if (kind == "login")
            other.Run("ACL SETUSER default >secret => OK");
        var text = kind == "long write" ? new string('w', MiB) : Value;
        var steps = 64 * MiB / text.Length;
        var set = RawClient.Wire("SET", "b", text);
        (string Request, string Reply) Step(int i) => kind switch
        {
            "read" => (RawClient.Wire("EXISTS", text) + "INCR n\r\n", $":0\r\n:{i}\r\n"),
            "transaction" => ($"MULTI\r\n{set}INCR n\r\nEXEC\r\n", $"+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:{i}\r\n"),
            "wait" when i % 128 == 0 => ($"CLIENT PAUSE 20 WRITE\r\n{set}INCR n\r\n", $"+OK\r\n+OK\r\n:{i}\r\n"),
            "login" when i % 128 == 0 => ($"RESET\r\nAUTH secret\r\n{set}INCR n\r\n", $"+RESET\r\n+OK\r\n+OK\r\n:{i}\r\n"),
            _ => (set + "INCR n\r\n", $"+OK\r\n:{i}\r\n"),
        };

        for (var i = 1; i <= steps; i++)
            client.Send(Step(i).Request);
        if (kind == "half-close")
            client.EndSending();
        Assert.True(SpinWait.SpinUntil(() => other.Do("GET", "n") == $"{steps}", RawClient.Timeout));

        ExpectFilling(client);
        for (var i = 1; i <= steps; i++)
            client.Expect(Step(i).Reply);
        Assert.Equal(kind == "half-close" ? "" : "PONG", kind == "half-close" ? client.ReadToEnd() : client.Do("PING"));
        Assert.Equal(0, other.Info("stats", "evicted_clients"));
    }

    /// <summary>The requests take five eighths of the memory for clients.</summary>
    [Fact]
    public void Short_requests_with_long_replies_wait_for_the_client_to_read()
    {
        const int Reads = 1_500_000;
        using var fixture = Open(WithMemory(16 * MiB));
        var client = FillSocket(fixture);
        var requests = Repeat("GET a\r\n", Reads);
        client.Send(requests);

        var state = StateOf(fixture);
        Assert.True(SpinWait.SpinUntil(
            () => state.Connection.Status is { AwaitsClient: true } status && status.BytesReceived > requests.Length, RawClient.Timeout));
        Assert.InRange(state.HeldBytes, requests.Length * 9 / 10, requests.Length + (5 * MiB));
        for (var i = 0; i < 3 * FillingReads; i++)
            client.Expect(ValueReply);
    }

    /// <summary>The long value stays in its writer, the long message is copied, and both keep their places.</summary>
    [Fact]
    public void Long_replies_and_pushes_stay_whole_and_in_order()
    {
        const int Steps = 400;
        using var fixture = Open(WithMemory(24 * MiB));
        var (client, other) = (FillSocket(fixture, "HELLO 3", "SUBSCRIBE c", "CLIENT TRACKING ON"), fixture.Connect());
        other.Run("SETRANGE long 1999999 x => 2000000");
        for (var i = 1; i <= Steps; i++)
        {
            client.Send((i % 200 == 0 ? "GET long\r\n" : "GET n\r\n") + RawClient.Wire("SET", "b", Value) + "INCR n\r\n");
            if (i % 100 == 0)
                Assert.Equal("1", other.Do("PUBLISH", "c", $"{i}{Value}"));
        }

        var (replies, messages, invalidations) = (new List<string>(), new List<string>(), 0);
        while (replies.Count < FillingReads + (3 * Steps) || messages.Count < Steps / 100)
        {
            var reply = client.Read();
            if (reply is { Items: [{ Text: "invalidate" }, _] })
                invalidations++;
            else if (reply is { Items: [{ Text: "message" }, _, var message] })
                messages.Add(message.Text);
            else
                replies.Add(reply.Bytes.Length > 100 ? $"{reply.Bytes.Length} bytes" : $"{reply}");
        }

        var steps = Enumerable.Range(1, Steps).SelectMany(static i => new[] { i % 200 == 0 ? "2000000 bytes" : $"{i - 1}", "OK", $"{i}" });
        Assert.Equal([.. Enumerable.Repeat($"{Value.Length} bytes", FillingReads), .. steps], replies);
        Assert.True(messages.SequenceEqual(Enumerable.Range(1, Steps / 100).Select(static i => $"{100 * i}{Value}")));
        Assert.InRange(invalidations, 1, Steps);
    }

    [Fact]
    public void Pipeline_can_be_sent_whole_while_one_of_its_commands_is_blocked()
    {
        const int Writes = 200;
        using var fixture = Open();
        var (client, other) = (FillSocket(fixture), fixture.Connect());
        var writes = Repeat(RawClient.Wire("SET", "b", Value), Writes);
        client.Send(writes + "BLPOP list 0\r\n" + writes);

        ExpectFilling(client);
        client.Expect(Repeat("+OK\r\n", Writes));
        other.Run("RPUSH list x => 1");
        Assert.Equal("[list, x]", client.Read().ToString());
        client.Expect(Repeat("+OK\r\n", Writes));
    }

    [Fact]
    public void Blocked_client_that_never_reads_is_evicted_for_another_command()
    {
        using var fixture = Open(WithMemory(32 * MiB));
        var (client, other) = (fixture.Connect(), fixture.Connect());
        client.Socket.ReceiveBufferSize = 256 * 1024;
        other.Run("SETRANGE long 7999999 x => 8000000");
        client.Send(Repeat(RawClient.Wire("ECHO", Value) + RawClient.Wire("EXISTS", Value), 400) + "BLPOP list 0\r\n");
        Assert.True(SpinWait.SpinUntil(() => StateOf(fixture).LastCommand?.Name == "blpop", RawClient.Timeout));

        other.Send("MGET long long\r\n");
        Assert.Equal([8_000_000, 8_000_000], other.Read().Items.Select(static item => item.Bytes.Length));
        Assert.True(SpinWait.SpinUntil(() => other.Info("stats", "evicted_clients") == 1, RawClient.Timeout));
    }

    [Fact]
    public void Command_that_needs_the_memory_of_earlier_replies_waits_for_the_client_to_read()
    {
        const int Echoes = 200, Lookups = 400;
        using var fixture = Open(WithMemory(42 * MiB));
        var (client, other) = (FillSocket(fixture), fixture.Connect());
        other.Run("SETRANGE long 7999999 x => 8000000");
        var request = RawClient.Wire("ECHO", Value[..16_000]);
        client.Send(Repeat(request, Echoes) + Repeat(RawClient.Wire("EXISTS", Value), Lookups) + "MGET long long long long\r\n");
        var state = StateOf(fixture);
        Assert.True(SpinWait.SpinUntil(
            () => state.LastCommand?.Name == "mget" && state.Connection.Status.AwaitsClient, RawClient.Timeout));

        ExpectFilling(client);
        client.Expect(Repeat(Bulk(Value[..16_000]), Echoes) + Repeat(":0\r\n", Lookups));
        Assert.Equal(Enumerable.Repeat(8_000_000, 4), client.Read().Items.Select(static item => item.Bytes.Length));
    }

    [Theory]
    [InlineData("normal 0 0 0", "evicted_clients")]
    [InlineData("normal 2mb 0 0", "client_output_buffer_limit_disconnections")]
    public void Client_that_never_reads_is_disconnected_and_its_memory_is_freed(string limit, string statistic)
    {
        using var fixture = Open(WithMemory(8 * MiB));
        var (client, other) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", other.Do("CONFIG", "SET", "client-output-buffer-limit", limit));
        var (memory, request) = (fixture.Context.ClientMemory, Encoding.ASCII.GetBytes(RawClient.Wire("ECHO", Value)));
        Assert.Throws<IOException>(() =>
        {
            for (var i = 0; i < 2_000; i++)
            {
                client.Send(request);
                Assert.InRange(memory.Bytes, 0, memory.Limit + MiB);
            }
        });

        Assert.True(SpinWait.SpinUntil(() => memory.BufferBytes == 0, RawClient.Timeout));
        Assert.True(SpinWait.SpinUntil(() => other.Info("stats", statistic) == 1, RawClient.Timeout));
    }

    private static Func<GatewaySettings, GatewaySettings> WithMemory(int bytes) =>
        settings => settings with { ClientBytesMax = bytes, StallTime = TimeSpan.FromMilliseconds(50) };

    /// <summary>Returns the fixture's first client, which has requested more replies than its socket holds.</summary>
    private static RawClient FillSocket(GatewayFixture fixture, params string[] setup)
    {
        var client = fixture.Connect();
        client.Socket.ReceiveBufferSize = 256 * 1024;
        client.Require("MSET", "a", Value, "n", "0");
        Array.ForEach(setup, command => client.Require(command.Split(' ')));
        client.Send(Repeat("GET a\r\n", FillingReads));
        return client;
    }

    private static void ExpectFilling(RawClient client)
    {
        for (var i = 0; i < FillingReads; i++)
            client.Expect(ValueReply);
    }

    private static ClientState StateOf(GatewayFixture fixture) => fixture.Context.Clients.All.MinBy(static client => client.Id)!;

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
