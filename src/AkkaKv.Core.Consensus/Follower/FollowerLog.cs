using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A replica's side of log replication (R4): matches its log with the leader's, appends and truncates entries, and tracks how far the two
/// are known to agree.
/// </summary>
internal sealed class FollowerLog(
    ProtocolRules rules, ReplicaLog log, IStateMachine state, PersistQueue disk, EntryTracer tracer, Ready ready)
{
    /// <summary>The result of <see cref="FindNewestBarrier"/>; null if the barriers in the log have changed since.</summary>
    private (LogIndex Index, StoreRegistry Registry)? _newestBarrier;

    /// <summary>The last entry of the last message that was ignored because too much waited for the disk; zero once reported.</summary>
    private LogIndex _ignored;

    /// <summary>The last durable entry that is known to match the log of this epoch's leader.</summary>
    public LogIndex Verified { get; private set; } = log.Base.Index;

    /// <summary>The last entry in memory that is known to match the log of this epoch's leader.</summary>
    public LogIndex Received { get; private set; } = log.Base.Index;

    public LogIndex Applied => state.Applied.Index;

    /// <summary>Validates input from the network: indexes are consecutive, and epochs neither decrease nor exceed the leader's.</summary>
    public static bool IsWellFormed(Message.Replicate replicate)
    {
        var previous = replicate.Previous;
        foreach (var entry in replicate.Entries)
        {
            if (entry.Index != previous.Index.Next || entry.Epoch < previous.Epoch || replicate.Epoch < entry.Epoch) return false;
            previous = entry.Position;
        }

        return true;
    }

    /// <summary>Starts over for a new leader, with whose log only the applied entries are known to match.</summary>
    public void OnEpoch()
    {
        Verified = Applied;
        Received = Applied;
        _ignored = LogIndex.Zero;
    }

    /// <summary>R11: returns true if entries up to an index must be ignored, because too much waits for the disk.</summary>
    public bool TryIgnore(LogIndex last)
    {
        if (disk.IsBacklogged) _ignored = last;
        return disk.IsBacklogged;
    }

    /// <summary>
    /// R11: reports the ignored entries as missing once the disk has room. They may fill the leader's window, and it would then send
    /// nothing until its retransmission timer fires.
    /// </summary>
    public void ReportIgnored(Epoch epoch)
    {
        if (_ignored <= log.Last.Index || !disk.HasDrained) return;
        ready.ToLeader(epoch.Leader, new Message.Diverged(epoch, _ignored, log.Last.Index));
        _ignored = LogIndex.Zero;
    }

    public void OnReceived(LogIndex upTo) => Received = LogIndex.Max(Received, upTo);

    public void OnDurable(LogIndex upTo)
    {
        Verified = LogIndex.Max(Verified, upTo);
        tracer.OnDurable(Verified);
    }

    /// <summary>
    /// Returns true if the log matches the leader's at a position. Committed entries always match, even if no longer in memory.
    /// </summary>
    public bool Matches(LogPosition previous)
    {
        if (log.KnowsPosition(previous.Index))
        {
            var matches = log.PositionOf(previous.Index) == previous;
            Invariant.Holds(matches || Applied < previous.Index);
            return matches;
        }

        return previous.Index <= Applied;
    }

    /// <summary>
    /// Returns the index to retry after. It skips the whole epoch of the conflicting entry, whose other entries probably conflict too.
    /// </summary>
    public LogIndex HintFor(LogPosition previous)
    {
        if (log.Last.Index < previous.Index) return log.Last.Index;
        var index = previous.Index;
        var epoch = log.PositionOf(index).Epoch;
        while (Applied < index && log.PositionOf(index).Epoch == epoch) index = index.Previous;
        return index;
    }

    /// <summary>Returns true if the entry at a position is applied or is in the log.</summary>
    public bool HasPosition(LogPosition position) =>
        position.Index <= Applied || (log.KnowsPosition(position.Index) && log.PositionOf(position.Index) == position);

    /// <summary>Returns the <see cref="StoreRegistry"/> of the newest barrier in the log, committed or not.</summary>
    public StoreRegistry NewestRegistry() => (_newestBarrier ??= FindNewestBarrier()) is var (index, registry) && Applied < index
        ? registry
        : state.Stores;

    /// <summary>Appends an entry unless the log has it. A conflicting entry and all later ones are removed first.</summary>
    public void Append(Entry entry)
    {
        if (entry.Index <= Applied) return;
        if (entry.Index <= log.Last.Index)
        {
            if (log.PositionOf(entry.Index) == entry.Position || !rules.MayTruncate(log.IsUnloaded(entry.Index))) return;
            Truncate(entry.Index);
        }

        log.Append(entry);
        if (entry.Kind == EntryKind.Barrier) _newestBarrier = null;
        tracer.OnReceived(entry.Index);
        state.MarkPending(entry);
        disk.Append(entry);
    }

    /// <summary>Empties the log, which continues after an installed snapshot.</summary>
    public void Restart(LogPosition position)
    {
        log.Restart(position);
        _newestBarrier = null;
        disk.Restart(position);
    }

    /// <summary>Returns the newest barrier that is not applied; index zero if there is none.</summary>
    private (LogIndex Index, StoreRegistry Registry) FindNewestBarrier()
    {
        foreach (var barrier in log.BarriersAfter(Applied))
        {
            if (StoreRegistry.TryDecode(barrier.Payload.Span, out var registry)) return (barrier.Index, registry);
        }

        return (LogIndex.Zero, StoreRegistry.Empty);
    }

    private void Truncate(LogIndex from)
    {
        Invariant.Holds(Applied < from);
        Invariant.Holds(Received < from);
        ready.Notices.Add(new Notice.LogTruncated(from, log.Last.Index));
        log.TruncateFrom(from);
        _newestBarrier = null;
        state.TruncateAfter(from.Previous, Math.Max(log.LastTimestamp, state.Timestamp));
        disk.Truncate(from);
    }
}
