using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests the record of commands that changed nothing, which the change stream relies on.</summary>
public sealed class OutcomesTests
{
    private readonly TestLog _log = new();

    [Fact]
    public void Duplicate_and_stale_requests_are_recorded_as_no_ops()
    {
        Assert.Equal((RequestOutcome.Executed, "OK"), _log.Request(_log.Session, 1, 1, writer => writer.Add("SET", "a", "1")));
        Assert.Equal("", NoOps());
        Assert.Equal((RequestOutcome.Repeated, "OK"), _log.Request(_log.Session, 1, 1, writer => writer.Add("SET", "a", "1")));
        Assert.Equal("0..1", NoOps());
        _log.Request(_log.Session, 5, 5, writer => writer.Add("SET", "a", "2"));
        _log.Request(_log.Session, 2, 1, writer =>
        {
            writer.Add("SET", "a", "3");
            writer.Transaction([], "SET a 4", "SET a 5");
        });
        Assert.Equal("0..4", NoOps());
    }

    [Fact]
    public void Outcomes_survive_a_snapshot()
    {
        Mix(_log);
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new SnapshotWriter(_log.State.OpenView());
        while (writer.WriteNext(bytes))
        {
        }

        var reader = new SnapshotReader();
        reader.Append(bytes.WrittenSpan);
        var restored = new TestLog(reader.Complete()) { Session = _log.Session };
        Assert.Equal(_log.State.Applied.Index, restored.State.Outcomes.UnchangedUpTo(_log.State.Outcomes.Last));
        Assert.Equal(Describe(_log.State), Describe(restored.State));
        Mix(_log, sequence: 1000);
        Mix(restored, sequence: 1000);
        Assert.Equal(Describe(_log.State), Describe(restored.State));
    }

    [Fact]
    public void Single_entry_may_exceed_the_retention_limit()
    {
        var outcomes = new Outcomes();
        for (var i = 0; i < 2 * Outcomes.RangesMax; i++)
        {
            outcomes.Enter();
            if (i % 2 == 0) outcomes.OnReplace(database: 0);
        }

        outcomes.End(new LogPosition(new Epoch(1, 0, 7), new LogIndex(1)));
        Assert.Equal(Outcomes.RangesMax, Assert.Single(outcomes.ToImage().NoOps).Ranges.Length);
    }

    /// <summary>A flood of no-op commands shortens the history of the change stream, but cannot exhaust memory.</summary>
    [Fact]
    public void Oldest_no_ops_are_discarded_beyond_the_retention_limit()
    {
        var outcomes = new Outcomes();
        for (var i = 1; i <= Outcomes.RangesMax; i++)
        {
            outcomes.Enter();
            outcomes.End(new LogPosition(new Epoch(1, 0, 7), new LogIndex(i)));
        }

        var image = outcomes.ToImage();
        Assert.True(image.First.Value > 1);
        Assert.Equal(image.First, image.NoOps[0].Index);
        Assert.InRange(image.NoOps.Count, Outcomes.RangesMax / 8, Outcomes.RangesMax / 2);
        Assert.False(outcomes.TryFind(new LogPosition(new Epoch(1, 0, 7), image.First.Previous), out _));
        Assert.False(outcomes.TryFind(new LogPosition(new Epoch(1, 0, 6), image.First), out _));
        Assert.True(outcomes.TryFind(new LogPosition(new Epoch(1, 0, 7), image.First), out _));
    }

    [Fact]
    public void Every_pause_within_the_retained_entries_is_known_and_none_hides_a_change()
    {
        const int Distance = 20;
        var outcomes = new Outcomes();
        for (var i = 1; i <= Outcomes.RangesMax; i++)
        {
            for (var number = 0; number < 2; number++)
            {
                outcomes.Enter();
                if (i % Distance == 0) outcomes.OnReplace(database: 0);
            }

            outcomes.End(new LogPosition(new Epoch(1, 0, 7), new LogIndex(i)));
        }

        for (var end = outcomes.Last.Index.Value; end >= outcomes.First.Value; end -= Distance)
        {
            var change = new LogIndex(end - Distance);
            Assert.Equal(new LogIndex(end - 1), outcomes.UnchangedUpTo(new CommandPosition(change, 1)));
            Assert.True(outcomes.UnchangedUpTo(new CommandPosition(change, 0)) < change);
        }

        Assert.Equal(LogIndex.Zero, outcomes.UnchangedUpTo(new CommandPosition(new LogIndex(Distance), 1)));
    }

    [Fact]
    public void Last_change_can_be_read_as_soon_as_it_is_recorded()
    {
        var entry = _log.NextEntry(_log.RequestBytes(_log.Session, 1, 1, static writer => writer.Add("SET", "newest", "1")));
        _log.State.MarkPending(entry);
        _log.State.Execute(entry, _log);

        var reply = new ListLog([entry]).ReadChanges(_log.State, "XREAD STREAMS akkakv:changes +");

        Assert.Contains("newest", reply.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Reader_that_found_nothing_after_the_id_0_notices_a_later_gap()
    {
        var disk = new ListLog([_log.NextEntry(default)]);
        var changes = disk.OpenChanges(_log.State);
        Assert.Null(changes.Find("0"u8, StreamId.Zero, StreamId.Max, 1));
        var seen = changes.ResumeAfter(StreamId.Zero);

        _log.State.Outcomes.Cut();
        _log.Do("SET", "moved", "1");

        var reply = disk.ReadChanges(_log.State, $"XREAD STREAMS akkakv:changes {seen}");
        Assert.StartsWith("GONE", reply.Text, StringComparison.Ordinal);
    }

    private static void Mix(TestLog log, long sequence = 100)
    {
        for (var i = 0; i < 20; i++)
        {
            log.Request(log.Session, sequence + i, sequence, writer =>
            {
                writer.Add("SET", $"{i % 7}", "a", "NX");
                writer.Add("INCR", $"n{i}");
                writer.Transaction([], $"DEL {i % 3}", "GET a", $"LPUSH {i % 7} a");
            });
        }
    }

    private static string Describe(KeyValueState state)
    {
        var (first, last, epochs, noOps) = state.Outcomes.ToImage();
        var entries = noOps.Select(entry => $"{entry.Index}: {string.Join(' ', entry.Ranges)}");
        return $"{first} {last} {string.Join(' ', epochs)} {string.Join('\n', entries)}";
    }

    private string NoOps()
    {
        Assert.True(_log.State.Outcomes.TryFind(_log.State.Applied, out var noOps));
        return string.Join(' ', noOps.ToArray().Select(run => $"{run.Begin}..{run.End}"));
    }
}
