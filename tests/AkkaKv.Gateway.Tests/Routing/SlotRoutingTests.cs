using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;
using AkkaKv.TestSupport;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>What clients see in cluster mode, and while the slot of the tag <c>{a}</c> moves between this shard and shard 1.</summary>
public sealed class SlotRoutingTests : IDisposable
{
    private const int Slot = 15495;
    private const string Moved = "-MOVED 15495 shard1:7001";
    private const string CrossSlot = "-" + CommandRouter.CrossSlotError;

    private GatewayFixture _fixture = new(static settings => settings with { RedisCluster = true });
    private long _move;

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
        Freeze();
        Submit<ShardRelease>(_move);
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
        Freeze();
        client.Run($"CLUSTER COUNTKEYSINSLOT {Slot} => 1", $"CLUSTER GETKEYSINSLOT {Slot} 9 => [a]");

        Submit<ShardRelease>(_move);

        client.Run($"CLUSTER COUNTKEYSINSLOT {Slot} => 0", $"CLUSTER GETKEYSINSLOT {Slot} 9 => []");
    }

    [Fact]
    public void Every_command_for_a_slot_of_another_shard_is_redirected_without_entering_the_log()
    {
        Freeze();
        Submit<ShardRelease>(_move);
        var (client, entries) = (_fixture.Connect(), _fixture.Replica.Entries.Count);
        var requests = OneOfEach.Operations.Concat(["WATCH key", "SPUBLISH key message", "SSUBSCRIBE key"])
            .Select(static line => Array.ConvertAll(line.Split(' '), token => token is "key" or "other" or "value" ? "{a}" + token : token))
            .Where(static tokens => tokens.Contains("{a}key") && CommandTable.Find(Encoding.ASCII.GetBytes(tokens[0])) is not null)
            .ToList();

        Assert.InRange(requests.Count, 200, 1000);
        Assert.All(requests, tokens => Assert.Equal(Moved, client.Do(tokens)));
        Assert.Equal(entries, _fixture.Replica.Entries.Count);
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
            Freeze();
            Send(client, lines[..^1]);
            SendAndWait(client, lines[^1]);
            Assert.Equal("OK", _fixture.Connect().Do("SET", "b", "other slots are served"));

            Assert.Equal("OK", isReleased ? Submit<ShardRelease>(_move) : Submit<ShardAbort>(_move, ""));

            Assert.Equal(isReleased ? Moved : expected, client.Read().ToString());
            Submit<ShardFinish>(_move);
        }
    }

    [Fact]
    public void StackExchange_Redis_is_not_redirected_at_exec()
    {
        var client = _fixture.Connect();
        Freeze();
        Send(client, "CLIENT SETINFO lib-name SE.Redis", "MULTI", "INCR {a}");
        SendAndWait(client, "EXEC");

        Submit<ShardRelease>(_move);

        Assert.Equal(("-" + StatusErrors.TransactionMoved, Moved), (client.Read().ToString(), client.Do("INCR", "{a}")));
    }

    [Fact]
    public void Pipeline_keeps_its_order_across_a_pause()
    {
        var client = _fixture.Connect();
        Freeze();
        SendAndWait(client, "INCR b\r\nINCR {a}\r\nINCR b\r\nGET {a}\r\nGET b");

        Submit<ShardRelease>(_move);

        Assert.Equal(["1", Moved, "2", Moved, "2"], Enumerable.Range(0, 5).Select(_ => client.Read().ToString()));
    }

    [Theory]
    [InlineData("INCR {a}")]
    [InlineData("GET {a}")]
    public void Wait_for_a_slot_ends_at_the_request_timeout_without_an_effect(string command)
    {
        _fixture.Dispose();
        _fixture = new(static settings => settings with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        var client = _fixture.Connect();
        Freeze();

        Assert.StartsWith("-TRYAGAIN the slot is moving", client.Do(command.Split(' ')), StringComparison.Ordinal);

        Submit<ShardAbort>(_move, "");
        Assert.Equal("nil", client.Do("GET", "{a}"));
    }

    [Fact]
    public void Release_redirects_blocked_clients_and_invalidates_cached_keys()
    {
        var (popping, reading) = (_fixture.SendAndBlock("BLPOP {a} 0"), _fixture.SendAndBlock("XREAD BLOCK 0 STREAMS {a}s $"));
        var caching = _fixture.Connect();
        Send(caching, "HELLO 3", "CLIENT TRACKING ON", "GET {a}cached");
        Freeze();

        Submit<ShardRelease>(_move);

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
        Freeze();
        Submit<ShardRelease>(_move);
        if (comesBack)
        {
            Submit<ShardPurge>(0);
            Seal([]);
            Assert.Equal("OK", Submit<ShardOwn>(1, 1, 2, 0));
        }

        Send(client, "MULTI", "SET b 1");

        Assert.Equal(("nil", "nil"), (client.Do("EXEC"), client.Do("GET", "b")));
    }

    [Fact]
    public void Clients_that_arrive_before_the_slot_see_its_keys_once_it_is_owned()
    {
        Freeze();
        Submit<ShardRelease>(_move);
        Submit<ShardPurge>(0);
        Seal(["SET {a} 1", "RPUSH {a}list job", "XADD {a}stream 1-1 old entry"]);
        var (getting, popping, reading) = (_fixture.Connect(), _fixture.SendAndBlock("BLPOP {a}list 0"), _fixture.Connect());
        SendAndWait(getting, "GET {a}");
        SendAndWait(reading, "XREAD BLOCK 50 STREAMS {a}stream $");

        Submit<ShardOwn>(1, 1, 2, 0);

        Assert.Equal(["1", "[{a}list, job]", "nil"], new[] { getting, popping, reading }.Select(static client => client.Read().ToString()));
    }

    [Fact]
    public void Shard_subscribers_of_a_released_slot_are_unsubscribed_after_their_messages()
    {
        var (subscriber, publisher) = (_fixture.Connect(), _fixture.Connect());
        Send(subscriber, "SSUBSCRIBE {a}news", "SSUBSCRIBE b", "SUBSCRIBE {a}news");
        Freeze();
        Send(publisher, "SPUBLISH {a}news last");

        Submit<ShardRelease>(_move);

        Assert.Equal(("[smessage, {a}news, last]", "[sunsubscribe, {a}news, 1]"), ($"{subscriber.Read()}", $"{subscriber.Read()}"));
        Assert.Equal("[b]", publisher.Do("PUBSUB", "SHARDCHANNELS"));
        Send(publisher, "PUBLISH {a}news stays");
        Assert.Equal("[message, {a}news, stays]", $"{subscriber.Read()}");
    }

    [Fact]
    public void Shard_subscribers_of_an_incoming_slot_are_unsubscribed_if_its_move_is_cancelled()
    {
        Freeze();
        Submit<ShardRelease>(_move);
        Submit<ShardFinish>(_move);
        Submit<ShardPurge>(0);
        Submit<ShardImport>(1, 1, Slot);
        var subscriber = _fixture.Connect();
        Send(subscriber, "SSUBSCRIBE {a}news");

        Submit<ShardCancel>(1, 1);

        Assert.Equal(("[sunsubscribe, {a}news, 0]", "OK"), ($"{subscriber.Read()}", subscriber.Do("SET", "b", "1")));
    }

    private static void Send(RawClient client, params string[] commands) =>
        Assert.All(commands, command => Assert.False(client.Request(command.Split(' ')).IsError));

    private void SendAndWait(RawClient client, string command)
    {
        var waiting = Waiting();
        client.Send(command + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => Waiting() > waiting, RawClient.Timeout));

        int Waiting() => _fixture.Context.Clients.Values.Count(static other => other.Connection.Status.Wait == WaitReason.Slot);
    }

    private void Freeze()
    {
        Submit<ShardCreate>(ShardEncoder.Encode(TestShards.Listing(0)));
        Submit<ShardAdd>(ShardEncoder.Encode(TestShards.Listing(1)));
        _move = long.Parse(Submit<ShardExport>(1, Slot));
        Assert.Equal("OK", Submit<ShardFreeze>(_move));
    }

    /// <summary>Receives the slot from shard 1, with the keys that the commands create.</summary>
    private void Seal(string[] commands)
    {
        var stream = new List<byte>();
        var records = new RecordWriter((record, _) => stream.AddRange(record));
        foreach (var tokens in commands.Select(static command => command.Split(' ')))
        {
            var request = new OwnedRequest(tokens[0], [.. tokens.Skip(1).Select(Encoding.ASCII.GetBytes)]);
            records.Write(0, OperationTable.Find(request.Arguments)!, request.Arguments);
        }

        Submit<ShardImport>(1, 1, Slot);
        Submit<ShardAppend>(1, 1, 0, stream.ToArray());
        Assert.Equal("OK", Submit<ShardSeal>(1, 1, stream.Count, Crc32C.Compute([.. stream]), commands.Length));
    }

    private string Submit<T>(params object[] arguments)
        where T : ShardOperation => _fixture.Submit<T>(arguments);
}
