using System.Net.Sockets;

namespace AkkaKv.Gateway.Tests;

/// <summary>Clients that wait for elements of lists and sorted sets.</summary>
public sealed class AwaitingTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _other;

    public AwaitingTests() => _other = _fixture.Connect();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("BLPOP none l 0", "[l, a]", "[b, c]")]
    [InlineData("BRPOP none l 0.5", "[l, c]", "[a, b]")]
    [InlineData("BLMOVE l l LEFT RIGHT 0", "a", "[b, c, a]")]
    [InlineData("BRPOPLPUSH l l 0", "c", "[c, a, b]")]
    [InlineData("BLMPOP 0 2 none l RIGHT COUNT 2", "[l, [c, b]]", "[a]")]
    public void What_is_there_is_taken_at_once(string command, string reply, string rest)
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
    public void Who_waits_gets_what_comes_and_goes_on(string command, string reply)
    {
        var waiter = Wait(command + "\r\nPING");
        Assert.Equal("1", _other.Do("RPUSH", "l", "a"));
        Assert.Equal(reply, waiter.Read().ToString());
        Assert.Equal("PONG", waiter.Read().ToString());
        Assert.Equal("0", _other.Do("EXISTS", "l"));
        Assert.Contains("blocked_clients:0", _other.Ask("INFO", "clients").Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("BZPOPMIN none z 0", "[z, a, 1]")]
    [InlineData("BZPOPMAX z 0", "[z, b, 2]")]
    [InlineData("BZMPOP 0 2 none z MAX COUNT 9", "[z, [[b, 2], [a, 1]]]")]
    public void Members_of_sorted_sets_are_waited_for_like_elements(string command, string reply)
    {
        var waiter = Wait(command);
        Assert.Equal("2", _other.Do("ZADD", "z", "1", "a", "2", "b"));
        Assert.Equal(reply, waiter.Read().ToString());
    }

    [Theory]
    [InlineData("SET l a")]
    [InlineData("HSET l a b")]
    [InlineData("RPUSH m a")]
    public void What_is_no_element_is_waited_through(string command)
    {
        var waiter = Wait("BLPOP l 0");
        _other.Send(command + "\r\nDEL l\r\nRPUSH l b\r\n");
        Assert.Equal("[l, b]", waiter.Read().ToString());
    }

    /// <summary>The script keeps its element on the way for some milliseconds, in which the newcomer mostly arrives.</summary>
    [Fact]
    public void Who_comes_while_an_element_is_on_its_way_does_not_overtake()
    {
        var newcomer = _fixture.Connect();
        for (var round = 0; round < 20; round++)
        {
            var waiter = Wait("BLPOP l 0");
            _other.Send("EVAL \"for i = 1, 2e6 do end return redis.call('RPUSH', KEYS[1], 'a')\" 1 l\r\n");
            for (var i = 0; i < round; i++)
                newcomer.Do("PING");
            newcomer.Send("BLPOP l 0\r\n");
            Assert.Equal("1", _other.Read().ToString());
            _other.Do("RPUSH", "l", "b");
            Assert.Equal("[l, a]", waiter.Read().ToString());
            Assert.Equal("[l, b]", newcomer.Read().ToString());
        }
    }

    [Fact]
    public void Elements_go_to_the_clients_in_the_order_of_their_waiting()
    {
        var waiters = Enumerable.Range(0, 20).Select(_ => Wait("BLPOP l 0")).ToList();
        _other.Do(["RPUSH", "l", .. Enumerable.Range(0, 15).Select(i => $"{i}")]);
        for (var i = 15; i < 20; i++)
            _other.Do("RPUSH", "l", $"{i}");

        for (var i = 0; i < 20; i++)
            Assert.Equal($"[l, {i}]", waiters[i].Read().ToString());
    }

    [Fact]
    public void An_element_that_one_client_passes_on_wakes_the_next()
    {
        var last = Wait("BLPOP c 0");
        var second = Wait("BLMOVE b c LEFT LEFT 0");
        var first = Wait("BLMOVE a b LEFT LEFT 0");
        Assert.Equal("1", _other.Do("RPUSH", "a", "x"));
        Assert.Equal("x", first.Read().ToString());
        Assert.Equal("x", second.Read().ToString());
        Assert.Equal("[c, x]", last.Read().ToString());
    }

    [Fact]
    public void A_client_that_hung_up_costs_no_element()
    {
        var gone = Wait("BLPOP l 0");
        var waiter = Wait("BLPOP l 0");
        gone.Socket.Shutdown(SocketShutdown.Send);
        Assert.Equal("", gone.ReadToEnd());
        _other.Do("RPUSH", "l", "a");
        Assert.Equal("[l, a]", waiter.Read().ToString());
    }

    [Theory]
    [InlineData("BLPOP l 0.01")]
    [InlineData("BLMOVE l m LEFT LEFT 0.01")]
    [InlineData("BLMPOP 0.01 1 l LEFT")]
    public void When_the_time_is_over_there_is_no_answer_but_null(string command)
    {
        _other.Send($"{command}\r\nHELLO 3\r\n");
        Assert.True(_other.Read().IsNull);
        _other.Read();
        _other.Send($"{command}\r\nPING\r\n");
        Assert.True(_other.Read().IsNull);
        Assert.Equal("PONG", _other.Read().ToString());
    }

    /// <summary>Without a lease only the log can say that there was nothing.</summary>
    [Fact]
    public void A_server_without_a_lease_does_not_say_by_itself_that_there_was_nothing()
    {
        _fixture.Replica.HasLease = false;
        var before = _fixture.Replica.Submissions.Count;
        Assert.True(_other.Ask("BLPOP", "l", "0.01").IsNull);
        Assert.Equal(before + 1, _fixture.Replica.Submissions.Count);
    }

    [Fact]
    public void A_transaction_does_not_wait()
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
    public void What_is_wrong_is_said_at_once(string command, string error)
    {
        Assert.Equal("OK", _other.Do("SET", "s", "a"));
        _other.Send(command + "\r\n");
        Assert.Equal(error, _other.Read().Text);
    }

    [Theory]
    [InlineData("TIMEOUT", "")]
    [InlineData("ERROR", "UNBLOCKED client unblocked via CLIENT UNBLOCK")]
    public void Another_client_can_end_the_waiting(string reason, string answer)
    {
        var waiter = _fixture.Connect();
        var id = waiter.Do("CLIENT", "ID");
        Assert.Equal("0", _other.Do("CLIENT", "UNBLOCK", id, reason));
        Wait("BLPOP l 0", waiter);
        Assert.Equal("1", _other.Do("CLIENT", "UNBLOCK", id, reason));
        var reply = waiter.Read();
        Assert.Equal(answer, reply.IsNull ? "" : reply.Text);
    }

    [Theory]
    [InlineData("BLPOP l 0", "[l, b]")]
    [InlineData("BLPOP l 0.9", "nil")]
    [InlineData("WAIT 2 900", "1")]
    public void Messages_and_invalidations_reach_a_client_that_waits(string command, string reply)
    {
        var waiter = _fixture.Connect();
        waiter.Do("HELLO", "3");
        waiter.Send("CLIENT TRACKING ON\r\nGET k\r\nSUBSCRIBE c\r\n");
        for (var i = 0; i < 3; i++)
            waiter.Read();
        waiter.Send(command + "\r\n");
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal("1", _other.Do("PUBLISH", "c", "m"));
            Assert.Equal("[message, c, m]", waiter.Read().ToString());
        }

        Assert.Equal("OK", _other.Do("SET", "k", "a"));
        Assert.Equal("[invalidate, [k]]", waiter.Read().ToString());
        if (reply == "[l, b]")
            _other.Do("RPUSH", "l", "b");
        Assert.Equal(reply, waiter.Read().ToString());
    }

    /// <summary>His socket is full, so he could not be given the element either.</summary>
    [Fact]
    public void Who_does_not_take_his_messages_stands_in_front_of_nobody()
    {
        const int Messages = 16;

        var deaf = _fixture.Connect();
        deaf.Do("HELLO", "3");
        deaf.Do("SUBSCRIBE", "c");
        Wait("BLPOP l 0", deaf);
        var waiter = Wait("BLPOP l 0");
        for (var i = 0; i < Messages; i++)
            Assert.Equal("1", _other.Do("PUBLISH", "c", new string('m', 1024 * 1024)));
        Assert.True(SpinWait.SpinUntil(() => GatewayFixture.Waiting(_other) == 1, RawClient.Patience));
        _other.Do("RPUSH", "l", "a");
        Assert.Equal("[l, a]", waiter.Read().ToString());

        for (var i = 0; i < Messages; i++)
            deaf.Read();
        _other.Do("RPUSH", "l", "b");
        Assert.Equal("[l, b]", deaf.Read().ToString());
    }

    /// <summary>The script keeps its element on the way for some milliseconds, in which both mostly come, and nobody is told.</summary>
    [Fact]
    public void Who_stands_behind_one_who_hangs_up_gets_what_is_on_its_way()
    {
        var second = _fixture.Connect();
        for (var round = 0; round < 20; round++)
        {
            var first = _fixture.Connect();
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

    /// <summary>Each change is looked at for the one key that changed.</summary>
    [Fact]
    public void Who_waits_for_very_many_keys_holds_up_nobody()
    {
        const int Keys = 10_000;

        var waiter = Wait("BLPOP " + string.Join(' ', Enumerable.Range(0, Keys)) + " 0");
        for (var i = 0; i < 1000; i++)
            _other.Send($"MULTI\r\nRPUSH {i} a\r\nDEL {i}\r\nEXEC\r\n");
        for (var i = 0; i < 4000; i++)
            _other.Read();
        _other.Do("RPUSH", $"{Keys - 1}", "b");
        Assert.Equal($"[{Keys - 1}, b]", waiter.Read().ToString());
    }

    private RawClient Wait(string command, RawClient? client = null) => _fixture.Wait(command, client);
}
