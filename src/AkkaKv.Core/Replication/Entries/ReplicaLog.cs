using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The in-memory end of a log: all uncommitted entries, and as many committed ones as fit in a byte limit. Older entries are only on disk.
/// Committed entries that were moved into the <see cref="EntryTail"/> are called settled.
/// </summary>
internal sealed class ReplicaLog
{
    /// <summary>The settled entries.</summary>
    private readonly EntryTail _settled = new();

    /// <summary>The entries after the settled ones.</summary>
    private readonly NumberedRing<Entry> _entries = new();

    /// <summary>For each entry in memory, the cumulative size of all entries up to and including it.</summary>
    private readonly NumberedRing<long> _ends = new();

    private LogPosition _lastSettled;
    private long _lastSettledTimestamp;
    private long _begin;
    private long _end;

    /// <summary>Creates a log.</summary>
    /// <param name="start">The position before the first entry.</param>
    /// <param name="entries">Consecutive entries.</param>
    public ReplicaLog(LogPosition start, IReadOnlyList<Entry> entries)
    {
        Restart(start);
        foreach (var entry in entries) Append(entry);
    }

    /// <summary>The position before the first entry in memory.</summary>
    public LogPosition Base { get; private set; }

    public LogPosition Last => _entries.Count > 0 ? _entries[_entries.Next - 1].Position : _lastSettled;

    /// <summary>The timestamp of the last entry; 0 if there has been none since the last restart.</summary>
    public long LastTimestamp => _entries.Count > 0 ? _entries[_entries.Next - 1].Timestamp : _lastSettledTimestamp;

    /// <summary>Returns an entry in memory. A settled entry is decoded on each call.</summary>
    public Entry this[LogIndex index] => IsSettled(index) ? _settled[index] : _entries[index.Value];

    /// <summary>Returns the position of an entry in memory, or of <see cref="Base"/>.</summary>
    public LogPosition PositionOf(LogIndex index)
    {
        if (index == Base.Index) return Base;
        if (index == _lastSettled.Index) return _lastSettled;
        return IsSettled(index) ? _settled.PositionOf(index) : _entries[index.Value].Position;
    }

    /// <summary>Returns true if the index is that of an entry in memory, or of <see cref="Base"/>.</summary>
    public bool KnowsPosition(LogIndex index) => Base.Index <= index && index <= Last.Index;

    public void Append(Entry entry)
    {
        Invariant.Holds(entry.Index == Last.Index.Next);
        Invariant.Holds(Last.Epoch <= entry.Epoch);
        _entries.Add(entry);
        _ends.Add(_end += entry.EncodedLength);
    }

    /// <summary>Removes an unsettled entry and all later ones.</summary>
    public void TruncateFrom(LogIndex index)
    {
        Invariant.Holds(Base.Index < index && index <= Last.Index);
        Invariant.Holds(!IsSettled(index));
        while (_entries.Next > index.Value) _end -= _entries.TakeLast().EncodedLength;
        while (_ends.Next > index.Value) _ends.TakeLast();
    }

    /// <summary>Removes all entries. The log continues after <paramref name="start"/>.</summary>
    public void Restart(LogPosition start)
    {
        _entries.Restart(start.Index.Next.Value);
        _settled.Restart(start.Index.Next);
        _ends.Restart(start.Index.Next.Value);
        _lastSettledTimestamp = 0;
        _end = _begin = 0;
        Base = _lastSettled = start;
    }

    /// <summary>
    /// Drops the oldest committed entries until the log fits in <paramref name="bytesMax"/>, and settles the other committed ones.
    /// </summary>
    public void Trim(LogIndex commit, long bytesMax)
    {
        while (_end - _begin > bytesMax && Base.Index < commit) DropFirst();
        while (_entries.Count > 0 && _entries.First <= commit.Value)
        {
            var entry = _entries.TakeFirst();
            _settled.Add(entry);
            _lastSettled = entry.Position;
            _lastSettledTimestamp = entry.Timestamp;
        }
    }

    /// <summary>Returns the entries after an index that fit in <paramref name="bytesMax"/>, but at least one if there is any.</summary>
    public ImmutableArray<Entry> Read(LogIndex after, int bytesMax)
    {
        if (after >= Last.Index) return [];
        var end = after.Next;
        long bytes = LengthOf(end);
        while (end < Last.Index && bytes + LengthOf(end.Next) <= bytesMax)
        {
            end = end.Next;
            bytes += LengthOf(end);
        }

        var entries = ImmutableArray.CreateBuilder<Entry>((int)(end - after));
        for (var index = after.Next; index <= end; index = index.Next) entries.Add(this[index]);
        return entries.MoveToImmutable();
    }

    /// <summary>Returns the size of the entries after an index, or <c>long.MaxValue</c> if some are no longer in memory.</summary>
    public long BytesAfter(LogIndex after)
    {
        if (after < Base.Index) return long.MaxValue;
        if (after >= Last.Index) return 0;
        return _end - (after == Base.Index ? _begin : _ends[after.Value]);
    }

    private bool IsSettled(LogIndex index) => index.Value < _entries.First;

    private int LengthOf(LogIndex index) => IsSettled(index) ? _settled.LengthOf(index) : _entries[index.Value].EncodedLength;

    private void DropFirst()
    {
        var first = Base.Index.Next;
        Base = PositionOf(first);
        _begin = _ends.TakeFirst();
        if (IsSettled(first))
        {
            _settled.DropFirst();
            return;
        }

        _lastSettledTimestamp = _entries.TakeFirst().Timestamp;
        _lastSettled = Base;
        _settled.Restart(first.Next);
    }
}
