using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Gets the entries up to an index out of all files of the log, including the old batches in spares and in reused segments. The cleanup
/// deletes the spares, the writer then continues in a segment that has never been used, and the cleanup deletes all segments before that
/// one once a snapshot covers them. Until then it keeps no segment that recovery does not need.
/// </summary>
internal sealed class LogErasure(WriteAheadLog log, LogIndex upTo)
{
    private volatile bool _areSparesGone;
    private volatile LogSegment? _firstClean;
    private volatile bool _isComplete;

    public bool AwaitsFirstCleanup => !_areSparesGone;

    public bool AwaitsSegment => _areSparesGone && _firstClean is null;

    public bool IsComplete => _isComplete;

    /// <summary>The last entry that a snapshot must cover.</summary>
    public LogIndex SnapshotNeeded => _firstClean is { } clean ? LogIndex.Max(upTo, clean.LastBefore) : upTo;

    /// <summary>Called by the writer. Returns true if it has begun the clean segment.</summary>
    public bool TryBeginSegment()
    {
        // Entries are applied before they are written here. The segment that has been prepared may be a former spare.
        while (AwaitsSegment && log.Last >= upTo && log.TryRotate() is { } segment)
        {
            if (segment.IsReused) continue;
            _firstClean = segment;
            return true;
        }

        return false;
    }

    /// <summary>Called by the cleanup, when it has deleted all spares, and the snapshots and segments that it can.</summary>
    /// <param name="snapshot">The snapshot whose predecessors it has deleted.</param>
    public void OnCleanedUp(LogIndex snapshot)
    {
        _isComplete = _firstClean is { } clean && log.OldestSegment >= clean.Number && snapshot >= upTo;
        _areSparesGone = true;
    }
}
