using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>Shows for each of the <see cref="ReuseRules"/> a schedule that reads wrong bytes without it, and right ones with it.</summary>
public sealed class ReuseRuleTests
{
    private const int Keys = 400;
    private const int ValueBytes = 10_000;

    private static readonly Dictionary<string, (ReuseRules Mutant, Func<TestLog, bool> ReadsRightBytes)> Schedules = new()
    {
        [nameof(ReuseRules.KeepsBlocksForCommand)] = (new() { KeepsBlocksForCommand = false }, CommandReadsWhatItHasRemoved),
        [nameof(ReuseRules.KeepsBlocksForRollback)] = (new() { KeepsBlocksForRollback = false }, ScriptIsRolledBack),
        [nameof(ReuseRules.RespectsHolds)] = (new() { RespectsHolds = false }, LongReadContinuesAfterWrites),
        [nameof(ReuseRules.DetachesHeldSlabs)] = (new() { DetachesHeldSlabs = false }, LongReadContinuesAfterMoves),
        [nameof(ReuseRules.CopiesForViews)] = (new() { CopiesForViews = false }, ViewIsReadAfterWrites),
        [nameof(ReuseRules.CountsChanges)] = (new() { CountsChanges = false }, EntryMovesRecordUnderReader),
        [nameof(ReuseRules.AnnouncesMoves)] = (new() { AnnouncesMoves = false }, IdleServerMovesRecordsUnderReader),
    };

    public static TheoryData<string> Rules => [.. typeof(ReuseRules).GetProperties()
        .Where(static property => property.PropertyType == typeof(bool)).Select(static property => property.Name)];

    [Theory]
    [MemberData(nameof(Rules))]
    public void Rule_is_needed_and_sufficient(string rule)
    {
        var (mutant, readsRightBytes) = Schedules[rule];

        Assert.True(readsRightBytes(Filled(ReuseRules.Default)));

        var log = Filled(mutant);
        try
        {
            Assert.False(readsRightBytes(log));
        }
        catch (InvariantException)
        {
            // The poison has reached the table, which is as good a sign.
        }
    }

    private static TestLog Filled(ReuseRules rules)
    {
        var log = new TestLog(new KeyValueState(Cluster, rules));
        log.Session = log.OpenSession(ordinal: 0, incarnation: 1);
        for (var i = 0; i < Keys; i++) log.Do("SET", $"{i}", ValueOf($"{i}"));
        return log;
    }

    private static string ValueOf(string key) => key.PadRight(ValueBytes, '.');

    private static bool IsRight(string key, Item? item) => item is not null && Text(item.Value) == ValueOf(key);

    private static string[] Names(int count) => [.. Enumerable.Range(0, count).Select(static i => $"{i}")];

    private static bool CommandReadsWhatItHasRemoved(TestLog log)
    {
        log.Do("RENAME", "0", "x");
        return log.Get("x") == ValueOf("0");
    }

    private static bool ScriptIsRolledBack(TestLog log)
    {
        log.State.Budget = EntryBudget.Default with { AtomicWorkBytes = 100_000 };
        log.Do("EVAL", "redis.call('del', '0') redis.call('get', '0') while true do end", "1", "0");
        return log.Get("0") == ValueOf("0");
    }

    private static bool LongReadContinuesAfterWrites(TestLog log)
    {
        var request = new OwnedRequest("mget", [.. Names(Keys).Select(static name => (ReadOnlyMemory<byte>)Bytes(name))]);
        using var read = ReadSet.Of(TestCommands.FindFor(["MGET", "0"])!, request.Arguments, log.State);
        log.Do("SETRANGE", "399", "0", "changed");
        log.Do(["DEL", .. Names(Keys / 2)]);
        log.State.Compact();
        return Names(Keys).All(key => IsRight(key, read.Find(request.Arguments, Bytes(key), needsElements: false)));
    }

    /// <summary>The deletion leaves more holes than its own entry fills.</summary>
    private static bool LongReadContinuesAfterMoves(TestLog log)
    {
        log.Do(["DEL", .. Names(Keys / 2)]);
        var names = Names(Keys)[(Keys / 2)..];
        var request = new OwnedRequest("mget", [.. names.Select(static name => (ReadOnlyMemory<byte>)Bytes(name))]);
        using var read = ReadSet.Of(TestCommands.FindFor(["MGET", "0"])!, request.Arguments, log.State);
        log.State.Compact();
        return names.All(key => log.Get(key) == ValueOf(key) && IsRight(key, read.Find(request.Arguments, Bytes(key), false)));
    }

    private static bool ViewIsReadAfterWrites(TestLog log)
    {
        using var view = log.State.OpenView();
        log.Do("SETRANGE", "399", "0", "changed");
        log.Do(["DEL", .. Names(Keys / 2)]);
        var seen = new List<Item>();
        while (view.TryNext(out var items)) seen.AddRange(items.Span);
        return seen.Count == Keys && seen.DistinctBy(static item => Text(item.Key)).Count(item => IsRight(Text(item.Key), item)) == Keys;
    }

    /// <summary>The read begins and ends within one entry, which does not write its key. The sequence counter stays the same.</summary>
    private static bool EntryMovesRecordUnderReader(TestLog log)
    {
        using var step = new Barrier(2);
        var entry = log.NextEntry(log.RequestBytes(log.Session, 1000, 1000, writer => writer.Add(["DEL", .. Names(Keys / 4)])));
        log.State.MarkPending(entry);
        var writer = new Thread(() =>
        {
            log.State.Execute(entry, new PausingSink(step));
            step.SignalAndWait();
        });
        writer.Start();
        step.SignalAndWait();

        var (runs, isRight) = (0, false);
        var isValid = log.State.TryReadOne("399"u8, Read, new RecordItem(), out _, database: 0);
        writer.Join();
        return isValid && isRight;

        void Read(Item? item)
        {
            if (runs++ == 0)
            {
                step.SignalAndWait();
                step.SignalAndWait();
            }

            isRight = IsRight("399", item);
        }
    }

    private static bool IdleServerMovesRecordsUnderReader(TestLog log)
    {
        log.Do(["DEL", .. Names(Keys / 2)]);
        Assert.True(log.State.TryBeginRead(out var token));
        var found = Names(Keys)[(Keys / 2)..].ToDictionary(key => key, key => log.State.Find(Bytes(key), database: 0, ItemAccess.Open));
        log.State.Compact();
        return !log.State.IsUnchanged(token) || found.All(static pair => IsRight(pair.Key, pair.Value));
    }

    /// <summary>Stops the entry after its request, until the reader has found its record.</summary>
    private sealed class PausingSink(Barrier step) : IResultSink
    {
        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
        {
            step.SignalAndWait();
            step.SignalAndWait();
        }
    }
}
