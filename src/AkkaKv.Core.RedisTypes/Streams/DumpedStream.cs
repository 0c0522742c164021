using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The flags of a stream entry in the RDB encoding.</summary>
[Flags]
internal enum DumpedEntryFlags
{
    None = 0,

    /// <summary>The entry is a tombstone.</summary>
    IsDeleted = 1,

    /// <summary>The entry omits its field names, which are those at the start of its node.</summary>
    HasSameFields = 2,
}

/// <summary>
/// Decodes a stream written by Redis, Valkey or <see cref="StreamDump"/>. The input is untrusted: malformed bytes never throw, and the
/// decompressed size is limited by <see cref="DumpLimits"/>.
/// </summary>
/// <param name="type">The RDB type.</param>
/// <param name="content">The value, without type byte and footer.</param>
internal ref struct DumpedStream(DumpType type, ReadOnlySpan<byte> content, DumpLimits limits)
{
    /// <summary>The cost of restoring a consumer or group, in list elements.</summary>
    private const int WorkOfName = 64;

    /// <summary>The cost of restoring a pending entry, in list elements.</summary>
    private const int WorkOfPending = 32;

    private const uint NoConsumer = uint.MaxValue;

    private readonly TreeBuilder _entries = new();

    /// <summary>The field names at the start of the current node, each preceded by its length.</summary>
    private readonly ArrayBufferWriter<byte> _names = new();
    private readonly ArrayBufferWriter<byte> _fields = new();
    private ReadOnlySpan<byte> _remaining = content;
    private PackedElements _packed;
    private long _nameCount;
    private StreamId _last;
    private long _unpackedLeft = limits.UnpackedBytesMax;
    private string? _error;

    /// <summary>The cost of restoring the stream, in list elements.</summary>
    public long Work { get; private set; }

    /// <summary>True if the stream had records of idempotent producers, which are skipped.</summary>
    public bool HasProducers { get; private set; }

    /// <summary>Decodes the stream. Returns the error reply, or null on success.</summary>
    public string? Read(out StreamValue stream)
    {
        stream = default;
        if (type >= DumpType.StreamWithProducers && !limits.Features.ReadsNewDumpEncodings) return DumpedElements.BadFormat;
        var isValid = TryReadCount(out var nodes);
        for (; isValid && nodes > 0; nodes--) isValid = TryReadNode();
        isValid = isValid && TryReadRecord(out stream) && TryReadCount(out var groups) && TryReadGroups(groups, ref stream);
        isValid = isValid && (type < DumpType.StreamWithProducers || TrySkipProducers()) && _remaining.IsEmpty;
        return isValid ? null : _error ?? DumpedElements.BadFormat;
    }

    private bool TryReadNode()
    {
        if (!TryReadText(out var key) || key.Length != StreamId.Bytes) return false;
        var first = StreamId.Read(key);
        if (!TryReadText(out var pack) || !PackedElements.TryOpen(Packing.ListPack, pack, limits.Features, out _packed)) return false;
        if (!_packed.TryTake(out long count) || !_packed.TryTake(out long deleted) || !_packed.TryTake(out _nameCount)) return false;
        _names.ResetWrittenCount();
        for (var i = 0L; i < _nameCount; i++)
        {
            if (!_packed.TryTake(out ReadOnlySpan<byte> name)) return false;
            Add(_names, name);
        }

        if (!_packed.TryTake(out long end) || end != 0) return false;
        while (_packed.HasMore)
        {
            if (!TryReadEntry(first)) return false;
            count--;
        }

        return count + deleted == 0;
    }

    private bool TryReadEntry(StreamId first)
    {
        if (!_packed.TryTake(out long flags) || !_packed.TryTake(out long time) || !_packed.TryTake(out long number)) return false;
        var hasSameFields = ((DumpedEntryFlags)flags & DumpedEntryFlags.HasSameFields) != 0;
        var count = _nameCount;
        if (!hasSameFields && !_packed.TryTake(out count)) return false;
        if (count is <= 0 or > int.MaxValue) return false;

        // A deleted entry does not count toward the limit on bytes, so it must not copy the names that it shares with the others.
        var isDeleted = ((DumpedEntryFlags)flags & DumpedEntryFlags.IsDeleted) != 0;
        var names = _names.WrittenSpan;
        _fields.ResetWrittenCount();
        Add(_fields, 2 * (ulong)count);
        for (; count > 0; count--)
        {
            ReadOnlySpan<byte> name;
            if (!(hasSameFields ? Varint.TryReadBytes(ref names, out name) : _packed.TryTake(out name))) return false;
            if (!isDeleted) Add(_fields, name);
            if (!_packed.TryTake(out ReadOnlySpan<byte> value)) return false;
            Add(_fields, value);
            Work++;
        }

        if (!_packed.TryTake(out long _)) return false; // The element count, for reading backwards.
        if (isDeleted) return true;
        Work++;
        _unpackedLeft -= _fields.WrittenCount;
        limits.Meter?.AddUnpacked(_fields.WrittenCount);
        if (_fields.WrittenCount > limits.ValueBytesMax) _error = Errors.TooLarge;
        if (Work > limits.WorkMax || _unpackedLeft < 0) _error = LegacyErrors.TooMuchWork;
        if (_error is not null) return false;

        _last = new StreamId(unchecked(first.Time + (ulong)time), unchecked(first.Number + (ulong)number));
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        _last.Write(key);
        return _last > StreamId.Zero && _entries.TryAdd(key, _fields.WrittenSpan, isOrdered: true);
    }

    private bool TryReadRecord(out StreamValue stream)
    {
        stream = new StreamValue(_entries.Complete(), StreamMetadata.None);
        if (!TryReadCount(out var count) || count != stream.Count || !TryReadId(out var last)) return false;
        var (deleted, added) = (StreamId.Zero, count);
        if (type != DumpType.UncountedStream && !(TryReadId(out _) && TryReadId(out deleted) && TryReadCounter(out added))) return false;
        stream = stream with { Metadata = new StreamMetadata(last, deleted, added, default) };
        return last >= _last && last >= deleted && (added >= count || AcceptsAnyCounter);
    }

    private bool TryReadGroups(long count, ref StreamValue stream)
    {
        var groups = default(Tree);
        for (; count > 0; count--)
        {
            if (!TryReadText(out var name) || !TryReadId(out var last)) return false;
            var read = type == DumpType.UncountedStream ? stream.AddedUpTo(last) : -1;
            if (type != DumpType.UncountedStream && !TryReadNumber(out read)) return false;
            if ((read < -1 && !AcceptsAnyCounter) || StreamGroup.TryFind(groups, name, out _) || !TryCharge(WorkOfName)) return false;
            groups = StreamGroup.Create(groups, name, last, stream.Metadata.Added < 0 ? read : Math.Min(read, stream.Metadata.Added));
            StreamGroup.TryFind(groups, name, out var group);
            if (!TryReadPending(out var ids, out var pending) || !TryReadConsumers(ref group, ids, pending)) return false;
            groups = group.All;
        }

        stream = stream.WithGroups(groups);
        return true;
    }

    /// <summary>Reads a group's pending entries in id order. Their owners are read later, with the consumers.</summary>
    private bool TryReadPending(out List<UInt128> ids, out List<PendingEntry> entries)
    {
        (ids, entries) = ([], []);
        if (!TryReadCount(out var count)) return false;
        for (; count > 0; count--)
        {
            if (!TryReadId(out var id, isRaw: true) || !TryReadTime(out var time) || !TryReadCounter(out var deliveries)) return false;
            if ((ids.Count > 0 && id.Value <= ids[^1]) || !TryCharge(WorkOfPending)) return false;
            ids.Add(id.Value);
            entries.Add(new PendingEntry(NoConsumer, time, deliveries));
        }

        return true;
    }

    private bool TryReadConsumers(ref StreamGroup group, List<UInt128> ids, List<PendingEntry> pending)
    {
        if (!TryReadCount(out var count)) return false;
        long unassigned = pending.Count;
        for (; count > 0; count--)
        {
            if (!TryReadText(out var name) || !TryReadTime(out var seen)) return false;
            var active = seen;
            if (type >= DumpType.StreamWithActivity && !TryReadInt64(out active)) return false;
            if (active < StreamConsumer.Never || group.TryFindConsumer(name, out _) || !TryCharge(WorkOfName)) return false;
            group = group.AddConsumer(name, seen, out var consumer).Put(consumer with { Active = active });
            if (!TryReadCount(out var owned)) return false;
            if (!TryAssign(owned, consumer.Number, ids, pending)) return false;
            unassigned -= owned;
        }

        var released = 0L;
        if (type == DumpType.StreamWithReleased && !TryReadCount(out released)) return false;
        if (released > 0)
        {
            // Every pending entry needs an owner. Redis reports a released entry with an empty consumer name, so that name is used.
            if (!group.TryFindConsumer([], out var unnamed)) group = group.AddConsumer([], 0, out unnamed);
            if (!TryAssign(released, unnamed.Number, ids, pending)) return false;
            unassigned -= released;
        }

        if (unassigned > 0) return false;
        using var edit = new PendingEdit(group, pending.Count);
        for (var i = 0; i < pending.Count; i++) edit.Put(new StreamId(ids[i]), pending[i]);
        group = edit.Apply();
        return true;
    }

    /// <summary>Reads the ids of pending entries that have no owner yet, and gives them to a consumer.</summary>
    private bool TryAssign(long count, uint consumer, List<UInt128> ids, List<PendingEntry> pending)
    {
        for (; count > 0; count--)
        {
            if (!TryReadId(out var id, isRaw: true) || ids.BinarySearch(id.Value) is var i && i < 0) return false;
            if (pending[i].Consumer != NoConsumer) return false;
            pending[i] = pending[i] with { Consumer = consumer };
        }

        return true;
    }

    /// <summary>Skips the two XCFGSET settings, each producer with its pairs of message id and entry id, and two counters.</summary>
    private bool TrySkipProducers()
    {
        if (!TryReadNumber(out _) || !TryReadNumber(out _) || !TryReadCount(out var producers)) return false;
        HasProducers = producers > 0;
        for (; producers > 0; producers--)
        {
            if (!DumpedString.TryRead(ref _remaining, out _, limits.Features) || !TryReadCount(out var records) || !TryCharge(1))
                return false;
            for (; records > 0; records--)
            {
                if (!DumpedString.TryRead(ref _remaining, out _, limits.Features) || !TryReadId(out _) || !TryCharge(1)) return false;
            }
        }

        return TryReadNumber(out _) && TryReadNumber(out _);
    }

    /// <summary>Charges work to the budget. Returns false if the budget is exceeded.</summary>
    private bool TryCharge(int work)
    {
        Work += work;
        if (Work > limits.WorkMax) _error = LegacyErrors.TooMuchWork;
        return _error is null;
    }

    private bool TryReadText(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!DumpedString.TryRead(ref _remaining, out var dumped, limits.Features)) return false;
        if (dumped.IsCompressed) _unpackedLeft -= dumped.Length;
        if (_unpackedLeft < 0) _error = LegacyErrors.TooMuchWork;
        return _unpackedLeft >= 0 && dumped.TryOpen(out text, limits.Meter);
    }

    private bool TryReadId(out StreamId id, bool isRaw = false)
    {
        id = default;
        if (!isRaw)
        {
            if (!DumpedLength.TryRead(ref _remaining, out var time) || !DumpedLength.TryRead(ref _remaining, out var number)) return false;
            id = new StreamId(time, number);
            return true;
        }

        if (_remaining.Length < StreamId.Bytes) return false;
        id = StreamId.Read(_remaining);
        _remaining = _remaining[StreamId.Bytes..];
        return true;
    }

    /// <summary>Reads a non-negative count.</summary>
    private bool TryReadCount(out long count) => TryReadNumber(out count) && count >= 0;

    /// <summary>Commands can make the counters of added, read and delivered entries overflow, as in Redis.</summary>
    private readonly bool AcceptsAnyCounter => limits.Features.LoadsAnyItem;

    private bool TryReadCounter(out long counter) => TryReadNumber(out counter) && (counter >= 0 || AcceptsAnyCounter);

    private bool TryReadNumber(out long number)
    {
        var isRead = DumpedLength.TryRead(ref _remaining, out var bits);
        number = (long)bits;
        return isRead;
    }

    private bool TryReadTime(out long time) => TryReadInt64(out time) && time >= 0;

    private bool TryReadInt64(out long value)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(_remaining, out value)) return false;
        _remaining = _remaining[sizeof(long)..];
        return true;
    }

    private static void Add(ArrayBufferWriter<byte> texts, ReadOnlySpan<byte> text)
    {
        Add(texts, (ulong)text.Length);
        texts.Write(text);
    }

    private static void Add(ArrayBufferWriter<byte> texts, ulong number) =>
        texts.Advance(Varint.Write(texts.GetSpan(Varint.BytesMax), number));
}
