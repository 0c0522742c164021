using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Shows for each rule that protects a reused block a schedule that reads right bytes, and wrong ones when the test defeats the rule.
/// </summary>
public sealed class ReuseRuleTests
{
    private const int Keys = 400;
    private const int ValueBytes = 10_000;

    private static readonly Dictionary<string, ReadsRightBytes> Schedules = new()
    {
        ["a block stays until its command ends"] = CommandReadsWhatItHasRemoved,
        ["a block stays while a rollback may restore it"] = ScriptIsRolledBack,
        ["a held record neither changes nor is freed"] = LongReadContinuesAfterWrites,
        ["a held slab is copied before records leave it"] = LongReadContinuesAfterMoves,
        ["a view gets a copy before a record changes"] = ViewIsReadAfterWrites,
        ["a partition counts the records that leave it"] = EntryMovesRecordUnderReader,
        ["moves between entries advance the sequence"] = IdleServerMovesRecordsUnderReader,
    };

    private delegate bool ReadsRightBytes(TestLog log, bool breaksRule);

    public static TheoryData<string> Rules => [.. Schedules.Keys];

    [Theory]
    [MemberData(nameof(Rules))]
    public void Rule_is_needed_and_sufficient(string rule)
    {
        var readsRightBytes = Schedules[rule];

        Assert.True(readsRightBytes(Filled(), breaksRule: false));

        var log = Filled();
        try
        {
            Assert.False(readsRightBytes(log, breaksRule: true));
        }
        catch (InvariantException)
        {
            // The poison has reached the table, which is as good a sign.
        }
    }

    private static TestLog Filled()
    {
        var log = new TestLog(new KeyValueState(Cluster));
        log.Session = log.OpenSession(ordinal: 0, incarnation: 1);
        for (var i = 0; i < Keys; i++) log.Do("SET", $"{i}", ValueOf($"{i}"));
        return log;
    }

    private static string ValueOf(string key) => key.PadRight(ValueBytes, '.');

    private static bool IsRight(string key, Item? item) => item is not null && Text(item.Value) == ValueOf(key);

    private static string[] Names(int count) => [.. Enumerable.Range(0, count).Select(static i => $"{i}")];

    private static bool CommandReadsWhatItHasRemoved(TestLog log, bool breaksRule)
    {
        if (breaksRule) log.State.Observers.Add(new FirstRemoval(removed => FreeAtOnce(TableOf(log).Heap, removed)));
        log.Do("RENAME", "0", "x");
        return log.Get("x") == ValueOf("0");
    }

    private static bool ScriptIsRolledBack(TestLog log, bool breaksRule)
    {
        log.State.Budget = EntryBudget.Default with { AtomicWorkBytes = 100_000 };
        if (breaksRule) log.State.Observers.Add(new FirstRemoval(removed => ReclaimerOf(log).Retire(TableOf(log).Heap, removed)));
        log.Do("EVAL", "redis.call('del', '0') redis.call('get', '0') while true do end", "1", "0");
        return log.Get("0") == ValueOf("0");
    }

    private static bool LongReadContinuesAfterWrites(TestLog log, bool breaksRule)
    {
        var request = new OwnedRequest("mget", [.. Names(Keys).Select(static name => (ReadOnlyMemory<byte>)Bytes(name))]);
        using var read = ReadSet.Of(TestCommands.FindFor(["MGET", "0"])!, request.Arguments, log.State);
        if (breaksRule) HasHolds(ReclaimerOf(log)) = false;

        log.Do("SETRANGE", "399", "0", "changed");
        log.Do(["DEL", .. Names(Keys / 2)]);
        log.State.Compact();
        return Names(Keys).All(key => IsRight(key, read.Find(request.Arguments, Bytes(key), needsElements: false)));
    }

    /// <summary>The deletion leaves more free blocks than its own entry fills.</summary>
    private static bool LongReadContinuesAfterMoves(TestLog log, bool breaksRule)
    {
        log.Do(["DEL", .. Names(Keys / 2)]);
        var names = Names(Keys)[(Keys / 2)..];
        var request = new OwnedRequest("mget", [.. names.Select(static name => (ReadOnlyMemory<byte>)Bytes(name))]);
        using var read = ReadSet.Of(TestCommands.FindFor(["MGET", "0"])!, request.Arguments, log.State);
        if (breaksRule) CompactIgnoringReaders(log);
        else log.State.Compact();

        return names.All(key => log.Get(key) == ValueOf(key) && IsRight(key, read.Find(request.Arguments, Bytes(key), false)));
    }

    private static bool ViewIsReadAfterWrites(TestLog log, bool breaksRule)
    {
        using var view = log.State.OpenView();
        if (breaksRule) ViewsOf(TableOf(log)).Clear();
        log.Do("SETRANGE", "399", "0", "changed");
        log.Do(["DEL", .. Names(Keys / 2)]);
        var seen = new List<Item>();
        while (view.TryNext(out var items)) seen.AddRange(items.Span);
        return seen.Count == Keys && seen.DistinctBy(static item => Text(item.Key)).Count(item => IsRight(Text(item.Key), item)) == Keys;
    }

    /// <summary>The read begins and ends within one entry, which does not write its key. The sequence counter stays the same.</summary>
    private static bool EntryMovesRecordUnderReader(TestLog log, bool breaksRule)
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
                var partition = TableOf(log).PartitionOf(item!.Hash)!;
                var changes = partition.Changes;
                step.SignalAndWait();
                step.SignalAndWait();
                if (breaksRule) ChangesOf(partition) = changes;
            }

            isRight = IsRight("399", item);
        }
    }

    private static bool IdleServerMovesRecordsUnderReader(TestLog log, bool breaksRule)
    {
        log.Do(["DEL", .. Names(Keys / 2)]);
        Assert.True(log.State.TryBeginRead(out var token));
        var found = Names(Keys)[(Keys / 2)..].ToDictionary(key => key, key => log.State.Find(Bytes(key), database: 0, ItemAccess.Open));
        if (breaksRule) CompactIgnoringReaders(log);
        else log.State.Compact();

        return !log.State.IsUnchanged(token) || found.All(static pair => IsRight(pair.Key, pair.Value));
    }

    private static KeyTable TableOf(TestLog log) => log.State.TableOf(0)!;

    private static BlockReclaimer ReclaimerOf(TestLog log) => log.State.Context.Databases.Reclaimer;

    /// <summary>The item is given a spare address, so that the reclaimer does not free its block a second time.</summary>
    private static void FreeAtOnce(SlabHeap heap, Item item)
    {
        var block = item.Location.Address;
        item.Location = item.Location with { Address = heap.Reserve(((RecordItem)item).Record.Header) };
        heap.Free(block);
    }

    private static void CompactIgnoringReaders(TestLog log) => TableOf(log).Heap.Compact(TableOf(log), long.MaxValue, hasHolds: false);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_hasHolds")]
    private static extern ref bool HasHolds(BlockReclaimer reclaimer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_views")]
    private static extern ref List<TableView> ViewsOf(KeyTable table);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_changes")]
    private static extern ref int ChangesOf(KeyPartition partition);

    /// <summary>Acts in the middle of a command, when that has removed its first key.</summary>
    private sealed class FirstRemoval(Action<Item> act) : IWriteObserver
    {
        private bool _hasActed;

        public void OnWrite(int database, Item? old, Item? item)
        {
            if (_hasActed || item is not null) return;
            _hasActed = true;
            act(old!);
        }

        public void OnReplace(int database)
        {
        }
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
