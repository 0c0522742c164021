using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Connections;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>Tests that work waits for the memory of clients, and that what cannot fit gets an error and keeps its connection.</summary>
public sealed class ReservationTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private static readonly string Value = new('v', 3 * MiB);

    private GatewayFixture? _fixture;

    private GatewayFixture Fixture => _fixture ??= Open(static settings => settings with { ClientBytesMax = 5 * MiB });

    private ClientMemory Memory => Fixture.Context.ClientMemory;

    public void Dispose() => _fixture?.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Request_that_cannot_fit_is_skipped_between_its_neighbours(bool usesTls)
    {
        _fixture = new(static settings => settings with { ClientBytesMax = 5 * MiB }, usesTls: usesTls);
        var client = Fixture.Connect();
        client.Send($"INCR n\r\n{RawClient.Wire("MSET", "a", Value, "b", Value)}INCR n\r\n");

        Assert.Equal("1", client.Read().Text);
        AssertOutOfMemory(client.Read().Text);
        Assert.Equal("2", client.Read().Text);
        client.Run("EXISTS a b => 0");
        Assert.Equal("OK", client.Do("SET", "a", Value));
    }

    [Fact]
    public void Long_values_are_submitted_in_the_array_that_received_them()
    {
        var client = Fixture.Connect();
        var (first, second) = ("a" + Value[..MiB] + "b", "c" + Value[..(MiB * 5 / 4)] + "d");
        client.Send($"SELECT 15\r\n{RawClient.Wire("SET", "k", Value, "EX", "none")}");
        client.Send($"{RawClient.Wire("MSET", "k", first, "l", second)}INCR n\r\n");
        Assert.Equal(["OK", "-ERR", "OK", "1"], Enumerable.Range(0, 4).Select(_ => client.Read().ToString().Split(' ')[0]));
        Assert.True(client.Do("GET", "k") == first && client.Do("GET", "l") == second);

        var monitor = Fixture.Connect();
        monitor.Run("MONITOR => OK");
        client.RequireAll([["SET", "m", Value], ["DEL", "m"]]);
        Assert.EndsWith($"... ({Value.Length - 1024} more bytes)\"", ReadUntil(monitor, "\"SET\""), StringComparison.Ordinal);
        Assert.EndsWith("\"DEL\" \"m\"", monitor.Read().Text, StringComparison.Ordinal);

        // A copy would be made for the command's length, without the room that the receiver leaves for options.
        Assert.True(MemoryMarshal.TryGetArray(HoldLongWrite(client).Commands, out var submitted));
        Assert.InRange(submitted.Array!.Length - submitted.Count, 64 * 1024, 65 * 1024);
    }

    [Theory]
    [InlineData(3 * MiB, "EVAL", "return 1", "0")]
    [InlineData(3 * MiB, "ECHO")]
    [InlineData(3 * MiB / 2, "PUBLISH", "c")]
    public void Command_that_is_copied_needs_memory_for_the_copies(int valueBytes, params string[] command)
    {
        var (client, subscriber) = (Fixture.Connect(), Fixture.Connect());
        subscriber.Run("SUBSCRIBE c => [subscribe, c, 1]");

        AssertOutOfMemory(client.Do([.. command, Value[..valueBytes]]));
        client.Require([.. command, Value[..(valueBytes * 2 / 3)]]);
    }

    /// <summary>The replica holds a write until it replies, even if its client has gone.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Long_request_waits_for_the_reply_to_another_and_shorter_ones_pass_it(bool disconnects, bool usesTls)
    {
        _fixture = new(static settings => settings with { ClientBytesMax = 5 * MiB }, usesTls: usesTls);
        var (first, second, other) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        var id = first.Do("CLIENT", "ID");
        var request = HoldLongWrite(first);
        if (disconnects)
            other.Run($"CLIENT KILL ID {id} => 1");

        var waiting = OnThread(() => second.Do("SET", "b", Value));
        Assert.True(SpinWait.SpinUntil(() => other.Info("memory", "clients_waiting_for_memory") == 1, RawClient.Timeout));
        Assert.Equal(("OK", 50_000), (other.Do("SET", "short", Value[..50_000]), other.Do("GET", "short").Length));
        Assert.False(waiting.IsCompleted);

        request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));
        Assert.Equal("OK", await waiting);
        Assert.True(SpinWait.SpinUntil(() => Memory.BufferBytes == 0, RawClient.Timeout));
    }

    /// <summary>The heap's hook runs whenever a long buffer is added to the account, which then had room for another client's.</summary>
    [Fact]
    public void Long_write_stays_counted_while_its_connection_ends()
    {
        var (heap, additions) = (new HeapTable(), 0);
        Open(settings => settings with { Heap = heap });
        var client = Fixture.Connect();
        var sink = HoldLongWrite(client).Sink;
        Assert.True(SpinWait.SpinUntil(() => Fixture.Context.Clients.All.Single().Memory.ReservedBytes == 0, RawClient.Timeout));
        heap.CollectGarbage = () => Interlocked.Increment(ref additions);

        client.Socket.Close(timeout: 0);

        Assert.True(SpinWait.SpinUntil(() => Fixture.Context.Clients.Count == 0, RawClient.Timeout));
        Assert.InRange(Memory.BufferBytes, 3 * MiB, 4 * MiB);
        Assert.Equal(0, Volatile.Read(ref additions));
        sink.OnReply(new ClientReply(ReplyStatus.TryAgain, default));
        Assert.Equal(0, Memory.Bytes);
    }

    [Fact]
    public void Write_is_withdrawn_one_request_timeout_after_its_connection_has_ended()
    {
        var clock = new TestClock();
        var timeout = Open(settings => settings with { Time = clock }).Context.Settings.RequestTimeout;
        var client = Fixture.Connect();
        var sink = HoldLongWrite(client).Sink;
        clock.Advance(2 * timeout);
        Assert.False(sink.IsWithdrawn);

        client.Socket.Close(timeout: 0);
        Assert.True(SpinWait.SpinUntil(() => Fixture.Context.Clients.Count == 0, RawClient.Timeout));
        clock.Advance(timeout / 2);
        Assert.False(sink.IsWithdrawn);
        clock.Advance(timeout);
        Assert.True(sink.IsWithdrawn);
    }

    /// <summary>The chunks of a withdrawn upload keep its sink until they are answered, and no account has its request by then.</summary>
    [Fact]
    public void Closed_connection_does_not_keep_its_long_write()
    {
        var client = Fixture.Connect();
        var (sink, commands) = Hold();

        client.Socket.Close(timeout: 0);

        Assert.True(SpinWait.SpinUntil(IsCollected, RawClient.Timeout));
        GC.KeepAlive(sink);

        [MethodImpl(MethodImplOptions.NoInlining)]
        (IClientReplySink Sink, WeakReference Commands) Hold()
        {
            var request = HoldLongWrite(client);
            Assert.True(MemoryMarshal.TryGetArray(request.Commands, out var bytes));
            return (request.Sink, new WeakReference(bytes.Array));
        }

        bool IsCollected()
        {
            GC.Collect();
            return !commands.IsAlive;
        }
    }

    [Theory]
    [InlineData("SET k v")]
    [InlineData("GET k")]
    public void Closed_connection_counts_until_its_request_is_answered(string command)
    {
        var (before, client) = (Memory.Bytes, Fixture.Connect());
        client.Require("CLIENT", "SETNAME", Value[..1000]);
        Fixture.Replica.HasLease = false;
        Fixture.Replica.Gate.Reset();
        client.Send($"{command}\r\n");
        Assert.True(Fixture.Replica.AtGate.Wait(RawClient.Timeout));

        client.Socket.Close(timeout: 0);
        Assert.True(SpinWait.SpinUntil(() => Fixture.Context.Clients.Count == 0, RawClient.Timeout));
        Assert.True(Memory.KeptBytes - before >= ClientConnection.ObjectBytes + 2000);

        Fixture.Replica.Gate.Set();
        Assert.True(SpinWait.SpinUntil(() => Memory.Bytes == before, RawClient.Timeout));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Slow_upload_and_one_that_waits_for_it_hold_up_no_shorter_command(bool hasLease)
    {
        Open(static settings => settings with { ClientBytesMax = 5 * MiB, StallTime = TimeSpan.FromHours(1) });
        var other = Fixture.Connect();
        for (var i = 0; i < 2; i++)
            Fixture.Connect().Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${Value.Length}\r\n{Value[..10_000]}");
        Assert.True(SpinWait.SpinUntil(() => Memory.Reservations.Count == 1, RawClient.Timeout));
        Fixture.Replica.HasLease = hasLease;

        foreach (var bytes in (int[])[6_000, 110_000, 300_000])
            Assert.Equal(("OK", bytes), (other.Do("SET", "other", Value[..bytes]), other.Do("GET", "other").Length));
    }

    /// <summary>Together they leave memory free, but less than the others need to share it.</summary>
    [Fact]
    public void Paused_requests_are_evicted_for_those_that_wait()
    {
        Open(static settings => settings with { ClientBytesMax = 5 * MiB, StallTime = TimeSpan.FromMilliseconds(50) });

        for (var i = 0; i < 10; i++)
            Fixture.Connect().Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$300000\r\n{Value[..10_000]}");

        Assert.True(SpinWait.SpinUntil(
            () => Fixture.Context.Statistics.EvictedClients > 0 && !Memory.Reservations.HasWaiting, RawClient.Timeout));
        Assert.Equal("OK", Fixture.Connect().Do("SET", "k", Value[..300_000]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reply_of_a_server_command_gets_only_the_memory_that_others_have_left(bool isInTransaction)
    {
        string[] command = ["COMMAND", "INFO", .. Enumerable.Repeat("set", 10)];
        string[][] commands = isInTransaction
            ? [["MULTI"], .. Enumerable.Repeat(command, 900), ["EXEC"]]
            : [[.. command, .. Enumerable.Repeat("set", 9000)]];
        var client = Fixture.Connect();
        bool IsRefused() => client.Pipeline(commands)[^1] is var reply && (reply.IsError || reply.Items[^1].IsError);

        Assert.False(IsRefused());
        HoldLongWrite(Fixture.Connect());
        Assert.True(IsRefused());
    }

    [Fact]
    public void Transaction_needs_memory_for_the_permissions_of_its_scripts()
    {
        var patterns = string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"~pattern:{i}:*"));
        Assert.Null(UserList.Read($"user app on >secret +@all {patterns}", out var users));
        var client = Open(settings => settings with { ClientBytesMax = 5 * MiB, Users = users }).Connect();
        client.Require("AUTH", "app", "secret");
        client.RequireAll([["MULTI"], .. Enumerable.Repeat<string[]>(["EVAL", "return 1", "0"], 5000)]);

        AssertOutOfMemory(client.Do("EXEC"));
    }

    [Fact]
    public void Connections_without_a_login_take_at_most_a_quarter_of_the_memory()
    {
        Open(static settings => settings with { ClientBytesMax = 2 * MiB });
        var client = Fixture.Connect();
        client.Require("CONFIG", "SET", "requirepass", "secret");
        client.Require("AUTH", "secret");

        for (var i = 0; i < 300; i++)
            Assert.StartsWith("-NOAUTH", Fixture.Connect().Do("GET", "k"), StringComparison.Ordinal);

        Assert.True(SpinWait.SpinUntil(() => Memory.KeptBytes < MiB * 3 / 4, RawClient.Timeout));
        Assert.Equal("OK", client.Do("SET", "k", Value[..300_000]));
    }

    [Theory]
    [InlineData("GET long")]
    [InlineData("GETRANGE long 1 -1")]
    public void Wait_for_memory_ends_with_an_error(string read)
    {
        Open(static settings => settings with { ClientBytesMax = 5 * MiB, MemoryWait = TimeSpan.FromMilliseconds(50) });
        var client = Fixture.Connect();
        client.Do("SET", "long", Value);
        HoldLongWrite(Fixture.Connect());

        AssertOutOfMemory(client.Do(read.Split(' ')));
        AssertOutOfMemory(client.Do("SET", "b", Value));
        client.Run("EXISTS b => 0");
    }

    [Theory]
    [InlineData(2, 3 * MiB)]
    [InlineData(12, MiB / 2)]
    public void Transaction_that_cannot_fit_is_aborted(int commands, int valueBytes)
    {
        var client = Fixture.Connect();
        client.Run("MULTI => OK");
        var replies = Enumerable.Range(0, commands).Select(i => client.Do("SET", $"{i}", Value[..valueBytes])).ToList();

        AssertOutOfMemory(replies.Single(static reply => reply != "QUEUED"));
        Assert.Contains("EXECABORT", client.Do("EXEC"), StringComparison.Ordinal);
        Assert.Equal("OK", client.Do("SET", "a", Value));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_gets_all_the_memory_there_is_and_fails_beyond_it(bool hasLease)
    {
        var client = Fixture.Connect();
        client.RequireAll([.. Enumerable.Repeat<string[]>(["RPUSH", "list", Value[..10_000]], 600), ["SET", "long", Value]]);
        Fixture.Replica.HasLease = hasLease;

        Assert.Equal(400, client.Request("LRANGE", "list", "0", "399").Items.Count);
        AssertOutOfMemory(client.Do("LRANGE", "list", "0", "-1"));
        Assert.Equal(Value.Length, client.Request("MGET", "long", "none").Items[0].Bytes.Length);
        AssertOutOfMemory(client.Do("MGET", "long", "long"));
        client.Run("MULTI => OK", "LRANGE list 0 99 => QUEUED");
        Assert.Equal(100, client.Request("EXEC").Items[0].Items.Count);
        Assert.True(SpinWait.SpinUntil(() => Memory.BufferBytes == 0, RawClient.Timeout));
    }

    /// <summary>Together the clients send or read several times the limit, and each of them fits.</summary>
    [Theory]
    [InlineData("SET", true)]
    [InlineData("RPUSH", true)]
    [InlineData("MULTI", true)]
    [InlineData("GET", true)]
    [InlineData("GET", false)]
    [InlineData("LRANGE", true)]
    [InlineData("LRANGE", false)]
    public async Task Many_clients_take_turns_and_none_is_evicted(string kind, bool hasLease)
    {
        const int ElementBytes = 10_000;
        string[] elements = [.. Enumerable.Repeat(Value[..ElementBytes], 50)];
        string[][] commands = kind switch
        {
            "SET" => [["SET", "k", Value[..MiB]]],
            "RPUSH" => [["RPUSH", "k", .. elements]],
            "MULTI" => [["MULTI"], .. elements.Select(static element => new[] { "SET", "k", element }), ["EXEC"]],
            "GET" => [["GET", "long"]],
            _ => [["LRANGE", "list", "0", "-1"]],
        };
        Open(static settings => settings with { ClientBytesMax = 5 * MiB, StallTime = RawClient.Timeout });
        Fixture.Connect().RequireAll([["SET", "long", Value[..MiB]], ["RPUSH", "list", .. elements]]);
        Fixture.Replica.HasLease = hasLease;
        var clients = Enumerable.Range(0, 30).Select(_ => Fixture.Connect()).ToList();
        clients.ForEach(static client => client.Socket.ReceiveBufferSize = 64 * 1024);

        await Task.WhenAll(clients.Select(client => OnThread(() => client.RequireAll(commands))));

        Assert.Equal(0, Fixture.Context.Statistics.EvictedClients);
        Assert.True(SpinWait.SpinUntil(() => Memory.BufferBytes == 0, RawClient.Timeout));
    }

    [Fact]
    public async Task Thousand_requests_wait_at_once_and_none_is_refused()
    {
        const int ValueBytes = 300_000, FirstBytes = 10_000;
        var patience = TimeSpan.FromHours(1);
        Open(settings => settings with { ClientBytesMax = 48 * MiB, StallTime = patience, MemoryWait = patience });
        var clients = Enumerable.Range(0, 1000).Select(_ => Fixture.Connect()).ToList();
        clients.ForEach(static client => client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${ValueBytes}\r\n{Value[..FirstBytes]}"));
        Assert.True(SpinWait.SpinUntil(() => Memory.Reservations.Count > 800, RawClient.Timeout));

        var rest = Encoding.ASCII.GetBytes($"{Value[FirstBytes..ValueBytes]}\r\n");
        await Task.WhenAll(clients.Select(client => client.Socket.SendAsync(rest.AsMemory()).AsTask()));

        Assert.All(clients, static client => Assert.Equal("OK", client.Read().Text));
        Assert.Equal(0, Fixture.Context.Statistics.EvictedClients);
    }

    [Fact]
    public void Full_heap_of_400_MiB_takes_a_value_of_16_MiB_and_refuses_a_longer_write_before_it_has_arrived()
    {
        var heap = new HeapTable(400 * MiB, 304 * MiB);
        Open(settings => settings.WithCommandMemory(64 * MiB) with { Heap = heap, ValueBytesMax = 64 * MiB });
        var (client, value) = (Fixture.Connect(), new string('v', 16 * MiB));
        Assert.Equal(100 * MiB, client.Info("memory", "heap_clients_limit"));
        heap.Report(HeapShare.Data, 304 * MiB);

        Assert.Equal(("OK", value.Length), (client.Do("SET", "k", value), client.Request("GET", "k").Bytes.Length));
        client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${17 * MiB}\r\n{value}");
        Assert.InRange(Memory.BufferBytes, 0, MiB);
        client.Send(value[..MiB] + "\r\n");
        Assert.Equal(MemoryErrors.Command, client.Read().Text);

        string[] fields = ["limit", "data_limit", "data_used", "command_limit", "clients_limit", "old_versions_limit", "indexing_limit"];
        Assert.Equal([400, 304, 304, 32, 24, 12, 4], fields.Select(field => client.Info("memory", $"heap_{field}") / MiB));
    }

    [Fact]
    public async Task Readers_of_the_change_stream_wait_for_the_memory_of_a_change_and_are_refused_if_it_cannot_fit()
    {
        var writer = Fixture.Connect();
        writer.Require("SET", "k", Value);
        var readers = Enumerable.Range(0, 20).Select(_ => Fixture.Connect()).ToList();

        var replies = await Task.WhenAll(readers.Select(static reader => OnThread(() => reader.Do("XRANGE", "akkakv:changes", "-", "+"))));
        Assert.All(replies, static reply => Assert.EndsWith("key, k]]]", reply, StringComparison.Ordinal));

        writer.Require(["DEL", .. Enumerable.Repeat("k", 130_000)]);
        var last = writer.Request("XRANGE", "akkakv:changes", "-", "+", "COUNT", "1").Items[0].Items[0].Text;
        AssertOutOfMemory(writer.Do("XREAD", "BLOCK", "0", "STREAMS", "akkakv:changes", last));
        writer.Run("PING => PONG");
    }

    [Fact]
    public void Read_waits_for_a_larger_allowance_without_the_one_that_was_too_small()
    {
        var reader = Fixture.Connect();
        reader.Require("SET", "k", Value);
        var request = HoldLongWrite(Fixture.Connect(), 3 * MiB / 2);

        reader.Send("XRANGE akkakv:changes - +\r\n");
        Assert.True(SpinWait.SpinUntil(() => Memory.Reservations.HasWaiting, RawClient.Timeout));
        var waiting = Assert.Single(Fixture.Context.Clients.All, static client => client.Memory.IsWaiting);
        Assert.InRange(waiting.Memory.ReservedBytes, 0, MiB / 8);

        request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));
        Assert.Single(reader.Read().Items);
    }

    [Fact]
    public void Subscriptions_that_fill_the_memory_leave_room_for_connections_and_short_commands()
    {
        var (subscriber, reply) = (Fixture.Connect(), "");
        for (var i = 0; i < 1000 && !reply.StartsWith('-'); i++)
            reply = subscriber.Do("SUBSCRIBE", i.ToString("D10000", CultureInfo.InvariantCulture));

        AssertOutOfMemory(reply);
        var other = Fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "k", Value[..100_000]));
        other.Run("BLPOP none 0.001 => nil", "SUBSCRIBE c => [subscribe, c, 1]");
    }

    [Fact]
    public void Subscriptions_leave_room_for_connections_when_the_data_takes_their_memory()
    {
        var heap = new HeapTable(32 * MiB, 0);
        Open(settings => settings with { Heap = heap });
        for (var i = 0; i < 100; i++)
            Fixture.Connect().Request("SUBSCRIBE", i.ToString("D60000", CultureInfo.InvariantCulture));

        heap.Report(HeapShare.Data, heap.Limit.DataBytes);

        Assert.True(SpinWait.SpinUntil(() => !heap.EvictClients(), RawClient.Timeout));
        Assert.InRange(Memory.KeptBytes, Memory.Limit / 2, Memory.ReservableBytes);
        Fixture.Connect().Run("PING => PONG");
    }

    [Fact]
    public void Connections_are_refused_without_memory_and_evicted_when_the_data_takes_it()
    {
        var heap = new HeapTable(3 * 512 * 1024, 0);
        Open(settings => settings with { Heap = heap });
        var reply = "PONG";
        for (var i = 0; i < 1000 && reply == "PONG"; i++)
            reply = Fixture.Connect().Do("PING");
        Assert.StartsWith("-ERR max number of clients reached: they fill", reply, StringComparison.Ordinal);

        heap.Report(HeapShare.Data, heap.Limit.DataBytes);
        Assert.True(SpinWait.SpinUntil(() => Memory.Bytes <= Memory.Limit, RawClient.Timeout));
        Assert.InRange(Memory.Bytes, Memory.Limit / 2, Memory.Limit);
    }

    private static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static string ReadUntil(RawClient monitor, string word) =>
        monitor.Read().Text is var line && line.Contains(word, StringComparison.Ordinal) ? line : ReadUntil(monitor, word);

    private static void AssertOutOfMemory(string reply) => Assert.Matches("^-?OOM .*max-command-memory", reply);

    private GatewayFixture Open(Func<GatewaySettings, GatewaySettings> change) => _fixture = new GatewayFixture(change);

    /// <summary>Sends a write that takes most of the memory, and returns it without a reply.</summary>
    private ClientRequest HoldLongWrite(RawClient client, int valueBytes = 3 * MiB)
    {
        using var held = Fixture.Replica.LargeSubmissions = [];
        client.Send(RawClient.Wire("SET", "a", Value[..valueBytes]));
        Assert.True(held.TryTake(out var request, RawClient.Timeout));
        Fixture.Replica.LargeSubmissions = null;
        return request;
    }
}
