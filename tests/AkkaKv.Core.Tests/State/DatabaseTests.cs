using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>Databases have separate keys but share the log, so a view or transaction covers all of them atomically.</summary>
public sealed class DatabaseTests
{
    private readonly TestLog _log = new();

    [Fact]
    public void Each_database_has_keys_of_its_own()
    {
        Do(0, "SET a 0", "OK");
        Do(1, "SET a 1", "OK");
        Do(15, "INCRBY a 15", "15");
        Assert.Equal(["a=0", "a=1", "a=15"], Keys(0).Concat(Keys(1)).Concat(Keys(15)));
        Do(1, "DEL a", "1");
        Do(1, "EXISTS a", "0");
        Assert.Equal((2, (1, 0)), (_log.State.Count, _log.State.CountOf(15)));
    }

    [Fact]
    public void Move_and_copy_between_databases_keep_the_expiry()
    {
        Do(0, "SET a 1 PX 100", "OK");
        Do(0, "MOVE a 0", "-ERR source and destination objects are the same");
        Do(0, "MOVE a 3", "1");
        Do(0, "MOVE a 3", "0");
        Do(3, "PTTL a", "100");
        Do(3, "COPY a a DB 5", "1");
        Do(3, "COPY a a DB 5", "0");
        Do(3, "COPY a a DB 5 REPLACE", "1");
        Do(3, "COPY a a DB 3", "-ERR source and destination objects are the same");
        Do(5, "MOVE a 3", "0");

        Assert.Equal(_log.Timestamp + 100, _log.State.SoonestExpiry);
        _log.Timestamp += 100;
        var expired = new List<Item>();
        Assert.Equal(3, _log.State.CollectExpired(_log.Timestamp, 10, expired));
        Do(3, "SET other 1", "OK");
        Assert.Empty(Keys(5));
    }

    [Fact]
    public void Views_are_unaffected_by_later_swaps_and_flushes()
    {
        Do(1, "SET a 1 PX 1000", "OK");
        Do(2, "SET b 2", "OK");
        using var before = _log.State.OpenView();
        using var ofTwo = _log.State.OpenView(only: 2);
        Do(0, "SWAPDB 1 2", "OK");
        Do(1, "SET b 3", "OK");
        Do(2, "DEL a", "1");
        Do(0, "SWAPDB 1 7", "OK");
        Do(7, "APPEND b 4", "2");
        Assert.Equal(["b=34"], Keys(7));
        Do(7, "FLUSHDB", "OK");
        Do(0, "SET c 1", "OK");
        Assert.Equal(1, _log.State.Count);
        Do(7, "FLUSHALL", "OK");
        Assert.Equal(0, _log.State.Count);

        var copy = SnapshotTests.Copy(before);
        Assert.Equal(["a=1", "b=2"], Keys(1, copy).Concat(Keys(2, copy)));
        Assert.True(ofTwo.TryNext(out var items));
        Assert.Equal("b", Text(items.Span[0].Key));
        Assert.False(ofTwo.TryNext(out _));
    }

    [Fact]
    public void Transaction_over_budget_changes_no_database()
    {
        Do(1, "SET a 1 PX 1000", "OK");
        Do(2, "SET b 2", "OK");
        var queue = new OperationWriter();
        Add(queue, 1, "SET a 5");
        Add(queue, 1, "SWAPDB 1 2");
        Add(queue, 1, "SET b 5");
        Add(queue, 2, "DEL a");
        Add(queue, 1, "MOVE b 9");
        Add(queue, 2, "FLUSHALL");
        Add(queue, 2, "SETRANGE a 8000000 x");
        for (var i = 0; i < 5; i++) Add(queue, 2, "GET a");
        Assert.StartsWith("-ERR", _log.Run(writer => Transaction.Begin(writer, queue, 0)), StringComparison.Ordinal);

        Assert.Equal(["a=1", "b=2"], Keys(1).Concat(Keys(2)));
        Assert.Equal(_log.Timestamp + 1000, _log.State.SoonestExpiry);
        Do(1, "SET a 6", "OK");
        Do(2, "APPEND b 6", "2");
        Assert.Equal(["a=6", "b=26"], Keys(1).Concat(Keys(2)));
    }

    [Fact]
    public void Invalid_database_number_is_rejected_by_the_log_reader()
    {
        var writer = new OperationWriter();
        Add(writer, 16, "GET a");
        var rest = writer.Written;
        Assert.False(new OperationReader().TryRead(ref rest, out _));
    }

    private static void Add(OperationWriter writer, int database, string command)
    {
        var arguments = command.Split(' ');
        writer.Begin(TestCommands.Find(arguments[0]), arguments.Length - 1, database: database);
        foreach (var argument in arguments.AsSpan(1)) writer.Add(Bytes(argument));
    }

    private void Do(int database, string command, string result) =>
        Assert.Equal($"{command} => {result}", $"{command} => {_log.Run(writer => Add(writer, database, command))}");

    private string[] Keys(int database, KeyValueState? state = null)
    {
        var items = new List<Item>();
        (state ?? _log.State).Scan(0, int.MaxValue / 2, items, database);
        return [.. items.Select(item => $"{Text(item.Key)}={Text(item.Value)}")];
    }
}
