using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>A few bytes can ask for gigabytes. What an entry does is bounded all the same, and nothing of it is lost.</summary>
public sealed class EntryBudgetTests
{
    private const int Megabyte = 1024 * 1024;

    private readonly TestLog _log = new();

    [Fact]
    public void What_is_too_much_for_an_entry_is_left_for_the_next_one()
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
    public void Whoever_removes_everything_again_and_again_takes_no_more()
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
    public void Results_that_may_be_asked_for_again_are_bounded_and_give_way_when_they_were_told()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[8 * Megabyte]));
        var session = _log.OpenSession(slot: 1, incarnation: 5);
        var kept = 0;
        while (Ask(++kept, low: 1) == 1)
            Assert.InRange(kept, 1, 8);

        Assert.Equal(0, Ask(++kept, low: 1));
        Assert.Equal(1, Ask(++kept, low: kept));

        int Ask(long sequence, long low) => Results(_log.Request(session, sequence, low, writer => Read(writer, "k", 1)).Results);
    }

    /// <summary>A bit is set in place, but not where it may have to be taken back.</summary>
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
    public void What_is_only_looked_at_counts_beside_what_is_made()
    {
        var x = new Execution(new Databases(TestLog.Cluster), new SessionTable(), new LogIndex(1), 1, RecordedReplies.NewWriter());
        x.ChargeElements(1000);
        x.Write(x.LookupForWrite("k"u8), new byte[500], Item.NoExpiry);
        x.Reply.Ok();

        Assert.Equal((1000 * Limits.ElementWorkBytes) + 500 + "+OK\r\n".Length, x.Work);
    }

    private static void Read(OperationWriter writer, string key, int times)
    {
        for (var i = 0; i < times; i++) writer.Add("GETEX", key, "PERSIST");
    }

    private static int Results(string results) => results.Length == 0 ? 0 : results.Split(' ').Length;
}
