using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Transfer;

/// <summary>Applies a log outside a server, with the results that the servers had, and within the memory that a server has.</summary>
internal sealed class OfflineReplay : IResultSink
{
    private readonly OfflineValues _values;
    private readonly HeapCompactor _compactor;
    private readonly ProgressReporter _progress;

    /// <param name="values">Has the cold values of the state, and takes those that do not fit into memory.</param>
    public OfflineReplay(KeyValueState state, OfflineValues values, TextWriter output)
    {
        // An index is built only for an entry that queries it, and gives way to the data.
        var heap = new HeapTable(HeapBytes, maxMemory: 0);
        state.ReplayedUpTo = LogIndex.End;
        state.Derived.IsPaused = true;
        state.Derived.SetLimits(state, heap, new MemoryLimit(0, EvictionPolicy.NoEviction), heap.Limit);
        (State, _values) = (state, values);
        _compactor = new HeapCompactor { Limit = heap.HeapBytes };
        _progress = new ProgressReporter(output, "Replaying the log", "entries");
    }

    public static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public KeyValueState State { get; }

    /// <summary>Returns a reader that loads a part of a backup for a replay.</summary>
    public static SnapshotReader CreateReader(OfflineValues values)
    {
        SnapshotReader? reader = null;
        return reader = new SnapshotReader(loadsItems: true, (_, _) => values.LimitMemory(reader!.State));
    }

    /// <exception cref="SoftwareTooOldException">The entry raises the feature level beyond what this build supports.</exception>
    public void Apply(Entry entry)
    {
        _compactor.CompactIfDue();
        State.MarkPending(entry);
        State.Apply(entry, this);
        _values.LimitMemory(State);
        _progress.Add(1);
    }

    /// <summary>Applies entries up to a recovery point.</summary>
    /// <returns>The data at that point, and the first entry that is excluded, which is null if the entries end earlier.</returns>
    public (PointInTimeView View, Entry? Next) ApplyUntil(IEnumerable<Entry> entries, RecoveryPoint end)
    {
        foreach (var entry in entries)
        {
            if (!end.Reaches(entry.Index, entry.Timestamp))
                return (State.OpenView(), entry);

            // Which commands of an entry are changes is known only once it is applied.
            var before = end.IdPart is not null && entry.Index.Value == end.Index ? State.OpenView() : null;
            Apply(entry);
            if (before is not null && end.IsInsideLastEntryOf(State))
                return (before, entry);
            before?.Dispose();
        }

        return (State.OpenView(), null);
    }

    /// <summary>No client waits for the results.</summary>
    void IResultSink.OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
    }
}
