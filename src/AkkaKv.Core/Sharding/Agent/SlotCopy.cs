using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Encodes the keys of some slots as the stream of a staging area, in rounds: first the keys that a scan has found, then those that have
/// been written since. It sends values, not commands, because commands depend on the source's index, time and other keys.
/// </summary>
internal sealed class SlotCopy
{
    /// <summary>The number of scanned keys that one round looks up on the replica's thread, which takes a few milliseconds.</summary>
    private const int LookupsMax = 4096;

    private static readonly Operation Delete = OperationTable.Named("del");

    private readonly Queue<(KeyName Name, Item? Item)> _queue = new();
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly SlotSet _slots;
    private readonly RecordWriter _records;
    private readonly WriteTracker _tracker;
    private readonly Queue<KeyName> _scanned;

    /// <summary>The number of bytes of the buffer that the target has accepted.</summary>
    private int _accepted;

    /// <param name="index">An index whose scan is complete.</param>
    public SlotCopy(SlotKeyIndex index, SlotSet slots)
    {
        (_slots, _tracker, _scanned) = (slots, index.Tracker, index.Claim(slots));
        _records = new RecordWriter((record, _) => _buffer.Write(record));
    }

    /// <summary>False if the copy cannot be completed, because a snapshot has replaced the state or another agent tracks writes.</summary>
    public bool IsValid { get; private set; } = true;

    /// <summary>True while the next round has scanned keys, and not written ones.</summary>
    public bool HasScannedKeys => _scanned.Count > 0;

    /// <summary>The number of keys in the slots when the last round of written keys began.</summary>
    public long Keys { get; private set; }

    /// <summary>The largest key of that round.</summary>
    public Item? Largest { get; private set; }

    /// <summary>The number of bytes of the stream that the target has accepted.</summary>
    public long Offset { get; private set; }

    /// <summary>The CRC-32C of those bytes.</summary>
    public uint Checksum { get; private set; }

    /// <summary>The bytes from <see cref="Offset"/> on that <see cref="Fill"/> has encoded.</summary>
    public ReadOnlySpan<byte> Unsent => _buffer.WrittenSpan[_accepted..];

    public bool IsRoundOver => Unsent.IsEmpty && !_records.HasFragments && _queue.Count == 0;

    /// <summary>Collects what the next round sends. Runs on the replica's thread.</summary>
    public void BeginRound(KeyValueState state)
    {
        IsValid &= state.Tracker == _tracker;
        if (!IsValid) return;
        if (HasScannedKeys)
        {
            while (_queue.Count < LookupsMax && _scanned.TryDequeue(out var name)) Enqueue(state, name);
            return;
        }

        (Keys, Largest) = (state.CountIn(_slots), null);
        foreach (var name in _tracker.Take(_slots))
            if (Enqueue(state, name) is { } item && item.MemoryBytes > (Largest?.MemoryBytes ?? 0)) Largest = item;
    }

    /// <summary>Encodes about this many bytes, unless some are unsent.</summary>
    public void Fill(int bytes)
    {
        if (!Unsent.IsEmpty) return;
        _buffer.ResetWrittenCount();
        _accepted = 0;
        while (_buffer.WrittenCount < bytes)
        {
            if (_records.HasFragments) _records.WriteFragment();
            else if (!_queue.TryDequeue(out var next)) return;
            else if (next.Item is not null) _records.WriteHeader(next.Name.Database, next.Item);
            else _records.Write(next.Name.Database, Delete, new OwnedRequest("del", next.Name.Key).Arguments);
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

    /// <summary>An expired key is sent as it is, so that both shards count the same keys.</summary>
    private Item? Enqueue(KeyValueState state, KeyName name)
    {
        var item = state.TableOf(name.Database)?.Find(name.Key, state.HashOf(name.Key))?.Pin();
        _queue.Enqueue((name, item));
        return item;
    }
}
