using System.Buffers;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Encodes the keys of some slots as the stream of a staging area, in rounds: first the keys that a scan has found, then those that have
/// been written since. It sends values, not commands, because commands depend on the source's index, time and other keys. A large key that
/// has been sent before is sent as a patch.
/// </summary>
internal sealed class SlotCopy : IDisposable
{
    /// <summary>The number of keys that one read looks up on the replica's thread, which takes a few milliseconds.</summary>
    private const int LookupsMax = 4096;

    /// <summary>The bytes of records and cold values that end a read, so the queue has at most one value that is larger.</summary>
    private const int CopiedBytesMax = 2 * 1024 * 1024;

    private static readonly Operation Delete = OperationTable.Named("del");

    private readonly Queue<Found> _queue = new();

    /// <summary>The pinned version of each large key that the target has once it has accepted all that is encoded.</summary>
    private readonly Dictionary<KeyName, (Item Item, HeldItems.Held? Held)> _sent = [];
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly SlotSet _slots;
    private readonly long? _patchedBytesMin;
    private readonly RecordWriter _records;
    private readonly WriteTracker _tracker;

    /// <summary>The keys of the current round that have not been looked up; null if there are none.</summary>
    private IEnumerator<KeyName>? _names;

    /// <summary>The keys of the current round that are looked up again once <see cref="Values"/> have been loaded.</summary>
    private List<KeyName> _cold = [];

    /// <summary>The bytes that are sent for <see cref="Largest"/>.</summary>
    private long _largestBytes;

    /// <summary>The number of bytes of the buffer that the target has accepted.</summary>
    private int _accepted;

    private long _copiedBytes;
    private bool _isFirstRound = true;

    /// <summary>Counts the old versions in the queue and among the sent keys; null before the first lookup.</summary>
    private SlowRead? _read;

    /// <summary>The key that is being encoded, unless it is kept among the sent ones.</summary>
    private HeldItems.Held? _encoding;

    /// <summary>Begins the round of the scanned keys.</summary>
    /// <param name="index">An index whose scan is complete.</param>
    /// <param name="target">The features of a level that the target has reached.</param>
    /// <param name="patchedBytesMin">See <see cref="MoveLimits.PatchedBytesMin"/>.</param>
    public SlotCopy(SlotKeyIndex index, SlotSet slots, Features target, long patchedBytesMin)
    {
        _slots = slots;
        _patchedBytesMin = target.HasPatches ? patchedBytesMin : null;
        _tracker = index.Tracker;
        _names = index.Claim(slots).GetEnumerator();
        _records = new RecordWriter((record, _) => _buffer.Write(record)) { Features = target };
    }

    /// <summary>
    /// False if the copy cannot be completed, because a snapshot has replaced the state, a database was flushed, or another agent tracks
    /// writes.
    /// </summary>
    public bool IsValid { get; private set; } = true;

    /// <summary>Why the server has given up the old versions that the copy needs; null if it has not.</summary>
    public string? AbandonedBecause => _read?.AbandonedBecause;

    /// <summary>True while the current round has keys that <see cref="Read"/> has not looked up.</summary>
    public bool HasUnreadKeys => _names is not null || _cold.Count > 0;

    /// <summary>The cold values that <see cref="Read"/> has found, or null. The missing ones must be loaded before the next call.</summary>
    public LoadedValues? Values { get; private set; }

    /// <summary>A key whose cold value cannot be read. The copy cannot go on.</summary>
    public KeyName? Unreadable { get; private set; }

    /// <summary>True until the target has accepted all keys that have been looked up.</summary>
    public bool HasUnsentKeys => !Unsent.IsEmpty || _records.HasFragments || _queue.Count > 0;

    /// <summary>The number of keys in the slots when the last round of written keys began.</summary>
    public long Keys { get; private set; }

    /// <summary>The key that has needed the most bytes in the current round.</summary>
    public KeyName? Largest { get; private set; }

    /// <summary>A key that has been looked up, and has a type that the target's feature level lacks. The copy cannot go on.</summary>
    public KeyName? Unsupported { get; private set; }

    /// <summary>The number of bytes of the stream that the target has accepted.</summary>
    public long Offset { get; private set; }

    /// <summary>The CRC-32C of those bytes.</summary>
    public uint Checksum { get; private set; }

    /// <summary>The bytes from <see cref="Offset"/> on that <see cref="Fill"/> has encoded.</summary>
    public ReadOnlySpan<byte> Unsent => _buffer.WrittenSpan[_accepted..];

    /// <summary>
    /// Looks up the next keys of the current round, or begins a round of written keys if it has none. Runs on the replica's thread.
    /// </summary>
    public void Read(KeyValueState state)
    {
        IsValid &= state.Tracker == _tracker;
        if (!IsValid) return;
        _read ??= new SlowRead(state, tables: []);
        if (!HasUnreadKeys)
        {
            Keys = state.CountIn(_slots);
            _isFirstRound = false;
            Largest = null;
            _largestBytes = -1;
            _names = _tracker.Take(_slots).GetEnumerator();
        }

        var (cold, loaded) = (_cold, Values);
        (_cold, Values) = ([], null);
        foreach (var name in cold) Enqueue(state, name, loaded);
        while (_names is not null && _queue.Count + _cold.Count < LookupsMax && _copiedBytes + (Values?.Bytes ?? 0) < CopiedBytesMax)
        {
            if (_names.MoveNext()) Enqueue(state, _names.Current, loaded: null);
            else _names = null;
        }

        _read.LoadedBytes = _copiedBytes + (Values?.Bytes ?? 0);
    }

    /// <summary>Encodes keys until at least this many bytes are unsent, or none is left.</summary>
    public void Fill(int bytes)
    {
        var rest = Unsent;
        if (rest.Length >= bytes) return;

        // The rest moves to the front of the buffer. Alone it would take a round trip for a few bytes.
        _buffer.ResetWrittenCount();
        _buffer.Write(rest);
        _accepted = 0;
        while (_buffer.WrittenCount < bytes)
        {
            if (_records.HasFragments) _records.WriteFragment();
            else if (!_queue.TryDequeue(out var next)) return;
            else if (Begin(next) is var size && size > _largestBytes) (Largest, _largestBytes) = (next.Name, size);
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

    public void Dispose() => _read?.Dispose();

    /// <summary>An expired key is sent as it is, so that both shards count the same keys.</summary>
    private void Enqueue(KeyValueState state, KeyName name, LoadedValues? loaded)
    {
        var stored = state.TableOf(name.Database)?.FindStored(name.Key, name.Hash, ItemAccess.Copy);
        var item = stored is ColdItem cold
            ? loaded?.Find(cold, ItemAccess.Copy) ?? (Values ??= new(state.Residency!.Values, isScan: true)).Find(cold, ItemAccess.Copy)
            : stored?.Pin();
        if (item is null && stored is not null)
        {
            if (loaded?.Failure is not null) Unreadable ??= name;
            _cold.Add(name);
            return;
        }

        if (item is not null && DataTypeTable.Find(item.Type, _records.Features) is null) Unsupported = name;

        // A value that is not being written may be dropped at any time, which leaves the copy as its only owner.
        var isCold = stored is ColdItem || (_isFirstRound && state.IsTiered && item is not null && DataFileFormat.IsSeparate(item));
        var held = item is not null && !isCold && HeldItems.IsShared(item) ? _read!.Items.Add(name.Database, item) : null;
        var found = new Found(name, item, held, isCold);
        _queue.Enqueue(found);
        _copiedBytes += found.CopiedBytes;
        _tracker.OnCopied(name);
    }

    /// <summary>Begins to encode a key, or its removal. Returns the bytes of its value or patch.</summary>
    private long Begin(Found next)
    {
        var (name, item, held, isCold) = next;
        _copiedBytes -= next.CopiedBytes;
        _sent.Remove(name, out var sent);
        if (sent.Held is not null) _read!.Items.Remove(sent.Held);
        if (_encoding is not null) _read!.Items.Remove(_encoding);
        if (item is null)
        {
            _records.Write(name.Database, Delete, new OwnedRequest("del", name.Key).Arguments);
            return 0;
        }

        // A cold value is unlikely to change, and those of one slot may not fit into memory together.
        var wholeBytes = ItemDiff.BytesOf(item);
        if (wholeBytes >= _patchedBytesMin && !isCold) _sent.Add(name, (item, held));
        else _encoding = held;
        if (sent.Item is { } old && ItemDiff.Between(old, item) is { } patch)
        {
            _records.BeginPatch(name.Database, item, patch.Edits);
            return patch.Bytes;
        }

        _records.WriteHeader(name.Database, item);
        return wholeBytes;
    }

    private readonly record struct Found(KeyName Name, Item? Item, HeldItems.Held? Held, bool IsCold)
    {
        public long CopiedBytes => IsCold || Item is { Header.Fits: true } ? Item!.MemoryBytes : 0;
    }
}
