using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Encodes the keys of some slots as the stream of a staging area, in rounds: first a point-in-time view, then the keys that have changed
/// since the previous round. It sends values, not commands, because commands depend on the source's index, time and other keys.
/// </summary>
internal sealed class SlotCopy : IDisposable
{
    /// <summary>The number of keys that one call of <see cref="Fill"/> inspects, which takes a few milliseconds.</summary>
    private const int VisitsMax = 32 * 1024;

    private static readonly Operation Delete = OperationTable.Named("del");

    /// <summary>Orders <see cref="BeginRound"/>, which may run after its read has timed out, and <see cref="Dispose"/>.</summary>
    private readonly Lock _lock = new();
    private readonly Queue<(int Database, byte[]? Key, Item? Item)> _queue = new();
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly SlotSet _slots;
    private readonly RecordWriter _records;
    private readonly WriteTracker _tracker;
    private KeyValueState? _state;
    private PointInTimeView? _view;
    private bool _isDisposed;

    /// <summary>The number of the slots' keys that the view has not returned yet.</summary>
    private long _unseen;

    /// <summary>The number of bytes of the buffer that the target has accepted.</summary>
    private int _accepted;

    public SlotCopy(SlotSet slots)
    {
        (_slots, _tracker) = (slots, new WriteTracker(slots));
        _records = new RecordWriter((record, _) => _buffer.Write(record));
    }

    /// <summary>False if the copy cannot be completed, because a snapshot has replaced the state or another copy has begun.</summary>
    public bool IsValid { get; private set; } = true;

    /// <summary>The number of keys in the slots when the round began.</summary>
    public long Keys { get; private set; }

    /// <summary>The largest key of the last round of changes.</summary>
    public Item? Largest { get; private set; }

    /// <summary>The number of bytes of the stream that the target has accepted.</summary>
    public long Offset { get; private set; }

    /// <summary>The CRC-32C of those bytes.</summary>
    public uint Checksum { get; private set; }

    /// <summary>The bytes from <see cref="Offset"/> on that <see cref="Fill"/> has encoded.</summary>
    public ReadOnlySpan<byte> Unsent => _buffer.WrittenSpan[_accepted..];

    public bool IsRoundOver => Unsent.IsEmpty && !_records.HasFragments && _queue.Count == 0 && _view is null;

    /// <summary>Collects what the next round sends. Runs on the replica's thread.</summary>
    public void BeginRound(KeyValueState state)
    {
        lock (_lock)
        {
            IsValid &= !_isDisposed && (_state is null || (_state == state && state.Tracker == _tracker));
            if (!IsValid) return;
            Keys = state.CountIn(_slots);
            if (_state is not null)
            {
                QueueChanges(state);
                return;
            }

            (_state, state.Tracker, _unseen) = (state, _tracker, Keys);
            if (Keys > 0) _view = state.OpenView();
        }
    }

    /// <summary>Encodes about this many bytes, unless some are unsent. It may find nothing although the round is not over.</summary>
    public void Fill(int bytes)
    {
        if (!Unsent.IsEmpty) return;
        _buffer.ResetWrittenCount();
        _accepted = 0;
        for (var visits = 0; _buffer.WrittenCount < bytes && visits < VisitsMax;)
        {
            if (_records.HasFragments) _records.WriteFragment();
            else if (_queue.TryDequeue(out var next)) Write(next.Database, next.Key, next.Item);
            else if (_view is not null) visits += QueueNextPartition(_view);
            else return;
        }
    }

    /// <summary>Records the offset that the target expects next. Returns false if that is not within the unsent bytes.</summary>
    public bool TryAdvanceTo(long offset)
    {
        if (offset < Offset || offset > Offset + Unsent.Length) return false;
        var count = (int)(offset - Offset);
        Checksum = Crc32C.Append(Checksum, Unsent[..count]);
        (Offset, _accepted) = (offset, _accepted + count);
        return true;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _tracker.Dispose();
            _view?.Dispose();
        }
    }

    private void QueueChanges(KeyValueState state)
    {
        Largest = null;
        foreach (var (database, key) in _tracker.Take())
        {
            // An expired key is sent as it is, so that both shards count the same keys.
            var item = state.TableOf(database)?.Find(key, state.HashOf(key))?.Pin();
            if (item?.MemoryBytes > (Largest?.MemoryBytes ?? 0)) Largest = item;
            _queue.Enqueue((database, key, item));
        }
    }

    /// <summary>Closes the view only when its earlier items have been encoded, because it keeps them from changing.</summary>
    private int QueueNextPartition(PointInTimeView view)
    {
        if (_unseen == 0 || !view.TryNext(out var items))
        {
            view.Dispose();
            _view = null;
            return 0;
        }

        foreach (var item in view.Database < Limits.DatabasesMax ? items.Span : default)
            if (_slots.Contains(HashSlot.Of(item.Key))) _queue.Enqueue((view.Database, null, item));
        _unseen -= _queue.Count;
        return items.Length;
    }

    private void Write(int database, byte[]? key, Item? item)
    {
        if (item is not null) _records.WriteHeader(database, item);
        else _records.Write(database, Delete, new OwnedRequest("del", key).Arguments);
    }
}
