using System.Net.Sockets;

namespace AkkaKv.Gateway.Tests.Blocking;

/// <summary>Tests blocking commands on lists and sorted sets.</summary>
public class BlockingCommandTests : GatewayTestBase
{
    private readonly RawClient _other;

    public BlockingCommandTests() => _other = Fixture.Connect();

    [Theory]
    [InlineData("BLPOP none l 0", "[l, a]", "[b, c]")]
    [InlineData("BRPOP none l 0.5", "[l, c]", "[a, b]")]
    [InlineData("BLMOVE l l LEFT RIGHT 0", "a", "[b, c, a]")]
    [InlineData("BRPOPLPUSH l l 0", "c", "[c, a, b]")]
    [InlineData("BLMPOP 0 2 none l RIGHT COUNT 2", "[l, [c, b]]", "[a]")]
    public void Available_elements_are_returned_immediately(string command, string reply, string rest)
    {
        Assert.Equal("3", _other.Do("RPUSH", "l", "a", "b", "c"));
        _other.Send(command + "\r\nLRANGE l 0 -1\r\n");
        Assert.Equal(reply, _other.Read().ToString());
        Assert.Equal(rest, _other.Read().ToString());
    }

    [Theory]
    [InlineData("BLPOP none l 0", "[l, a]")]
    [InlineData("BRPOP l 100000", "[l, a]")]
    [InlineData("BLMOVE l m LEFT RIGHT 0", "a")]
    [InlineData("BRPOPLPUSH l m 0", "a")]
    [InlineData("BLMPOP 0 1 l LEFT COUNT 9", "[l, [a]]")]
    public void Blocked_client_receives_a_pushed_element_and_continues(string command, string reply)
    {
        var waiter = SendAndBlock(command + "\r\nPING");
        Assert.Equal("1", _other.Do("RPUSH", "l", "a"));
        Assert.Equal(reply, waiter.Read().ToString());
        Assert.Equal("PONG", waiter.Read().ToString());
        Assert.Equal("0", _other.Do("EXISTS", "l"));
        Assert.Contains("blocked_clients:0", _other.Request("INFO", "clients").Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("BZPOPMIN none z 0", "[z, a, 1]")]
    [InlineData("BZPOPMAX z 0", "[z, b, 2]")]
    [InlineData("BZMPOP 0 2 none z MAX COUNT 9", "[z, [[b, 2], [a, 1]]]")]
    public void Sorted_set_pops_block_until_members_are_added(string command, string reply)
    {
        var waiter = SendAndBlock(command);
        Assert.Equal("2", _other.Do("ZADD", "z", "1", "a", "2", "b"));
        Assert.Equal(reply, waiter.Read().ToString());
    }

    [Theory]
    [InlineData("SET l a")]
    [InlineData("HSET l a b")]
    [InlineData("RPUSH m a")]
    public void Unrelated_writes_do_not_unblock_a_client(string command)
    {
        var waiter = SendAndBlock("BLPOP l 0");
        _other.Send(command + "\r\nDEL l\r\nRPUSH l b\r\n");
        Assert.Equal("[l, b]", waiter.Read().ToString());
    }

    /// <summary>The script delays its push by a few milliseconds, during which the second client usually arrives.</summary>
    [Fact]
    public void Later_client_does_not_overtake_during_an_in_flight_push()
    {
        var lateClient = Fixture.Connect();
        for (var round = 0; round < (UsesTls ? LongRun.Count(2, 20) : 20); round++)
        {
            var waiter = SendAndBlock("BLPOP l 0");
            _other.Send("EVAL \"for i = 1, 2e6 do end return redis.call('RPUSH', KEYS[1], 'a')\" 1 l\r\n");
            for (var i = 0; i < round; i++)
                lateClient.Do("PING");
            lateClient.Send("BLPOP l 0\r\n");
            Assert.Equal("1", _other.Read().ToString());
            _other.Do("RPUSH", "l", "b");
            Assert.Equal("[l, a]", waiter.Read().ToString());
            Assert.Equal("[l, b]", lateClient.Read().ToString());
        }
    }

    [Fact]
    public void Blocked_clients_are_served_in_FIFO_order()
    {
        var waiters = Enumerable.Range(0, 20).Select(_ => SendAndBlock("BLPOP l 0")).ToList();
        _other.Do(["RPUSH", "l", .. Enumerable.Range(0, 15).Select(i => $"{i}")]);
        for (var i = 15; i < 20; i++)
            _other.Do("RPUSH", "l", $"{i}");

        for (var i = 0; i < 20; i++)
            Assert.Equal($"[l, {i}]", waiters[i].Read().ToString());
    }

    [Fact]
    public void Blocking_move_wakes_the_client_blocked_on_its_destination()
    {
        var last = SendAndBlock("BLPOP c 0");
        var second = SendAndBlock("BLMOVE b c LEFT LEFT 0");
        var first = SendAndBlock("BLMOVE a b LEFT LEFT 0");
        Assert.Equal("1", _other.Do("RPUSH", "a", "x"));
        Assert.Equal("x", first.Read().ToString());
        Assert.Equal("x", second.Read().ToString());
        Assert.Equal("[c, x]", last.Read().ToString());
    }

    [Fact]
    public void Disconnected_client_consumes_no_element()
    {
        var gone = SendAndBlock("BLPOP l 0");
        var waiter = SendAndBlock("BLPOP l 0");
        gone.Socket.Shutdown(SocketShutdown.Send);
        Assert.Equal("", gone.ReadToEnd());
        _other.Do("RPUSH", "l", "a");
        Assert.Equal("[l, a]", waiter.Read().ToString());
    }

    [Theory]
    [InlineData("BLPOP l 0.01")]
    [InlineData("BLMOVE l m LEFT LEFT 0.01")]
    [InlineData("BLMPOP 0.01 1 l LEFT")]
    public void Timeout_returns_null(string command)
    {
        _other.Send($"{command}\r\nHELLO 3\r\n");
        Assert.True(_other.Read().IsNull);
        _other.Read();
        _other.Send($"{command}\r\nPING\r\n");
        Assert.True(_other.Read().IsNull);
        Assert.Equal("PONG", _other.Read().ToString());
    }

    /// <summary>Without a lease, only a command that goes through the log can confirm that the key is empty.</summary>
    [Fact]
    public void Timeout_without_a_lease_goes_through_the_log()
    {
        Fixture.Replica.HasLease = false;
        var before = Fixture.Replica.Submissions.Count;
        Assert.True(_other.Request("BLPOP", "l", "0.01").IsNull);
        Assert.Equal(before + 1, Fixture.Replica.Submissions.Count);
    }

    [Fact]
    public void Blocking_commands_do_not_block_in_a_transaction()
    {
        _other.Send("MULTI\r\nBLPOP l 0\r\nBLMOVE l m LEFT LEFT 0\r\nEXEC\r\n");
        for (var i = 0; i < 3; i++)
            _other.Read();
        Assert.All(_other.Read().Items, static reply => Assert.True(reply.IsNull));
    }

    [Theory]
    [InlineData("BLPOP s 0", "WRONGTYPE Operation against a key holding the wrong kind of value")]
    [InlineData("BLPOP l -1", "ERR timeout is negative")]
    [InlineData("BLPOP l soon", "ERR timeout is not a float or out of range")]
    [InlineData("BLPOP l 1e20", "ERR timeout is out of range")]
    [InlineData("BLMPOP 0 0 l LEFT", "ERR numkeys should be greater than 0")]
    [InlineData("BLMOVE l m LEFT UP 0", "ERR syntax error")]
    public void Invalid_commands_fail_immediately(string command, string error)
    {
        Assert.Equal("OK", _other.Do("SET", "s", "a"));
        _other.Send(command + "\r\n");
        Assert.Equal(error, _other.Read().Text);
    }

    [Theory]
    [InlineData("TIMEOUT", "")]
    [InlineData("ERROR", "UNBLOCKED client unblocked via CLIENT UNBLOCK")]
    public void Client_unblock_ends_a_blocking_command(string reason, string expected)
    {
        var waiter = Fixture.Connect();
        var id = waiter.Do("CLIENT", "ID");
        Assert.Equal("0", _other.Do("CLIENT", "UNBLOCK", id, reason));
        SendAndBlock("BLPOP l 0", waiter);
        Assert.Equal("1", _other.Do("CLIENT", "UNBLOCK", id, reason));
        var reply = waiter.Read();
        Assert.Equal(expected, reply.IsNull ? "" : reply.Text);
    }

    [Theory]
    [InlineData("BLPOP l 0", "[l, b]")]
    [InlineData("BLPOP l 0.9", "nil")]
    [InlineData("WAIT 2 900", "1")]
    public void Messages_and_invalidations_reach_a_blocked_client(string command, string reply)
    {
        var waiter = Fixture.Connect();
        waiter.Do("HELLO", "3");
        var keys = Enumerable.Range(0, 20).Select(static i => $"k{i}").ToList();
        waiter.Send($"CLIENT TRACKING ON\r\nMGET {string.Join(' ', keys)}\r\nSUBSCRIBE c\r\n");
        for (var i = 0; i < 3; i++)
            waiter.Read();
        var (started, timeouts) = (Environment.TickCount64, 0);
        waiter.Send(command + "\r\n");
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal("1", _other.Do("PUBLISH", "c", "m"));
            Assert.Equal("[message, c, m]", ReadPush());
        }

        // An invalidation that follows a timeout may have waited for it, so another one is tried.
        foreach (var key in keys)
        {
            var before = timeouts;
            Assert.Equal("OK", _other.Do("SET", key, "a"));
            Assert.Equal($"[invalidate, [{key}]]", ReadPush());
            if (timeouts == before)
                break;
        }

        if (reply == "[l, b]")
            _other.Do("RPUSH", "l", "b");
        Assert.Equal(reply, waiter.Read().ToString());

        // On a loaded machine the timeout can pass before the last push. The client then blocks again.
        string ReadPush()
        {
            var next = waiter.Read().ToString();
            if (next != reply || reply == "[l, b]")
                return next;
            Assert.True(++timeouts < keys.Count, "The pushes wait for the timeout.");
            Assert.True(Environment.TickCount64 - started >= timeouts * 850, "A push has ended the wait.");
            waiter.Send(command + "\r\n");
            return ReadPush();
        }
    }

    /// <summary>The stalled client's socket is full, so the element could not be delivered to it either.</summary>
    [Fact]
    public void Client_that_does_not_read_does_not_delay_other_blocked_clients()
    {
        const int Messages = 16;

        var stalled = Fixture.Connect();
        stalled.Do("HELLO", "3");
        stalled.Do("SUBSCRIBE", "c");
        SendAndBlock("BLPOP l 0", stalled);
        var waiter = SendAndBlock("BLPOP l 0");
        for (var i = 0; i < Messages; i++)
            Assert.Equal("1", _other.Do("PUBLISH", "c", new string('m', 1024 * 1024)));
        Assert.True(SpinWait.SpinUntil(() => GatewayFixture.BlockedClientCount(_other) == 1, RawClient.Timeout));
        _other.Do("RPUSH", "l", "a");
        Assert.Equal("[l, a]", waiter.Read().ToString());

        for (var i = 0; i < Messages; i++)
            stalled.Read();
        _other.Do("RPUSH", "l", "b");
        Assert.Equal("[l, b]", stalled.Read().ToString());
    }

    /// <summary>
    /// The script delays its push by a few milliseconds. Both clients usually arrive in that time, before any notification is sent.
    /// </summary>
    [Fact]
    public void In_flight_element_goes_to_the_next_client_when_the_first_disconnects()
    {
        var second = Fixture.Connect();
        for (var round = 0; round < 20; round++)
        {
            var first = Fixture.Connect();
            _other.Send("EVAL \"for i = 1, 2e6 do end return redis.call('RPUSH', KEYS[1], 'a')\" 1 l\r\n");
            for (var i = 0; i < round; i++)
                first.Do("PING");
            first.Send("BLMOVE l l LEFT LEFT 0\r\n");
            second.Send("BLPOP l 0\r\n");
            first.Dispose();
            Assert.Equal("1", _other.Read().ToString());
            Assert.Equal("[l, a]", second.Read().ToString());
        }
    }

    /// <summary>A change is checked only against the key that changed, not against every key that the client waits for.</summary>
    [Fact]
    public void Client_blocked_on_many_keys_does_not_slow_down_writes()
    {
        const int Keys = 10_000;

        var waiter = SendAndBlock("BLPOP " + string.Join(' ', Enumerable.Range(0, Keys)) + " 0");
        for (var i = 0; i < 1000; i++)
            _other.Send($"MULTI\r\nRPUSH {i} a\r\nDEL {i}\r\nEXEC\r\n");
        for (var i = 0; i < 4000; i++)
            _other.Read();
        _other.Do("RPUSH", $"{Keys - 1}", "b");
        Assert.Equal($"[{Keys - 1}, b]", waiter.Read().ToString());
    }

    private RawClient SendAndBlock(string command, RawClient? client = null) => Fixture.SendAndBlock(command, client);
}
