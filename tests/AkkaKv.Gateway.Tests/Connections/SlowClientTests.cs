using System.Net;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tests.Routing;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that memory, not time, limits the clients that read slowly or pause, and that they cannot starve the others.</summary>
public class SlowClientTests : TransportTestBase
{
    private const int MiB = 1024 * 1024;
    private const string Parameter = "client-output-buffer-limit";
    private const string Defaults = "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60";

    [Fact]
    public void Only_unauthenticated_clients_have_a_deadline()
    {
        using var fixture = Open(static settings => settings with
        {
            UnauthenticatedDeadline = TimeSpan.FromMilliseconds(100),
            SentinelEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
        });
        var (producer, reader) = (fixture.Connect(), fixture.Connect());
        reader.Run("SETRANGE a 7999999 x => 8000000", "CONFIG SET requirepass secret => OK");
        reader.Send("GET a\r\n");
        producer.Send("*2\r\n$4\r\nECHO\r\n$5\r\nva");
        AwaitOutput(fixture);

        var stranger = fixture.Connect(fixture.Context.Sentinel!.Endpoint);
        stranger.Send("*1\r\n$4\r\nPI");
        Assert.Equal("", stranger.ReadToEnd());

        producer.Send("lue\r\n");
        Assert.Equal("value", producer.Read().Text);
        Assert.Equal(8_000_000, reader.Read().Bytes.Length);
    }

    [Fact]
    public void Limits_are_set_and_reported_as_in_Redis()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        (string Value, string Error)[] invalid =
        [
            ("pubsub 1 2", "Wrong number of arguments"), ("normal 0 0 0 ", "Wrong number of arguments"),
            ("master 1 2 3", "Invalid client class specified"), ("pubsub x 2 3", "Error in hard, soft or soft_seconds setting"),
            ("pubsub 1 -2 3", "Error in hard, soft or soft_seconds setting"),
            ("normal 1 1 1 pubsub 1 2 -3", "Error in hard, soft or soft_seconds setting"),
        ];
        Assert.All(invalid, row => Assert.Equal(
            $"-ERR CONFIG SET failed (possibly related to argument '{Parameter}') - {row.Error} in buffer limit configuration.",
            client.Do("CONFIG", "SET", Parameter, row.Value)));
        client.Run($"CONFIG GET {Parameter} => [{Parameter}, {Defaults}]");

        Assert.Equal("OK", client.Do("CONFIG", "SET", Parameter, "PUBSUB 1K 2Kb 3"));
        Assert.Equal("OK", client.Do("CONFIG", "SET", Parameter, "replica 1g 1b 0 normal 5MB 0 0"));
        client.Run($"CONFIG GET {Parameter} => [{Parameter}, normal 5242880 0 0 slave 1000000000 1 0 pubsub 1000 2048 3]");
    }

    [Theory]
    [InlineData("normal 1mb 0 0", "GET a")]
    [InlineData("normal 0 1mb 0", "GET a")]
    [InlineData("pubsub 0 1mb 0", "SUBSCRIBE c")]
    public void Client_at_a_limit_of_its_class_is_disconnected(string limit, string command)
    {
        using var fixture = Open();
        var (stalled, other) = (fixture.Connect(), fixture.Connect());
        other.Run("SETRANGE a 7999999 x => 8000000");
        Assert.Equal("OK", other.Do("CONFIG", "SET", Parameter, limit));
        stalled.Send(command + "\r\n");
        if (command == "SUBSCRIBE c")
        {
            stalled.Read();
            Assert.Equal("1", other.Do("PUBLISH", "c", new string('v', 8_000_000)));
        }

        AwaitStatistic(other, "client_output_buffer_limit_disconnections:1");
        Assert.InRange(stalled.ReadToEnd().Length, 0, 7_999_999);
    }

    [Fact]
    public void Limits_count_the_bytes_that_a_subscriber_receives()
    {
        using var fixture = Open();
        using var subscriber = new ProcessorClient(fixture.Context);
        var wireBytes = "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n".Length;
        subscriber.Execute(["CONFIG", "SET", Parameter, $"pubsub {(100 * wireBytes) + 1} 0 0"], ["SUBSCRIBE", "c"]);
        for (var i = 0; i < 100; i++)
            fixture.Context.Channels.Publish(ChannelKind.Channel, "c"u8, "m"u8);
        Assert.Equal(100 * wireBytes, subscriber.State.PendingOutputBytes);
        Assert.Equal(fixture.Context.ClientMemory.BufferBytes, subscriber.State.HeldBytes - subscriber.State.Memory.KeptBytes);

        fixture.Context.Channels.Publish(ChannelKind.Channel, "c"u8, "m"u8);
        Assert.NotNull(subscriber.State.DropReason);
    }

    /// <summary>A holder is its name and its percentage of the limit, followed by s if it is stalled, or by e if it is exempt.</summary>
    [Theory]
    [InlineData("a10 b60 c40", "bca")]
    [InlineData("a10s b95", "ba")]
    [InlineData("a10s b11s c9s d75", "badc")]
    [InlineData("a70e b20 c15", "bc")]
    [InlineData("a50e b40e c15", "ac")]
    public void Largest_clients_are_evicted_first_unless_others_hold_their_memory_for_good(string holders, string order)
    {
        var all = holders.Split(' ').Select(static text => new MemoryHolder<char>(
            text[0], long.Parse(text[1..].TrimEnd('s', 'e'), provider: null), text[^1] == 's', text[^1] == 'e', []));
        Assert.Equal(order, string.Concat(EvictionOrder.Of(all, 100)));
    }

    [Theory]
    [InlineData(1_000, "z")]
    [InlineData(2_000, "abcz")]
    public void Backlog_that_stalled_subscribers_share_counts_once(int messageBytes, string firstVictims)
    {
        var message = ClientMessage.Of("message", null, "c"u8, new byte[messageBytes]);
        var subscribers = "abc".Select(name => new MemoryHolder<char>(name, message.Bytes, IsStalled: true, IsExempt: false, [message]));
        var order = EvictionOrder.Of([.. subscribers, new MemoryHolder<char>('z', 9_000, IsStalled: false, IsExempt: false, [])], 10_000);
        Assert.StartsWith(firstVictims, string.Concat(order), StringComparison.Ordinal);
    }

    [Fact]
    public void Quiet_subscriber_is_not_stalled_by_the_arrival_of_a_message()
    {
        using var fixture = Open();
        var charge = new MemoryCharge(fixture.Context.ClientMemory);
        charge.Set(requestBytes: 0, outputBytes: 0, keptBytes: 100);
        charge.OnAwaitingClient(traffic: 50, now: 1_000);
        Assert.True(charge.IsIdle);

        charge.Set(requestBytes: 0, outputBytes: 1, keptBytes: 100);
        charge.OnAwaitingClient(traffic: 60, now: 9_000);
        charge.OnAwaitingClient(traffic: 70, now: 9_500);
        Assert.Equal((false, 9_000), (charge.IsIdle, charge.LastProgressAt));
    }

    /// <summary>A large message has left the subscriber's queue while it is being sent, and still counts.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Subscriber_that_holds_the_most_is_evicted_unless_it_is_exempt(bool isExempt)
    {
        using var fixture = Open(static settings => settings with { ClientBytesMax = 26 * MiB, Time = new TestClock() });
        var (subscriber, reader, other) = (fixture.Connect(), fixture.Connect(), fixture.Connect());
        subscriber.Run($"CLIENT NO-EVICT {(isExempt ? "ON" : "OFF")} => OK", "SUBSCRIBE c => [subscribe, c, 1]");
        other.Run("SETRANGE a 6999999 x => 7000000");
        for (var i = 0; i < 2; i++)
            Assert.Equal(1, fixture.Context.Channels.Publish(ChannelKind.Channel, "c"u8, new byte[8_000_000]));
        AwaitOutput(fixture);
        reader.Send("MGET a a\r\n");

        Assert.True(SpinWait.SpinUntil(() => fixture.Context.ClientMemory.Reservations.Count == 1, RawClient.Timeout));
        fixture.Advance(fixture.Context.Settings.StallTime);
        if (isExempt)
            Assert.All([subscriber.Read(), subscriber.Read()], static message => Assert.Equal(8_000_000, message.Items[^1].Bytes.Length));
        else
            Assert.InRange(subscriber.ReadToEnd().Length, 0, 6_999_999);

        Assert.Equal(7_000_000, reader.Read().Items[^1].Bytes.Length);
        AwaitStatistic(other, $"evicted_clients:{(isExempt ? 0 : 1)}");
    }

    [Theory]
    [InlineData("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3145728\r\n", "")]
    [InlineData("MULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2097152\r\n", "\r\n")]
    [InlineData("CLIENT NO-EVICT ON\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$5000000\r\n", "")]
    [InlineData("CLIENT NO-EVICT ON\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3500000\r\n", "", true)]
    public void Client_that_stalls_in_a_long_request_or_transaction_makes_room_for_another(string head, string tail, bool isSpared = false)
    {
        using var fixture = Open(settings => settings with
        {
            ClientBytesMax = 6 * MiB,
            StallTime = TimeSpan.FromMilliseconds(200),
            MemoryWait = isSpared ? TimeSpan.FromSeconds(1) : RawClient.Timeout,
        });
        var (stalled, other) = (fixture.Connect(), fixture.Connect());
        stalled.Send(head + new string('v', 2 * MiB) + tail);
        Assert.True(SpinWait.SpinUntil(
            () => fixture.Context.Clients.All.Any(
                static client => client.Connection.Status is { AwaitsClient: true, BytesReceived: > 2 * MiB }),
            RawClient.Timeout));

        Assert.StartsWith(isSpared ? "-OOM" : "OK", other.Do("SET", "b", new string('v', 3 * MiB)), StringComparison.Ordinal);
        AwaitStatistic(other, $"evicted_clients:{(isSpared ? 0 : 1)}");
        if (!isSpared)
            stalled.ReadToEnd();
    }

    /// <summary>Without reading on, the server and a client that sends its whole pipeline first would deadlock.</summary>
    [Fact]
    public void Pipeline_that_needs_the_memory_of_a_stalled_client_gets_it()
    {
        using var fixture = Open(
            static settings => settings with { ClientBytesMax = 32 * MiB, StallTime = TimeSpan.FromMilliseconds(100) });
        var (stalled, client) = (fixture.Connect(), fixture.Connect());
        stalled.Run("SETRANGE a 7999999 x => 8000000");
        stalled.Send("MGET a a a\r\n");
        AwaitOutput(fixture);

        var text = new string('v', 10_000);
        for (var i = 0; i < 2_400; i++)
            client.Send($"*2\r\n$4\r\nECHO\r\n$10000\r\n{text}\r\n");

        // The server's socket can hold much of the pipeline. Reading at once could then end the shortage without an eviction.
        AwaitStatistic(fixture.Connect(), "evicted_clients:1");
        for (var i = 0; i < 2_400; i++)
            client.Expect($"$10000\r\n{text}\r\n");
        AwaitStatistic(client, "evicted_clients:1");
    }

    /// <summary>Waits until a large reply or message is being sent to a client.</summary>
    private static void AwaitOutput(GatewayFixture fixture) => Assert.True(SpinWait.SpinUntil(
        () => fixture.Context.Clients.All.Any(static client => client.Connection.Status.UnsentBytes > 0), RawClient.Timeout));

    private static void AwaitStatistic(RawClient client, string line) => Assert.True(
        SpinWait.SpinUntil(() => client.Do("INFO", "stats").Contains($"\n{line}\r", StringComparison.Ordinal), RawClient.Timeout));
}
