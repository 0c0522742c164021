using System.Globalization;
using System.Text;
using AkkaKv.Core.Access;

namespace AkkaKv.Gateway.Tests.Connections;

public class ClientConnectionTests : TransportTestBase
{
    [Fact]
    public void Replies_keep_the_order_of_requests_and_a_read_sees_the_writes_before_it()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        var wire = new StringBuilder();
        var expected = new StringBuilder();
        for (var i = 0; i < 500; i++)
        {
            wire.Append(CultureInfo.InvariantCulture, $"SET k {i}\r\nINCR n\r\nGET k\r\nPING\r\nFOO\r\nSET k\r\nMGET k n\r\n");
            expected.Append(CultureInfo.InvariantCulture, $"+OK\r\n:{i + 1}\r\n${Digits(i)}\r\n{i}\r\n+PONG\r\n");
            expected.Append("-ERR unknown command 'FOO', with args beginning with: \r\n");
            expected.Append("-ERR wrong number of arguments for 'set' command\r\n");
            expected.Append(CultureInfo.InvariantCulture, $"*2\r\n${Digits(i)}\r\n{i}\r\n${Digits(i + 1)}\r\n{i + 1}\r\n");
        }

        client.Send(wire.ToString());
        client.Expect(expected.ToString());
    }

    [Fact]
    public void Writes_that_arrive_together_are_one_submission_and_quick_reads_between_them_join_it()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Send(string.Concat(Enumerable.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", 25)));
        client.Expect(string.Concat(Enumerable.Repeat("+OK\r\n$1\r\nv\r\n", 25)));
        lock (fixture.Replica.Submissions)
        {
            Assert.Equal(50, fixture.Replica.Submissions.Sum());
            Assert.InRange(fixture.Replica.Submissions.Count, 1, 10); // One, unless the kernel split the data.
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Requests_can_be_split_at_any_byte(int seed)
    {
        const string Wire = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\na\r\nbc\r\nGET k\r\n\r\n"
            + "*2\r\n$4\r\nECHO\r\n$2\r\n\r\n\r\n*1\r\n$4\r\nPING\r\n";
        using var fixture = Open();
        var client = fixture.Connect();
        var random = new Random(seed);
        for (var round = 0; round < 40; round++)
        {
            for (var start = 0; start < Wire.Length;)
            {
                var length = Math.Min(random.Next(1, 12), Wire.Length - start);
                client.Send(Wire.Substring(start, length));
                start += length;
            }

            client.Expect("+OK\r\n$5\r\na\r\nbc\r\n$2\r\n\r\n\r\n+PONG\r\n");
        }
    }

    [Fact]
    public void Reads_without_a_lease_go_to_the_replica_and_return_the_same_replies()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("MSET", "a", "1", "b", "2"));
        fixture.Replica.HasLease = false;
        client.Send("GET a\r\nMGET a b\r\nEXISTS a b\r\nDBSIZE\r\nSCAN 0 COUNT 100\r\nGET none\r\n");
        client.Expect("$1\r\n1\r\n*2\r\n$1\r\n1\r\n$1\r\n2\r\n:2\r\n:2\r\n");
        Assert.Equal(2, client.Read().Items[1].Items.Count);
        client.Expect("$-1\r\n");
        Assert.Equal(6, fixture.Replica.ReadsReceived);
    }

    [Fact]
    public void Protocol_error_is_reported_and_closes_the_connection()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Send("SET a 1\r\n*1\r\n$x\r\nGET a\r\n");
        Assert.Equal("+OK\r\n-ERR Protocol error: invalid bulk length\r\n", client.ReadToEnd());

        var large = fixture.Connect();
        large.Send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$8388609\r\n");
        Assert.Equal("-ERR Protocol error: argument longer than the 8388608 bytes allowed\r\n", large.ReadToEnd());

        var browser = fixture.Connect();
        browser.Send("POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET a 2\r\n");
        Assert.StartsWith("-ERR unknown command 'POST'", browser.ReadToEnd(), StringComparison.Ordinal);

        var upload = fixture.Connect();
        upload.Send("PUT /a HTTP/1.1\r\nHost: localhost\r\n\r\nSET a 2\r\n");
        Assert.StartsWith("-ERR unknown command 'PUT'", upload.ReadToEnd(), StringComparison.Ordinal);
        Assert.Equal("nil", fixture.Connect().Do("GET", "/a"));
        Assert.Equal("1", fixture.Connect().Do("GET", "a"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_bytes_never_harm_the_server(int seed)
    {
        using var fixture = Open();
        var random = new Random(seed);
        for (var round = 0; round < 50; round++)
        {
            using var client = fixture.Connect();
            var bytes = new byte[random.Next(1, 3000)];
            random.NextBytes(bytes);
            if (round % 2 == 0)
                "*3\r\n$3\r\nSET\r\n$1\r\n"u8.CopyTo(bytes.Length > 40 ? bytes : new byte[40]);
            client.Send(bytes);
        }

        Assert.Equal("PONG", fixture.Connect().Do("PING"));
    }

    [Fact]
    public void A_value_of_the_largest_size_goes_in_and_out()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        var value = new string('v', 8 * 1024 * 1024);
        Assert.Equal("OK", client.Do("SET", "big", value));
        client.Send("GET big\r\nSTRLEN big\r\n");
        var header = "$8388608\r\n";
        var received = 0;
        var chunk = new byte[1024 * 1024];
        var total = header.Length + value.Length + 2 + ":8388608\r\n".Length;
        while (received < total)
        {
            var read = client.Receive(chunk);
            Assert.NotEqual(0, read);
            received += read;
        }

        Assert.Equal(total, received);
    }

    [Fact]
    public void A_reply_beyond_the_limit_becomes_an_error()
    {
        using var fixture = Open(settings => settings with { ReplyBytesMax = 1000 });
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("SET", "a", new string('v', 600)));
        Assert.Contains("max-command-memory", client.Do("MGET", "a", "a"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR the reply would be larger", client.Do("ECHO", new string('v', 1000)), StringComparison.Ordinal);
        var echo = $"ECHO {new string('v', 600)} => QUEUED";
        client.Run("MULTI => OK", echo, echo, "STRLEN a => QUEUED");
        Assert.Matches(@"^\[v{600}, -ERR the reply would be larger .*, 600\]$", client.Do("EXEC"));
        Assert.Equal("600", client.Do("STRLEN", "a"));
    }

    [Fact]
    public void Client_beyond_maxclients_is_rejected()
    {
        using var fixture = Open(settings => settings with { MaxClients = 2 });
        var first = fixture.Connect();
        var second = fixture.Connect();
        Assert.Equal("PONG", first.Do("PING"));
        Assert.Equal("PONG", second.Do("PING"));
        Assert.False(IsServed(fixture));

        second.Send("QUIT\r\n");
        Assert.Equal("+OK\r\n", second.ReadToEnd());
        Assert.True(SpinWait.SpinUntil(() => IsServed(fixture), RawClient.Timeout));
    }

    /// <summary>The error that a client beyond the limit receives.</summary>
    private const string MaxClientsError = "-ERR max number of clients reached\r\n";

    private static bool IsServed(GatewayFixture fixture)
    {
        using var next = fixture.Connect();
        next.Send("PING\r\nQUIT\r\n");
        var received = next.ReadToEnd();
        Assert.Contains(received, (string[])["+PONG\r\n+OK\r\n", MaxClientsError]);
        return received != MaxClientsError;
    }

    /// <summary>
    /// The end of the stream comes after the pipelined requests. Unless the server reads that far, the client appears to be still waiting.
    /// </summary>
    [Fact]
    public void Disconnect_of_a_blocked_client_is_detected_after_a_long_pipeline()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Send("BLPOP list 0\r\n" + string.Concat(Enumerable.Repeat("PING\r\n", 150_000)));
        client.EndSending();
        Assert.Equal("", client.ReadToEnd());
        fixture.Connect().Run("LPUSH list a => 1", "LLEN list => 1");
    }

    [Fact]
    public void Client_with_an_incomplete_request_is_disconnected_after_the_deadline()
    {
        using var fixture = Open(settings => settings with { RequestDeadline = TimeSpan.FromMilliseconds(200) });
        var slow = fixture.Connect();
        slow.Send("*2\r\n$3\r\nGET\r\n");
        Assert.Equal("", slow.ReadToEnd());
        Assert.Equal("PONG", fixture.Connect().Do("PING"));
    }

    [Fact]
    public void Client_that_never_reads_is_disconnected_after_the_idle_timeout()
    {
        var timeout = TimeSpan.FromSeconds(1);
        using var fixture = Open(settings => settings with { IdleTimeout = timeout, Time = new TestClock() });
        var reader = fixture.Connect();
        Assert.Equal("OK", reader.Do("SET", "a", new string('v', 1_000_000)));

        var stalled = fixture.Connect();
        stalled.Run("CLIENT ID => 2");
        stalled.Send(string.Concat(Enumerable.Repeat("GET a\r\n", 100)));
        Assert.True(SpinWait.SpinUntil(() => stalled.Socket.Available > 0, RawClient.Timeout));
        fixture.AdvanceUntil(timeout / 10, () => !reader.Do("CLIENT", "LIST").Contains("id=2 ", StringComparison.Ordinal));
        Assert.Equal("1000000", reader.Do("STRLEN", "a"));
    }

    /// <summary>redis-py pipelines work this way. The requests and the replies each exceed the socket buffers.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Long_pipeline_can_be_sent_completely_before_any_reply_is_read(bool endsSending)
    {
        using var fixture = Open();
        var client = fixture.Connect();
        var text = new string('v', 10_000);
        for (var i = 1; i <= 5_000; i++)
            client.Send($"*2\r\n$4\r\nECHO\r\n$10005\r\n{i:D5}{text}\r\n{(i % 50 == 0 ? "INCR n\r\n" : "")}");
        if (endsSending)
            client.EndSending();
        for (var i = 1; i <= 5_000; i++)
            client.Expect($"$10005\r\n{i:D5}{text}\r\n{(i % 50 == 0 ? $":{i / 50}\r\n" : "")}");
        Assert.Equal(endsSending ? "" : "PONG", endsSending ? client.ReadToEnd() : client.Do("PING"));
    }

    [Fact]
    public async Task Pipeline_beyond_the_buffer_limit_is_throttled_until_replies_are_read()
    {
        const int Half = 4 * 1024 * 1024;
        using var fixture = Open(settings => settings with { ClientBytesMax = 2 * Half, StallTime = RawClient.Timeout });
        var (client, other) = (fixture.Connect(), fixture.Connect());
        var (id, text) = (client.Do("CLIENT", "ID"), new string('v', 10_000));
        var wire = string.Concat(Enumerable.Repeat($"*2\r\n$4\r\nECHO\r\n$10000\r\n{text}\r\n", 3_000));
        var sending = Task.Factory.StartNew(() => client.Send(wire), TaskCreationOptions.LongRunning);
        Assert.True(SpinWait.SpinUntil(() => BufferedBytes() > Half * 3 / 4, RawClient.Timeout));
        for (var i = 0; i < 300; i++)
            Assert.InRange(BufferedBytes(), 0, Half * 9 / 8);

        for (var i = 0; i < 3_000; i++)
            client.Expect($"$10000\r\n{text}\r\n");
        await sending.WaitAsync(RawClient.Timeout);

        int BufferedBytes() => other.Do("CLIENT", "LIST", "ID", id).Split(' ').Select(static field => field.Split('='))
            .Where(static field => field[0] is "qbuf" or "omem").Sum(static field => int.Parse(field[1], CultureInfo.InvariantCulture));
    }

    /// <summary>The whole reply takes longer than the idle timeout, but each 256 KiB chunk takes far less.</summary>
    [Fact]
    public void A_long_reply_gets_through_a_slow_link()
    {
        const int length = 32_000_000;
        var deadline = TimeSpan.FromSeconds(1);
        using var fixture = Open(settings => settings with { IdleTimeout = deadline, ValueBytesMax = length, Time = new TestClock() });
        var slow = fixture.Connect();
        slow.Socket.ReceiveBufferSize = 256 * 1024; // Most of the reply must wait at the server.
        Assert.Equal($"{length}", slow.Do("SETRANGE", "a", $"{length - 1}", "x"));
        slow.Send("GET a\r\n");

        var (elapsed, chunk, taken) = (TimeSpan.Zero, new byte[256 * 1024], 0);
        var all = "$32000000\r\n".Length + length + 2;
        while (taken < all && slow.Receive(chunk) is > 0 and var count)
        {
            taken += count;
            for (var step = deadline / 10; elapsed + step <= 2.5 * deadline * taken / all; elapsed += step)
                fixture.Advance(step);
        }

        Assert.Equal(all, taken);
    }

    /// <summary>The value changes while it is being sent, and the reader still receives a single version of it.</summary>
    [Fact]
    public async Task Large_value_is_read_atomically()
    {
        const int length = 1_000_000;
        using var fixture = Open();
        var (reader, writer) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", writer.Do("SET", "k", new string('a', length)));
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(() =>
        {
            for (var character = 'a'; !stop.IsCancellationRequested; character = character == 'z' ? 'a' : (char)(character + 1))
                Assert.Equal($"{length}", writer.Do("SETRANGE", "k", "0", new string(character, length)));
        });
        for (var i = 0; i < 50; i++)
        {
            var value = reader.Request("GET", "k").Bytes;
            Assert.Equal(length, value.Length);
            Assert.Equal(-1, value.Span.IndexOfAnyExcept(value.Span[0]));
        }

        await stop.CancelAsync();
        await writing.WaitAsync(RawClient.Timeout);
    }

    /// <param name="values">The number of 8 MB values that each stalled client requests. The reading client requests one.</param>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Clients_that_never_read_use_bounded_total_memory_and_others_are_served(int values)
    {
        const int Megabytes = 64;
        using var fixture = Open(settings => settings with { ClientBytesMax = Megabytes * 1024 * 1024, Time = new TestClock() });
        var reader = fixture.Connect();
        Assert.Equal("OK", reader.Do("SET", "a", new string('v', 8_000_000)));

        var stalled = Enumerable.Range(0, 40).Select(_ => fixture.Connect()).ToList();
        Assert.All(stalled, client => Assert.Equal("PONG", client.Do("PING")));
        stalled.ForEach(client => client.Send($"MGET{string.Concat(Enumerable.Repeat(" a", values))}\r\n"));

        // Some clients have pending replies, and the others wait for memory until they get an error.
        var (memory, holdersMax) = (fixture.Context.ClientMemory, Megabytes / (8 * values));
        var holders = 0;
        Assert.True(SpinWait.SpinUntil(
            () => (holders = fixture.Context.Clients.All.Count(static client => client.PendingOutputBytes > 0)) > 0
                && holders + memory.Reservations.Count == 40,
            RawClient.Timeout));
        Assert.InRange(holders, 1, holdersMax);
        Assert.InRange(memory.Bytes, 0, memory.Limit);
        fixture.AdvanceUntil(fixture.Context.Settings.MemoryWait, () => memory.Reservations.Count == 0);
        for (var i = 0; i < 5; i++)
        {
            reader.Send("GET a\r\n");
            Assert.True(SpinWait.SpinUntil(
                () =>
                {
                    if (reader.Socket.Poll(TimeSpan.FromMilliseconds(100), System.Net.Sockets.SelectMode.SelectRead))
                        return true;
                    fixture.Advance(memory.Reservations.Count > 0 ? fixture.Context.Settings.StallTime : TimeSpan.Zero);
                    return false;
                },
                RawClient.Timeout));
            Assert.Equal(8_000_000, reader.Read().Bytes.Length);
        }
    }

    [Fact]
    public void Idle_client_is_disconnected_after_the_idle_timeout()
    {
        using var fixture = Open(settings => settings with { IdleTimeout = TimeSpan.FromMilliseconds(200) });
        Assert.Equal("", fixture.Connect().ReadToEnd());
    }

    [Fact]
    public void New_idle_timeout_applies_to_clients_that_are_already_idle()
    {
        using var fixture = Open(static settings => settings with { Time = new TestClock() });
        var (idle, subscriber) = (fixture.Connect(), fixture.Connect());
        idle.Run("PING => PONG");
        subscriber.Do("SUBSCRIBE", "news");
        fixture.Connect().Run("CONFIG SET timeout 2 => OK");

        fixture.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal("", idle.ReadToEnd());
        subscriber.Run("PING => [pong, ]");
    }

    [Fact]
    public void Disabled_idle_timeout_spares_clients_that_are_already_idle()
    {
        var timeout = TimeSpan.FromSeconds(2);
        using var fixture = Open(settings => settings with { IdleTimeout = timeout, Time = new TestClock() });
        var idle = fixture.Connect();
        idle.Run("PING => PONG");
        fixture.Connect().Run("CONFIG SET timeout 0 => OK");

        fixture.Advance(timeout);

        idle.Run("PING => PONG", "PING => PONG");
    }

    [Fact]
    public void Client_waiting_for_a_reply_is_not_idle()
    {
        var deadline = TimeSpan.FromSeconds(1);
        using var fixture = Open(settings => settings with { IdleTimeout = deadline, Time = new TestClock() });
        fixture.Replica.Gate.Reset();
        var (client, idle) = (fixture.Connect(), fixture.Connect());
        client.Send("SET a 1\r\n");
        Assert.True(fixture.Replica.AtGate.Wait(RawClient.Timeout));
        idle.Run("PING => PONG");
        fixture.Advance(deadline);
        Assert.Equal("", idle.ReadToEnd());
        fixture.Replica.Gate.Set();
        client.Expect("+OK\r\n");
    }

    [Fact]
    public void Replica_timeout_returns_UNCERTAIN_and_closes_the_connection()
    {
        using var fixture = Open(settings => settings with { ReplicaReplyDeadline = TimeSpan.FromMilliseconds(200) });
        fixture.Replica.Gate.Reset();
        var client = fixture.Connect();
        client.Send("SET a 1\r\nSET a 2\r\n");
        var received = client.ReadToEnd();
        Assert.StartsWith("-UNCERTAIN ", received, StringComparison.Ordinal);
        Assert.Equal(2, received.Split("UNCERTAIN").Length - 1);
    }

    [Fact]
    public void Replica_timeout_is_extended_while_large_commands_run()
    {
        var deadline = TimeSpan.FromSeconds(1);
        using var fixture = Open(settings => settings with { ReplicaReplyDeadline = deadline, Time = new TestClock() });
        fixture.Replica.HasLargeCommands = true;
        fixture.Replica.Gate.Reset();
        var client = fixture.Connect();
        client.Send("SET a 1\r\n");
        Assert.True(fixture.Replica.AtGate.Wait(RawClient.Timeout));
        for (var i = 0; i < 20; i++)
            fixture.Advance(deadline);
        fixture.Replica.Gate.Set();
        Assert.Equal("OK", client.Read().ToString());
    }

    [Fact]
    public void Commands_require_authentication_when_a_password_is_set()
    {
        using var fixture = Open(settings => settings with { Users = UserList.WithPassword("secret") });
        var client = fixture.Connect();
        Assert.Equal("-NOAUTH Authentication required.", client.Do("GET", "a"));
        Assert.StartsWith("-NOAUTH HELLO must be called", client.Do("HELLO", "3"), StringComparison.Ordinal);
        Assert.Equal("-WRONGPASS invalid username-password pair or user is disabled.", client.Do("AUTH", "guess"));
        Assert.Equal("-WRONGPASS invalid username-password pair or user is disabled.", client.Do("AUTH", "someone", "secret"));
        Assert.Equal("OK", client.Do("AUTH", "secret"));
        Assert.Equal("OK", client.Do("SET", "a", new string('v', 100_000)));

        var large = fixture.Connect();
        large.Send("*2\r\n$4\r\nAUTH\r\n$20000\r\n");
        Assert.Equal("-ERR Protocol error: argument longer than the 16384 bytes allowed\r\n", large.ReadToEnd());
        Assert.Contains("proto", fixture.Connect().Do("HELLO", "3", "AUTH", "default", "secret"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_can_be_killed_by_another()
    {
        using var fixture = Open();
        var killer = fixture.Connect();
        Assert.Equal("PONG", killer.Do("PING"));
        var victim = fixture.Connect();
        Assert.Equal("2", victim.Do("CLIENT", "ID"));
        Assert.Equal("1", killer.Do("CLIENT", "KILL", "ID", "2"));
        Assert.Equal("", victim.ReadToEnd());
        Assert.Equal("0", killer.Do("CLIENT", "KILL", "ID", "2", "ADDR", "1.2.3.4:5"));
    }

    private static int Digits(int value) => value.ToString(CultureInfo.InvariantCulture).Length;
}
