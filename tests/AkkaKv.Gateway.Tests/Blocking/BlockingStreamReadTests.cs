using System.Net.Sockets;
using AkkaKv.Core;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Tests.Routing;

namespace AkkaKv.Gateway.Tests.Blocking;

/// <summary>Tests blocking reads of streams.</summary>
public class BlockingStreamReadTests : GatewayTestBase
{
    private readonly RawClient _other;

    public BlockingStreamReadTests() => _other = Fixture.Connect();

    /// <summary>An attempt would fail with LOADING.</summary>
    [Fact]
    public void Group_reader_does_not_take_its_stream_for_deleted_while_a_snapshot_loads()
    {
        _other.Run("XGROUP CREATE s g 0 MKSTREAM => OK", "XGROUP CREATECONSUMER s g c => 1");
        using var connection = new ProcessorClient(Fixture.Context);
        var (registry, reader) = (new BlockedClientRegistry(), new BlockedClient(connection, new XReadGroup(), 0, ["s"u8.ToArray()]));
        var request = RandomCommands.ArgumentsOf("XREADGROUP GROUP g c BLOCK 0 STREAMS s >".Split(' '));
        registry.Enter(reader, request);
        Assert.False(registry.ShouldAttempt(reader, request, Fixture.Replica.State));

        registry.OnReplaced();

        Assert.False(registry.ShouldAttempt(reader, request, new KeyValueState(ClusterId.None) { IsMetadataOnly = true }));
        Assert.True(registry.ShouldAttempt(reader, request, new KeyValueState(ClusterId.None)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Xadd_wakes_all_readers_of_the_stream(bool hasLease)
    {
        _other.Run("XADD s 1-1 a 1 => 1-1", "XADD t 7-0 a 1 => 7-0");
        Fixture.Replica.HasLease = hasLease;
        string[] commands =
        [
            "XREAD BLOCK 0 STREAMS s 1-1", "XREAD BLOCK 0 STREAMS s $", "XREAD COUNT 1 BLOCK 100000 STREAMS t s none $ $ +",
            "XREAD BLOCK 0 STREAMS none s 0 $",
        ];
        var waiters = commands.Select(command => Fixture.SendAndBlock(command + "\r\nPING")).ToList();
        _other.Run("XADD s 1-2 a 2 => 1-2");
        foreach (var waiter in waiters)
        {
            Assert.Equal("[[s, [[1-2, [a, 2]]]]]", waiter.Read().ToString());
            Assert.Equal("PONG", waiter.Read().ToString());
        }

        Assert.Contains("blocked_clients:0", _other.Request("INFO", "clients").Text, StringComparison.Ordinal);
    }

    /// <summary>
    /// The ID that <c>$</c> resolves to stays fixed while the client is blocked, even if the stream is deleted and recreated.
    /// </summary>
    [Fact]
    public void Dollar_id_is_resolved_when_the_command_arrives()
    {
        _other.Run("XADD s 5-0 a 1 => 5-0");
        var waiter = Fixture.SendAndBlock("XREAD BLOCK 0 STREAMS s $");
        _other.Run("DEL s => 1", "XADD s 4-0 a 1 => 4-0", "SET t a => OK", "XDEL s 4-0 => 1", "XADD s 5-1 a 2 => 5-1");
        Assert.Equal("[[s, [[5-1, [a, 2]]]]]", waiter.Read().ToString());
    }

    [Theory]
    [InlineData("XREAD BLOCK 0 STREAMS s 0", "[[s, [[1-1, [a, 1]], [1-2, [a, 2]]]]]")]
    [InlineData("XREAD BLOCK 0 STREAMS s +", "[[s, [[1-2, [a, 2]]]]]")]
    [InlineData("XREADGROUP GROUP g me BLOCK 0 STREAMS s >", "[[s, [[1-1, [a, 1]], [1-2, [a, 2]]]]]")]
    [InlineData("XREADGROUP GROUP g me BLOCK 0 STREAMS s 0", "[[s, []]]")]
    [InlineData("XREAD BLOCK 10 STREAMS s 1-2", "nil")]
    [InlineData("XREAD BLOCK 10 STREAMS s $", "nil")]
    [InlineData("XREAD BLOCK 0 STREAMS text 0", "-WRONGTYPE Operation against a key holding the wrong kind of value")]
    [InlineData("XREAD BLOCK 0 STREAMS text $", "-WRONGTYPE Operation against a key holding the wrong kind of value")]
    [InlineData("XREADGROUP GROUP h me BLOCK 0 STREAMS s >",
        "-NOGROUP No such key 's' or consumer group 'h' in XREADGROUP with GROUP option")]
    public void Available_entries_and_errors_are_returned_immediately(string command, string reply) => _other.Run(
        "SET text a => OK", "XADD s 1-1 a 1 => 1-1", "XADD s 1-2 a 2 => 1-2", "XGROUP CREATE s g 0 => OK", $"{command} => {reply}");

    [Fact]
    public void Consumers_of_a_group_are_served_in_FIFO_order()
    {
        _other.Run("XGROUP CREATE s g $ MKSTREAM => OK", "XGROUP CREATE s h $ => OK");
        var waiters = Enumerable.Range(0, 20).Select(i => Fixture.SendAndBlock($"XREADGROUP GROUP g c{i} COUNT 1 BLOCK 0 STREAMS s >"))
            .ToList();
        var another = Fixture.SendAndBlock("XREADGROUP GROUP h c BLOCK 0 STREAMS s >");
        for (var i = 1; i <= 20; i++)
            _other.Do("XADD", "s", $"{i}-0", "a", "b");
        for (var i = 0; i < 20; i++)
            Assert.Equal($"[[s, [[{i + 1}-0, [a, b]]]]]", waiters[i].Read().ToString());
        Assert.Equal("[[s, [[1-0, [a, b]]]]]", another.Read().ToString());
    }

    [Theory]
    [InlineData("DEL s", "NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option")]
    [InlineData("FLUSHALL", "NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option")]
    [InlineData("XGROUP DESTROY s g", "NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option")]
    [InlineData("SET s a", "WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void Blocked_consumers_get_an_error_when_their_group_is_removed(string command, string error)
    {
        _other.Run("XGROUP CREATE s g $ MKSTREAM => OK");
        var waiters = Enumerable.Range(0, 3).Select(i => Fixture.SendAndBlock($"XREADGROUP GROUP g c{i} BLOCK 0 STREAMS s >")).ToList();
        _other.Do(command.Split(' '));
        Assert.All(waiters, waiter => Assert.Equal(error, waiter.Read().Text));
    }

    [Fact]
    public void Disconnected_consumer_takes_no_entry()
    {
        _other.Run("XGROUP CREATE s g $ MKSTREAM => OK");
        var gone = Fixture.SendAndBlock("XREADGROUP GROUP g gone BLOCK 0 STREAMS s >");
        var waiter = Fixture.SendAndBlock("XREADGROUP GROUP g me BLOCK 0 STREAMS s >");
        gone.Socket.Shutdown(SocketShutdown.Send);
        Assert.Equal("", gone.ReadToEnd());
        _other.Run("XADD s 1-1 a 1 => 1-1");
        Assert.Equal("[[s, [[1-1, [a, 1]]]]]", waiter.Read().ToString());
        _other.Run("XPENDING s g => [1, 1-1, 1-1, [[me, 1]]]");
    }

    [Fact]
    public void Stream_reads_do_not_block_in_a_transaction() => _other.Run(
        "XGROUP CREATE s g $ MKSTREAM => OK",
        "MULTI => OK",
        "XREAD BLOCK 0 STREAMS s $ => QUEUED",
        "XREADGROUP GROUP g me BLOCK 0 STREAMS s > => QUEUED",
        "EXEC => [nil, nil]");

    /// <summary>A change is checked only against the stream that changed, not against every stream that the client waits for.</summary>
    [Fact]
    public void Client_blocked_on_many_streams_does_not_slow_down_writes()
    {
        const int Streams = 5_000;

        var keys = string.Join(' ', Enumerable.Range(0, Streams));
        var waiter = Fixture.SendAndBlock($"XREAD BLOCK 0 STREAMS {keys} {string.Join(' ', Enumerable.Repeat("5", Streams))}");
        for (var i = 0; i < 1000; i++)
            _other.Send($"XADD {i} 1-1 a b\r\n");
        for (var i = 0; i < 1000; i++)
            _other.Read();
        _other.Do("XADD", $"{Streams - 1}", "6-0", "a", "b");
        Assert.Equal($"[[{Streams - 1}, [[6-0, [a, b]]]]]", waiter.Read().ToString());
    }

    /// <summary>Only a few large reads run at a time. A blocked client that finds nothing must release its permit.</summary>
    [Fact]
    public void Client_blocked_on_a_large_stream_does_not_block_other_large_reads()
    {
        for (var i = 1; i <= 3; i++)
            _other.Do("XADD", "s", $"1-{i}", "a", new string('v', 1_000_000));
        Fixture.Replica.HasLease = false;
        var waiters = Math.Max(1, Environment.ProcessorCount / 2);
        for (var i = 0; i < waiters; i++)
            Fixture.SendAndBlock("XREAD BLOCK 0 STREAMS s t 1-3 0");

        Fixture.Replica.HoldReads();
        _other.Run("XADD s 2-1 a b => 2-1");
        Assert.True(SpinWait.SpinUntil(() => Fixture.Replica.ReadsHeld == waiters, RawClient.Timeout));
        _other.Run("XDEL s 2-1 => 1"); // Delete the entry that woke the clients before they read it.
        Fixture.Replica.ReleaseReads();

        for (var i = 0; i < 5; i++)
            _other.Run("KEYS none => []");
    }
}
