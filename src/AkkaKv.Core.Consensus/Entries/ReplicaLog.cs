using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The in-memory end of a log: the entries that are not applied, and as many applied ones as fit in a byte limit. Older entries are only on
/// disk. Applied entries that were moved into the <see cref="EntryTail"/> are called settled. Durable entries that are not applied and do
/// not fit in memory are called unloaded; only their positions and the barriers among them are retained.
/// </summary>
internal sealed class ReplicaLog
{
    /// <summary>The settled entries.</summary>
    private readonly EntryTail _settled = new();

    /// <summary>The entries after the settled ones.</summary>
    private readonly NumberedRing<Entry> _entries = new();

    /// <summary>For each entry in memory, the cumulative size of all entries up to and including it.</summary>
    private readonly NumberedRing<long> _ends = new();

    /// <summary>The positions of the unloaded entries, and the one before them.</summary>
    private readonly LogPositions _unloaded = new();

    private readonly List<Entry> _unloadedBarriers = [];
    private LogPosition _lastSettled;
    private long _lastSettledTimestamp;
    private long _begin;
    private long _end;

    /// <summary>The size of the entries that <see cref="UnloadUpTo"/> has unloaded since all unloaded ones were last applied.</summary>
    private long _unloadedBytes;

    /// <summary>Creates an empty log that continues after <paramref name="start"/>.</summary>
    public ReplicaLog(LogPosition start) => Restart(start);

    /// <summary>The position before the first entry in memory.</summary>
    public LogPosition Base { get; private set; }

    public LogPosition Last => _entries.Count > 0 ? _entries[_entries.Next - 1].Position : _lastSettled;

    /// <summary>
    /// The timestamp of the last entry; 0 if there has been none since the last restart. It may be later if unloaded entries were removed.
    /// </summary>
    public long LastTimestamp => _entries.Count > 0 ? _entries[_entries.Next - 1].Timestamp : _lastSettledTimestamp;

    /// <summary>The size of the entries in memory.</summary>
    public long Bytes => _end - _begin;

    /// <summary>The part of <see cref="Bytes"/> that is settled.</summary>
    public long SettledBytes => Bytes - BytesAfter(_lastSettled.Index);

    /// <summary>Returns an entry in memory, which is valid until the log is trimmed. A settled entry is decoded on each call.</summary>
    public Entry this[LogIndex index] => IsSettled(index) ? _settled[index] : _entries[index.Value];

    /// <summary>Returns the position of an index for which <see cref="KnowsPosition"/> is true.</summary>
    public LogPosition PositionOf(LogIndex index)
    {
        if (index < Base.Index) return _unloaded[index];
        if (index == Base.Index) return Base;
        if (index == _lastSettled.Index) return _lastSettled;
        return IsSettled(index) ? _settled.PositionOf(index) : _entries[index.Value].Position;
    }

    /// <summary>Returns true if the index is that of an entry in memory, of an unloaded one, or of <see cref="Base"/>.</summary>
    public bool KnowsPosition(LogIndex index) => (Base.Index <= index && index <= Last.Index) || _unloaded.Contains(index);

    public bool IsUnloaded(LogIndex index) => _unloaded.Contains(index) && _unloaded.Contains(index.Previous);

    /// <summary>Returns the barriers after the last applied entry, newest first.</summary>
    public IEnumerable<Entry> BarriersAfter(LogIndex applied)
    {
        for (var index = Last.Index; LogIndex.Max(applied, Base.Index) < index; index = index.Previous)
        {
            if (this[index] is { Kind: EntryKind.Barrier } barrier) yield return barrier;
        }

        for (var i = _unloadedBarriers.Count - 1; i >= 0 && applied < _unloadedBarriers[i].Index; i--) yield return _unloadedBarriers[i];
    }

    public void Append(Entry entry)
    {
        Invariant.Holds(entry.Index == Last.Index.Next);
        Invariant.Holds(Last.Epoch <= entry.Epoch);
        PooledBuffer.Retain(entry.Payload);
        _entries.Add(entry);
        _ends.Add(_end += entry.EncodedLength);
    }

    /// <summary>Removes an unsettled entry and all later ones.</summary>
    public void TruncateFrom(LogIndex index)
    {
        if (IsUnloaded(index))
        {
            _unloaded.TruncateFrom(index);
            _unloadedBarriers.RemoveAll(barrier => index <= barrier.Index);
            ClearMemory(_unloaded[index.Previous]);
            return;
        }

        Invariant.Holds(Base.Index < index && index <= Last.Index);
        Invariant.Holds(!IsSettled(index));
        while (_entries.Next > index.Value) _end -= Release(_entries.TakeLast()).EncodedLength;
        while (_ends.Next > index.Value) _ends.TakeLast();
    }

    /// <summary>Removes all entries. The log continues after <paramref name="start"/>.</summary>
    public void Restart(LogPosition start)
    {
        ClearMemory(start);
        _lastSettledTimestamp = 0;
        ForgetUnloaded();
    }

    /// <summary>Unloads the oldest entries until the log fits in a size. All entries must be durable, and none applied.</summary>
    public void Unload(long bytesMax)
    {
        while (_end - _begin > bytesMax) UnloadFirst();
    }

    /// <summary>Drops the applied entries, and unloads the oldest others until the log fits in a size.</summary>
    /// <param name="applied">The last applied entry.</param>
    /// <param name="last">The last entry that may be unloaded. It must be durable.</param>
    /// <param name="bytesMax">The size.</param>
    public void UnloadUpTo(LogIndex applied, LogIndex last, long bytesMax)
    {
        if (Base.Index <= applied) ForgetUnloaded();
        DropUpTo(applied);
        var begin = _begin;
        while (_end - _begin > bytesMax && Base.Index < last) UnloadFirst();
        _unloadedBytes += _begin - begin;
    }

    /// <summary>Drops the entries up to a committed index.</summary>
    public void DropUpTo(LogIndex index)
    {
        while (Base.Index < index) DropFirst();
    }

    /// <summary>Unloads all entries, and appends unloaded ones that continue the last epoch and are not barriers.</summary>
    /// <param name="last">The index of the last new entry.</param>
    /// <param name="timestamp">The timestamp of that entry, or a later one.</param>
    public void AppendUnloaded(LogIndex last, long timestamp)
    {
        Unload(bytesMax: 0);
        Invariant.Holds(_unloaded.Contains(Base.Index));
        _unloaded.ExtendTo(last);
        ClearMemory(_unloaded[last]);
        _lastSettledTimestamp = timestamp;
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
            Release(entry);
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

    /// <summary>
    /// Returns the size of the entries after an index without the unloaded ones, or <c>long.MaxValue</c> if some have been dropped.
    /// </summary>
    public long BytesAfter(LogIndex after)
    {
        if (after < Base.Index) return IsUnloaded(after.Next) ? _end - _begin : long.MaxValue;
        if (after >= Last.Index) return 0;
        return _end - (after == Base.Index ? _begin : _ends[after.Value]);
    }

    /// <summary>Returns the approximate size of the entries after the last applied one, without those unloaded at startup.</summary>
    public long BacklogBytes(LogIndex applied) => BytesAfter(applied) + (applied < Base.Index ? _unloadedBytes : 0);

    /// <summary>Releases the payload of an entry that leaves <see cref="_entries"/>.</summary>
    private static Entry Release(Entry entry)
    {
        PooledBuffer.Release(entry.Payload);
        return entry;
    }

    private bool IsSettled(LogIndex index) => index.Value < _entries.First;

    private int LengthOf(LogIndex index) => IsSettled(index) ? _settled.LengthOf(index) : _entries[index.Value].EncodedLength;

    private void ClearMemory(LogPosition start)
    {
        while (_entries.Count > 0) Release(_entries.TakeFirst());
        _entries.Restart(start.Index.Next.Value);
        _settled.Restart(start.Index.Next);
        _ends.Restart(start.Index.Next.Value);
        _end = _begin = 0;
        Base = _lastSettled = start;
    }

    private void UnloadFirst()
    {
        var entry = _entries[_entries.First];
        if (!_unloaded.Contains(Base.Index)) _unloaded.Add(Base);
        _unloaded.Add(entry.Position);
        if (entry.Kind == EntryKind.Barrier)
            _unloadedBarriers.Add(new Entry(entry.Position, entry.Timestamp, entry.Kind, entry.Payload.ToArray())); // It may be pooled.
        DropFirst();
    }

    private void ForgetUnloaded()
    {
        _unloaded.Clear();
        _unloadedBarriers.Clear();
        _unloadedBytes = 0;
    }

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

        _lastSettledTimestamp = Release(_entries.TakeFirst()).Timestamp;
        _lastSettled = Base;
        _settled.Restart(first.Next);
    }
}
