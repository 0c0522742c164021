using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>A run of entries that are consecutive on disk.</summary>
/// <param name="First">The index of the first entry.</param>
/// <param name="Last">The index of the last entry.</param>
/// <param name="Segment">The segment's number.</param>
/// <param name="BatchOffset">The offset of the batch that contains the first entry.</param>
/// <param name="RecordOffset">The offset of the first entry's record.</param>
internal readonly record struct EntryRun(LogIndex First, LogIndex Last, long Segment, long BatchOffset, long RecordOffset);

/// <summary>
/// A sparse index from log indexes to disk locations, with one run per <see cref="RunBytes"/> or so. Records are never overwritten, so a
/// truncation only shortens the index, and a reader that fetched its runs earlier still reads the complete entries that the log held then.
/// Only the writer modifies the index; any thread may read it.
/// </summary>
internal sealed class EntryIndex
{
    public const int RunBytes = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly List<EntryRun> _runs = [];
    private bool _mayExtend;

    public void Append(LogIndex index, long segment, long batchOffset, long recordOffset)
    {
        lock (_lock)
        {
            if (_mayExtend && _runs is [.., var run] && run.Segment == segment && recordOffset - run.RecordOffset < RunBytes)
            {
                Invariant.Holds(run.Last.Next == index);
                _runs[^1] = run with { Last = index };
                return;
            }

            _runs.Add(new EntryRun(index, index, segment, batchOffset, recordOffset));
            _mayExtend = true;
        }
    }

    /// <summary>Removes the entries from <paramref name="from"/> on.</summary>
    public void Truncate(LogIndex from)
    {
        lock (_lock)
        {
            while (_runs is [.., var run] && run.First >= from) _runs.RemoveAt(_runs.Count - 1);
            if (_runs is [.., var last] && last.Last >= from) _runs[^1] = last with { Last = from.Previous };
            _mayExtend = false;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _runs.Clear();
            _mayExtend = false;
        }
    }

    /// <summary>Removes the entries in segments before <paramref name="segment"/>.</summary>
    public void DropBefore(long segment)
    {
        lock (_lock)
        {
            var count = 0;
            while (count < _runs.Count && _runs[count].Segment < segment) count++;
            _runs.RemoveRange(0, count);
        }
    }

    /// <summary>The index of the oldest readable entry, or null if there is none.</summary>
    public LogIndex? First
    {
        get
        {
            lock (_lock) return _runs is [var run, ..] ? run.First : null;
        }
    }

    /// <summary>
    /// Returns up to <paramref name="countMax"/> runs, starting with the one that contains <paramref name="index"/>. Empty if no run
    /// contains it.
    /// </summary>
    public EntryRun[] Find(LogIndex index, int countMax)
    {
        lock (_lock)
        {
            var low = 0;
            var high = _runs.Count;
            while (low < high)
            {
                var middle = (low + high) / 2;
                if (_runs[middle].Last < index) low = middle + 1;
                else high = middle;
            }

            return low == _runs.Count || index < _runs[low].First
                ? []
                : [.. _runs.GetRange(low, Math.Min(countMax, _runs.Count - low))];
        }
    }
}
