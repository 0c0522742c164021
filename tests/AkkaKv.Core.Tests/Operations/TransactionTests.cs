using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that EXEC is atomic and that its work is bounded.</summary>
[Trait("Speed", "Slow")]
public sealed class TransactionTests
{
    private const int Megabyte = 1024 * 1024;

    private readonly TestLog _log = new();

    [Fact]
    public void Commands_execute_in_order_and_each_has_a_reply() =>
        Assert.Equal("[OK, 6, 6, -ERR value is not an integer or out of range, -ERR syntax error, 1, []]", Exec(
            "SET n 5", "INCR n", "GET n", "INCRBY n x", "SET n 7 BAD", "DBSIZE", "KEYS none*"));

    [Fact]
    public void Nothing_executes_when_a_watched_key_changed()
    {
        _log.Do("SET", "a", "1");
        var version = VersionOf("a");
        Assert.Equal("[OK]", Exec([("a", version), ("none", 0)], "SET b 1"));
        Assert.Equal("nil", Exec([("a", version), ("b", 0)], "SET b 2"));
        _log.Do("SET", "a", "1");
        Assert.Equal("nil", Exec([("a", version)], "SET b 2"));
        _log.Do("DEL", "a");
        Assert.Equal("nil", Exec([("a", version)], "SET b 2"));
        Assert.Equal("1", _log.Get("b"));
    }

    [Fact]
    public void A_watched_key_that_has_expired_is_a_key_that_changed()
    {
        _log.Do("SET", "a", "1", "PX", "10");
        var version = VersionOf("a");
        _log.Timestamp += 10;
        Assert.Equal("nil", Exec([("a", version)], "SET b 2"));
        Assert.Equal("[OK]", Exec([("a", 0)], "SET b 2"));
    }

    [Fact]
    public void Transaction_beyond_the_work_limit_is_rolled_back()
    {
        _log.Do("MSET", "kept", "1", "moved", "2");
        _log.Do("SET", "soon", "1", "PX", "1000");
        _log.Do("SET", "later", "1", "PX", "2000");
        var before = Describe(_log.State);
        using var view = _log.State.OpenView();
        string[] commands =
        [
            "SET kept 2", "SET new 1", "EXPIRE new 5", "DEL soon", "PERSIST later", "RENAME moved soon", "INCR kept", "FLUSHALL",
            "SET kept 9", "SET soon 9 PX 5", "SETRANGE kept 8388607 x", .. Enumerable.Repeat("GETEX kept PERSIST", 10), "SET kept 3",
        ];

        Assert.StartsWith("-ERR the transaction asks for more", Exec(commands), StringComparison.Ordinal);
        Assert.Equal(before, Describe(_log.State));
        Assert.Equal(_log.Timestamp + 1000, _log.State.SoonestExpiry);
        _log.Do("SET", "kept", "4");
        Assert.Equal(before, Describe(SnapshotTests.Copy(view)));
        Assert.Equal("[nil, 4, 1]", Exec("GET new", "GET kept", "DEL soon"));
    }

    [Fact]
    public void A_large_value_is_copied_once_however_often_it_changes()
    {
        _log.Run(static writer => writer.Set("large"u8, new byte[8 * Megabyte]));
        var before = Describe(_log.State);
        var commands = Enumerable.Range(0, 1000).Select(i => $"SETBIT large {i * 8} 1").ToArray();

        Assert.StartsWith(
            "[0, 0, ", Exec([.. commands, "EXPIRE large 100", "SETRANGE large 0 x", "PERSIST large"]), StringComparison.Ordinal);
        Assert.NotEqual(before, Describe(_log.State));
        before = Describe(_log.State);
        string[] tooMuch = ["PERSIST large", "EXPIRE large 5", "SETRANGE large 0 yyyy", .. Enumerable.Repeat("GET large", 5)];
        Assert.StartsWith("-ERR", Exec(tooMuch), StringComparison.Ordinal);
        Assert.Equal(before, Describe(_log.State));
    }

    [Theory]
    [InlineData("GET large")]
    [InlineData("GETEX large PERSIST")]
    [InlineData("MGET large large large large large large large large large")]
    [InlineData("APPEND large x")]
    [InlineData("COPY large other REPLACE")]
    public void Repeated_commands_on_a_large_value_use_bounded_memory(string command)
    {
        _log.Run(static writer => writer.Set("large"u8, new byte[8 * Megabyte]));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.StartsWith("-ERR", Exec([.. Enumerable.Repeat(command, 1000)]), StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 512 * Megabyte);
        Assert.Equal(1, _log.State.Count);
    }

    [Theory]
    [InlineData("SCAN 0 COUNT 10000")]
    [InlineData("KEYS nothing")]
    [InlineData("FLUSHALL")]
    public void Keyspace_scans_are_bounded(string command)
    {
        for (var i = 0; i < 50; i++) _log.Do("SET", $"key{i}", "1");
        var commands = command == "FLUSHALL" ? ["SET a 1", command] : new[] { command };
        Assert.StartsWith("-ERR the transaction asks for more", Exec([.. Enumerable.Repeat(commands, 30_000).SelectMany(c => c)]),
            StringComparison.Ordinal);
        Assert.Equal(50, _log.State.Count);
    }

    [Fact]
    public void Expensive_patterns_are_rejected_before_matching()
    {
        _log.Run(static writer => writer.Set(new byte[60_000], "v"u8));
        Assert.StartsWith("-ERR the transaction asks for more", Exec("KEYS *" + new string('\0', 1000) + "x"), StringComparison.Ordinal);
    }

    [Fact]
    public void All_replicas_scan_in_the_same_order()
    {
        for (var i = 0; i < 40_000; i++) _log.Do("SET", $"key{i}", "1");
        for (var i = 0; i < 40_000; i += 3) _log.Do("DEL", $"key{i}");
        var other = new TestLog(SnapshotTests.Copy(_log.State.OpenView())) { Session = _log.Session, Timestamp = _log.Timestamp };
        string[] commands = ["RANDOMKEY", "RANDOMKEY", "SCAN 0 COUNT 1000 MATCH *7*", "SCAN 50", "KEYS key1234*"];

        var here = _log.Request(_log.Session, 1_000_000, 1_000_000, writer => writer.Transaction([], commands));
        var there = other.Request(_log.Session, 1_000_000, 1_000_000, writer => writer.Transaction([], commands));
        Assert.Equal(here, there);
    }

    [Fact]
    public void Reads_wait_only_for_keys_that_a_pending_transaction_writes()
    {
        var entry = _log.NextEntry(_log.RequestBytes(
            _log.Session, 1, 1, static writer => writer.Transaction([("seen", 0)], "SET a 1", "DBSIZE", "GET b")));
        _log.State.MarkPending(entry);
        Assert.Equal(entry.Index, _log.State.PendingOf("a"u8));
        Assert.All(["seen", "b"], key => Assert.Equal(LogIndex.Zero, _log.State.PendingOf(Bytes(key))));
    }

    [Theory]
    [InlineData("OPENSESSION 1 5")]
    [InlineData("TRANSACTION 0 ")]
    [InlineData("GET")]
    public void Commands_that_clients_cannot_queue_fail_validation(string command)
    {
        var queue = new OperationWriter();
        var writer = new OperationWriter();
        queue.Add(command.Split(' '));
        AkkaKv.Core.Operations.Transactions.Transaction.Begin(writer, queue, 0);
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        var error = frame.Operation.Validate(frame.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, Features.Current);
        Assert.Equal("ERR malformed transaction", error);
    }

    private static string Describe(KeyValueState state)
    {
        var items = new List<Item>();
        state.Scan(0, int.MaxValue / 2, items);
        return string.Join(' ', items
            .Select(item => $"{Text(item.Key)}={item.Value.Length}:{item.Value[0]}:{item.Version}:{item.ExpireAt}")
            .Order(StringComparer.Ordinal));
    }

    private long VersionOf(string key) => _log.State.Find(Bytes(key))!.Version.Value;

    private string Exec(params string[] commands) => Exec([], commands);

    private string Exec((string Key, long Version)[] watched, params string[] commands) =>
        _log.Run(writer => writer.Transaction(watched, commands));
}
