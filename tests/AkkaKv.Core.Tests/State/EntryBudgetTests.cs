using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>A short command can produce gigabytes. The work of an entry must stay bounded, without losing any command.</summary>
[Trait("Speed", "Slow")]
public sealed class EntryBudgetTests
{
    private const int Megabyte = 1024 * 1024;

    private readonly TestLog _log = new();

    [Fact]
    public void Commands_over_the_budget_are_deferred_to_the_next_entry()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[4 * Megabyte]));

        var first = Results(_log.Run(writer => Read(writer, "k", 300)));
        var next = Results(_log.Run(writer => Read(writer, "k", 300 - first)));

        Assert.Equal(Limits.EntryWorkBytesMax / (4 * Megabyte), first);
        Assert.Equal(first, next);
    }

    [Fact]
    public void A_single_command_is_always_executed()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[Limits.ValueBytesMax]));

        Assert.Equal(1, Results(_log.Run(static writer => writer.Add("GETEX", "k", "PERSIST"))));
        Assert.Equal("67108864", _log.Run(static writer => writer.Add("SETRANGE", "k", "0", "x")));
    }

    [Fact]
    public void Repeated_flushes_are_charged_to_the_budget()
    {
        var results = _log.Run(static writer =>
        {
            for (var i = 0; i < 10_000; i++)
            {
                writer.Set("k"u8, "v"u8);
                writer.FlushAll();
            }
        });

        Assert.InRange(Results(results), 1, 1_000);
    }

    [Fact]
    public void Session_results_are_bounded_and_released_once_acknowledged()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[8 * Megabyte]));
        var session = _log.OpenSession(ordinal: 1, incarnation: 5);
        var sent = 0;
        while (Submit(++sent, low: 1) == 1)
            Assert.InRange(sent, 1, 8);

        Assert.Equal(0, Submit(++sent, low: 1));
        Assert.Equal(1, Submit(++sent, low: sent));

        int Submit(long sequence, long low) => Results(_log.Request(session, sequence, low, writer => Read(writer, "k", 1)).Results);
    }

    /// <summary>SETBIT normally writes in place, but must copy the value inside a transaction that may be rolled back.</summary>
    [Fact]
    public void Transactions_count_the_copies_of_what_they_change()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[2 * Megabyte]));

        var results = _log.Run(static writer =>
        {
            for (var i = 0; i < 100; i++) writer.Transaction([], "SETBIT k 7 1");
        });

        Assert.Equal(2, Results(results));
    }

    [Fact]
    public void Visited_elements_are_charged_in_addition_to_written_bytes()
    {
        var databases = new Databases(TestLog.Cluster);
        var context = new ApplyContext(databases, new SessionTable(), new StateParts(databases)) { Index = new LogIndex(1) };
        var x = new Execution(context, RecordedReplies.NewWriter());
        x.Budget.ChargeElements(1000);
        x.Write(x.LookupForWrite("k"u8), new byte[500], Item.NoExpiry);
        x.Reply.Ok();

        Assert.Equal((1000 * Limits.ElementWorkBytes) + 500 + "+OK\r\n".Length, x.Budget.Work);
    }

    private static void Read(OperationWriter writer, string key, int times)
    {
        for (var i = 0; i < times; i++) writer.Add("GETEX", key, "PERSIST");
    }

    private static int Results(string results) => results.Length == 0 ? 0 : results.Split(' ').Length;
}
