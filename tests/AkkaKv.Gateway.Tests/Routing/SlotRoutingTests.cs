using AkkaKv.Core;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>What clients see in cluster mode, and while the slot of the tag <c>{a}</c> moves between this shard and shard 1.</summary>
public sealed class SlotRoutingTests : IDisposable
{
    private const int Slot = MovingSlot.Slot;
    private const string Moved = MovingSlot.Moved;
    private const string CrossSlot = "-" + CommandRouter.CrossSlotError;

    private GatewayFixture _fixture = new(static settings => settings with { RedisCluster = true });
    private MovingSlot _move;

    public SlotRoutingTests() => _move = new(_fixture);

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("MSET a 1 b 2", CrossSlot)]
    [InlineData("MGET a b", CrossSlot)]
    [InlineData("WATCH a b", CrossSlot)]
    [InlineData("BLPOP a b 0", CrossSlot)]
    [InlineData("ZUNIONSTORE a 1 b", CrossSlot)]
    [InlineData("SORT a STORE b", CrossSlot)]
    [InlineData("EVAL return(1) 2 a b", CrossSlot)]
    [InlineData("XREAD STREAMS a b 0 0", CrossSlot)]
    [InlineData("SSUBSCRIBE a b", CrossSlot)]
    [InlineData("SWAPDB 0 1", "-ERR SWAPDB is not allowed in cluster mode")]
    [InlineData("SORT a BY w*", "-ERR BY option of SORT denied")]
    [InlineData("SORT a GET {b}*", "-ERR GET option of SORT denied")]
    [InlineData("SORT a BY {a*}", "-ERR BY option of SORT denied")]
    [InlineData("SORT a BY {a}w* GET # GET {a}*->f", "[]")]
    [InlineData("SORT a BY nosort", "[]")]
    [InlineData("MSET {a}1 1 {a}2 2 a 3", "OK")]
    [InlineData("EVAL return(1) 5 a", "-ERR Number of keys")]
    public void Keys_of_one_command_must_share_a_slot(string command, string expected) =>
        Assert.StartsWith(expected, _fixture.Connect().Do(command.Split(' ')), StringComparison.Ordinal);

    [Fact]
    public void Transaction_over_two_slots_is_discarded_at_exec()
    {
        var client = _fixture.Connect();
        Send(client, "MULTI", "SET a 1", "SET b 2");

        Assert.Equal((CrossSlot, "0"), (client.Do("EXEC"), client.Do("DBSIZE")));
    }

    [Fact]
    public void Import_may_combine_slots_but_not_shards()
    {
        _move.Freeze();
        _move.Release();
        var client = _fixture.Connect();
        Send(client, "STAGE CROSSSLOT", "MULTI", "SET b 1", "MSET c 2 d 3");

        Assert.Equal(("[OK, OK]", Moved), (client.Do("EXEC"), client.Do("MSET", "b", "4", "a", "5")));
        Assert.Equal((Moved, "1"), (client.Do("MGET", "b", "a"), client.Do("GET", "b")));
        Assert.Equal(CrossSlot, _fixture.Connect().Do("MGET", "b", "c"));
    }

    [Fact]
    public void Released_slot_has_no_keys_before_they_are_purged()
    {
        var client = _fixture.Connect();
        client.Run("SET a 1 => OK");
        _move.Freeze();
        client.Run($"CLUSTER COUNTKEYSINSLOT {Slot} => 1", $"CLUSTER GETKEYSINSLOT {Slot} 9 => [a]");

        _move.Release();

        client.Run($"CLUSTER COUNTKEYSINSLOT {Slot} => 0", $"CLUSTER GETKEYSINSLOT {Slot} 9 => []");
    }

    [Theory]
    [InlineData("INCR {a}", true, "2")]
    [InlineData("GET {a}", true, "1")]
    [InlineData("GET {a}", false, "1")]
    [InlineData("MGET {a} {a}2", true, "[1, nil]")]
    [InlineData("EVAL return(redis.call([[incr]],KEYS[1])) 1 {a}", true, "2")]
    [InlineData("EVAL_RO return(redis.call([[get]],KEYS[1])) 1 {a}", true, "1")]
    [InlineData("MULTI;GET {a};EXEC", true, "[1]")]
    [InlineData("MULTI;INCR {a};EXEC", true, "[2]")]
    public void Command_waits_for_a_frozen_slot_and_then_runs_or_is_redirected(string commands, bool hasLease, string expected)
    {
        var (client, lines) = (_fixture.Connect(), commands.Split(';'));
        Send(client, "SET {a} 1");
        _fixture.Replica.HasLease = hasLease;
        foreach (var isReleased in new[] { false, true })
        {
            _move.Freeze();
            Send(client, lines[..^1]);
            SendAndWait(client, lines[^1]);
            Assert.Equal("OK", _fixture.Connect().Do("SET", "b", "other slots are served"));

            if (isReleased)
                _move.Release();
            else
                _move.Abort();

            Assert.Equal(isReleased ? Moved : expected, client.Read().ToString());
            _move.Finish();
        }
    }

    [Fact]
    public void StackExchange_Redis_is_not_redirected_at_exec()
    {
        var client = _fixture.Connect();
        _move.Freeze();
        Send(client, "CLIENT SETINFO lib-name SE.Redis", "MULTI", "INCR {a}");
        SendAndWait(client, "EXEC");

        _move.Release();

        Assert.Equal(("-" + StatusErrors.TransactionMoved, Moved), (client.Read().ToString(), client.Do("INCR", "{a}")));
    }

    [Fact]
    public void Only_StackExchange_Redis_is_told_a_Valkey_version()
    {
        var client = _fixture.Connect();
        Assert.DoesNotContain("valkey", client.Do("INFO", "server"), StringComparison.Ordinal);

        Send(client, "CLIENT SETINFO lib-name SE.Redis");

        Assert.Contains("valkey_version:9", client.Do("INFO", "server"), StringComparison.Ordinal);
    }

    [Fact]
    public void Pipeline_keeps_its_order_across_a_pause()
    {
        var client = _fixture.Connect();
        _move.Freeze();
        SendAndWait(client, "INCR b\r\nINCR {a}\r\nINCR b\r\nGET {a}\r\nGET b");

        _move.Release();

        Assert.Equal(["1", Moved, "2", Moved, "2"], Enumerable.Range(0, 5).Select(_ => client.Read().ToString()));
    }

    [Theory]
    [InlineData("INCR {a}")]
    [InlineData("GET {a}")]
    public void Wait_for_a_slot_ends_at_the_request_timeout_without_an_effect(string command)
    {
        Restart(requestTimeout: TimeSpan.FromMilliseconds(100));
        var client = _fixture.Connect();
        _move.Freeze();

        Assert.StartsWith("-TRYAGAIN the slot is moving", client.Do(command.Split(' ')), StringComparison.Ordinal);

        _move.Abort();
        Assert.Equal("nil", client.Do("GET", "{a}"));
    }

    [Fact]
    public void After_a_timeout_no_command_waits_for_the_same_pause()
    {
        var (gate, timeout) = (new SlotGate(new WaitTimer()), TimeSpan.FromSeconds(1));
        Assert.NotNull(gate.NextCheck(FrozenIn(move: 5), now: 0, timeout));
        Assert.Null(gate.NextCheck(FrozenIn(move: 5), now: 2_000, timeout));
        gate.EndCommand();

        Assert.Null(gate.NextCheck(FrozenIn(move: 5), now: 3_000, timeout));
        gate.EndCommand();
        Assert.NotNull(gate.NextCheck(FrozenIn(move: 6), now: 3_000, timeout));

        static ShardState FrozenIn(long move) => new(0, TestShards.Directory(2)) { Outgoing = new(move, 1, SlotSet.All, MovePhase.Frozen) };
    }

    [Fact]
    public void Release_redirects_blocked_clients_and_invalidates_cached_keys()
    {
        var (popping, reading) = (_fixture.SendAndBlock("BLPOP {a} 0"), _fixture.SendAndBlock("XREAD BLOCK 0 STREAMS {a}s $"));
        var caching = _fixture.Connect();
        Send(caching, "HELLO 3", "CLIENT TRACKING ON", "GET {a}cached");
        _move.Freeze();

        _move.Release();

        Assert.Equal((Moved, Moved), (popping.Read().ToString(), reading.Read().ToString()));
        Assert.Equal("[invalidate, nil]", caching.Read().ToString());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Watch_aborts_if_the_slot_has_moved(bool comesBack)
    {
        var client = _fixture.Connect();
        Send(client, "WATCH {a}");
        _move.Freeze();
        _move.Release();
        if (comesBack)
        {
            _fixture.Submit<ShardPurge>(0);
            _move.Seal();
            _move.Own();
        }

        Send(client, "MULTI", "SET b 1");

        Assert.Equal(("nil", "nil"), (client.Do("EXEC"), client.Do("GET", "b")));
    }

    [Fact]
    public void Clients_that_arrive_before_the_slot_see_its_keys_once_it_is_owned()
    {
        _move.SendAway();
        _move.Seal("SET {a} 1", "RPUSH {a}list job", "XADD {a}stream 1-1 old entry");
        var (getting, popping, reading) = (_fixture.Connect(), _fixture.Connect(), _fixture.Connect());
        SendAndWait(popping, "BLPOP {a}list 0");
        SendAndWait(getting, "GET {a}");
        SendAndWait(reading, "XREAD BLOCK 50 STREAMS {a}stream $");

        _move.Own();

        Assert.Equal(["1", "[{a}list, job]", "nil"], new[] { getting, popping, reading }.Select(static client => client.Read().ToString()));
    }

    [Fact]
    public void Shard_subscribers_of_a_released_slot_are_unsubscribed_after_their_messages()
    {
        var (subscriber, publisher) = (_fixture.Connect(), _fixture.Connect());
        Send(subscriber, "SSUBSCRIBE {a}news", "SSUBSCRIBE b", "SUBSCRIBE {a}news");
        _move.Freeze();
        Send(publisher, "SPUBLISH {a}news last");

        _move.Release();

        Assert.Equal(("[smessage, {a}news, last]", "[sunsubscribe, {a}news, 1]"), ($"{subscriber.Read()}", $"{subscriber.Read()}"));
        Assert.Equal("[b]", publisher.Do("PUBSUB", "SHARDCHANNELS"));
        Send(publisher, "PUBLISH {a}news stays");
        Assert.Equal("[message, {a}news, stays]", $"{subscriber.Read()}");
    }

    [Theory]
    [InlineData("SSUBSCRIBE {a}news")]
    [InlineData("BLPOP {a}list 0")]
    public void Clients_that_wait_for_an_incoming_slot_are_redirected_if_its_move_is_cancelled(string command)
    {
        _move.SendAway();
        _move.Seal();
        var client = _fixture.Connect();
        SendAndWait(client, command);

        _move.Cancel();

        Assert.Equal((Moved, "OK"), ($"{client.Read()}", client.Do("SET", "b", "1")));
    }

    [Fact]
    public void Transaction_does_not_publish_to_a_slot_that_has_left()
    {
        var client = _fixture.Connect();
        Send(client, "MULTI", "SPUBLISH {a}news lost");

        _move.SendAway();

        Assert.Equal("-" + StatusErrors.TransactionMoved, client.Do("EXEC"));
    }

    [Fact]
    public void Blocked_client_is_not_told_that_a_frozen_slot_is_empty()
    {
        var client = _fixture.SendAndBlock("BLPOP {a} 0");
        _move.Freeze();
        var id = _fixture.Context.Clients.All.Single(static other => other.Blocking.IsBlocked).Id;
        Send(_fixture.Connect(), $"CLIENT UNBLOCK {id}");
        Assert.True(SpinWait.SpinUntil(() => Waiting() == 1, RawClient.Timeout));

        _move.Release();

        Assert.Equal(Moved, $"{client.Read()}");
    }

    [Fact]
    public void Write_of_a_client_that_has_left_during_a_stalled_move_is_dropped()
    {
        Restart(requestTimeout: TimeSpan.FromHours(1));
        var client = _fixture.Connect();
        _move.Freeze();
        SendAndWait(client, "INCR {a}");

        client.Dispose();
        Assert.True(SpinWait.SpinUntil(() => _fixture.Context.Clients.Count == 0, RawClient.Timeout));
        _move.Abort();

        Assert.Equal("nil", _fixture.Connect().Do("GET", "{a}"));
    }

    [Theory]
    [InlineData(FeatureLevel.V5, "return redis.call('spublish','a','m')", "0")]
    [InlineData(FeatureLevel.V5, "#!lua\nreturn redis.call('incr','c')", "1")]
    [InlineData(FeatureLevel.V5, "#!lua flags=no-cluster\nreturn 1", "1")]
    [InlineData(FeatureLevel.V6, "return redis.call('spublish','a','m')", "-ERR Script attempted to access a non local key")]
    [InlineData(FeatureLevel.V6, "return redis.call('incr','c')", "1")]
    [InlineData(FeatureLevel.V6, "#!lua\nreturn redis.call('incr','{b}2')", "1")]
    [InlineData(FeatureLevel.V6, "#!lua\nreturn redis.call('incr','c')", "-ERR Script attempted to access keys that do not hash")]
    [InlineData(FeatureLevel.V6, "#!lua flags=allow-cross-slot-keys\nreturn redis.call('incr','c')", "1")]
    [InlineData(FeatureLevel.V6, "#!lua flags=no-cluster\nreturn 1", "-ERR Can not run script on cluster")]
    public void Scripts_follow_the_cluster_flags_from_level_6(int level, string script, string expected)
    {
        using var fixture = new GatewayFixture(level: level);
        new MovingSlot(fixture).SendAway();

        Assert.StartsWith(expected, fixture.Connect().Do("EVAL", script, "1", "b"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "-ERR Script attempted to access keys that do not hash")]
    [InlineData("'allow-cross-slot-keys'", "2")]
    [InlineData("'no-cluster'", "-ERR Can not run script on cluster")]
    public void Functions_follow_the_cluster_flags(string flags, string expected)
    {
        var client = _fixture.Connect();
        client.Do("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function{function_name='f', flags={" + flags + "}, "
            + "callback=function() return redis.call('incr','b') + redis.call('incr','c') end}");
        _move.Join();

        Assert.StartsWith(expected, client.Do("FCALL", "f", "0"), StringComparison.Ordinal);
    }

    private static void Send(RawClient client, params string[] commands) =>
        Assert.All(commands, command => Assert.False(client.Request(command.Split(' ')).IsError));

    private void SendAndWait(RawClient client, string command)
    {
        var waiting = Waiting();
        client.Send(command + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => Waiting() > waiting, RawClient.Timeout));
    }

    private int Waiting() => _fixture.Context.Clients.All.Count(static other => other.Connection.Status.Wait == WaitReason.Slot);

    private void Restart(TimeSpan requestTimeout)
    {
        _fixture.Dispose();
        _fixture = new(settings => settings with { RequestTimeout = requestTimeout });
        _move = new(_fixture);
    }
}
