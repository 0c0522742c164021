using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Decodes the <see cref="SnapshotBlock.Items"/> blocks of a snapshot. A collection may continue over several of them.</summary>
/// <param name="version">The format version of the snapshot.</param>
/// <param name="last">The last entry of the snapshot.</param>
internal sealed class SnapshotItemReader(uint version, LogIndex last, ISnapshotItems target)
{
    private const string ItemIsTruncated = "an item is truncated";

    private CollectionHeader _collection;

    /// <summary>The number of elements of the current collection that are still to come, including the auxiliary ones.</summary>
    private long _missing;

    /// <summary>The number of complete items.</summary>
    public long Count { get; private set; }

    public bool IsInCollection => _missing > 0;

    /// <summary>Passes the contents of a block to the target. Returns the reason why they are invalid, or null.</summary>
    /// <param name="tail">The result of <see cref="FindTail"/>, which continues the payload; null if the payload is complete.</param>
    public string? Read(int database, ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        var problem = payload.IsEmpty ? "a block of items is empty" : null;
        while (problem is null && !payload.IsEmpty)
            problem = IsInCollection ? ReadElement(ref payload, tail) : ReadItem(database, ref payload, tail);
        return problem;
    }

    /// <summary>Looks for a long string or element that ends a block, of which only the beginning has arrived. Changes nothing.</summary>
    /// <param name="start">The beginning of the payload, whose checksum is not known yet.</param>
    /// <param name="length">The length of the whole payload.</param>
    /// <param name="keepsBytes">False to discard the bytes.</param>
    public BlockTail? FindTail(ReadOnlySpan<byte> start, int length, bool keepsBytes)
    {
        var (absent, missing) = (length - start.Length, _missing);
        while (version > 1)
        {
            var record = start;
            ulong bytes;
            if (missing-- > 0)
            {
                if (!Varint.TryRead(ref start, out var keyLength) || !Varint.TryRead(ref start, out var valueLength)) return null;
                if ((keyLength | valueLength) > int.MaxValue) return null;
                bytes = keyLength + valueLength;
                record = record[..^start.Length]; // The page of an element begins with its lengths.
            }
            else
            {
                if (start.Length < SnapshotFormat.ItemHeaderBytes + sizeof(int)) return null;
                var type = start.TakeByte();
                start = start[(2 * sizeof(long))..];
                var (keyLength, count) = (start.TakeInt32(), start.TakeInt32());
                var auxiliaryCount = (type & SnapshotFormat.HasAuxiliary) != 0 ? start.TakeInt32() : 0;
                if ((keyLength | count | auxiliaryCount) < 0 || keyLength > start.Length) return null;
                start = start[keyLength..];
                (bytes, missing) = type == (byte)ItemType.String ? ((ulong)count, 0L) : (0UL, (long)count + auxiliaryCount);
                record = [];
            }

            if (bytes > (ulong)start.Length)
            {
                if (bytes != (ulong)(start.Length + absent) || bytes < BlockTail.LengthMin) return null;
                return BlockTail.After(record, (int)bytes, keepsBytes);
            }

            start = start[(int)bytes..];
        }

        return null;
    }

    /// <inheritdoc cref="ISnapshotItems.Complete"/>
    public string? Complete() => target.Complete();

    private string? ReadItem(int database, ref ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        if (payload.Length < SnapshotFormat.ItemHeaderBytes - (version == 1 ? 1 : 0)) return ItemIsTruncated;
        var typeByte = version == 1 ? (byte)0 : payload.TakeByte();
        var (type, hasAuxiliary) = ((ItemType)(typeByte & ~SnapshotFormat.HasAuxiliary), (typeByte & SnapshotFormat.HasAuxiliary) != 0);
        var itemVersion = new LogIndex(payload.TakeInt64());
        var expireAt = payload.TakeInt64();
        var keyLength = payload.TakeInt32();
        var length = payload.TakeInt32();
        if (itemVersion <= LogIndex.Zero || itemVersion > last) return "an item has an invalid version";
        if (hasAuxiliary && payload.Length < sizeof(int)) return ItemIsTruncated;
        var auxiliaryCount = hasAuxiliary ? payload.TakeInt32() : 0;
        if (keyLength < 0 || keyLength > payload.Length) return ItemIsTruncated;
        var key = payload[..keyLength];
        payload = payload[keyLength..];
        if (type != ItemType.String)
        {
            if (DataTypeTable.Find(type, Features.Current) is not CollectionType collection || !collection.IsShape(length, auxiliaryCount))
                return "a collection is invalid";
            var header = new CollectionHeader(Key: [], collection, itemVersion, expireAt, length, auxiliaryCount);
            if (target.TryAddCollection(database, key, header, payload) is > 0 and var taken)
            {
                payload = payload[taken..];
                Count++;
                return null;
            }

            _collection = header with { Key = key.ToArray() };
            _missing = (long)length + auxiliaryCount;
            target.BeginCollection(database, _collection);
            return null;
        }

        if (payload.IsEmpty && length == tail?.Length)
        {
            Count++;
            return target.AddLongString(database, key, tail, itemVersion, expireAt);
        }

        if (hasAuxiliary || length < 0 || length > payload.Length) return ItemIsTruncated;
        var value = payload[..length];
        payload = payload[length..];
        Count++;
        return target.AddString(database, key, value, itemVersion, expireAt);
    }

    private string? ReadElement(ref ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        // Before a tail, the payload ends with the lengths of its element.
        var isAuxiliary = _missing <= _collection.AuxiliaryCount;
        var problem = Page.TryTake(ref payload, out var key, out var value) ? target.AddElement(key, value, isAuxiliary)
            : tail is not null && payload.IsEmpty ? target.AddLongElement(tail, isAuxiliary)
            : "an element is truncated";
        if (problem is not null || --_missing > 0) return problem;
        Count++;
        return target.EndCollection();
    }
}

/// <summary>
/// Receives the items of a snapshot in their parts. A method that returns a string returns why they are invalid, or null.
/// </summary>
internal interface ISnapshotItems
{
    string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt);

    string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt);

    /// <summary>Offers a collection as a whole. If the target does not take it, it receives the parts.</summary>
    /// <param name="header">The header, without the key.</param>
    /// <param name="rest">The rest of the block, which begins with the elements, and may not hold all of them.</param>
    /// <returns>The length of the elements; 0 if the target has not taken them.</returns>
    int TryAddCollection(int database, ReadOnlySpan<byte> key, in CollectionHeader header, ReadOnlySpan<byte> rest) => 0;

    void BeginCollection(int database, in CollectionHeader header);

    string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary);

    /// <param name="element">The key and the value. Its array is a page.</param>
    string? AddLongElement(BlockTail element, bool isAuxiliary);

    string? EndCollection();

    /// <summary>Finishes what has been deferred, after the last item.</summary>
    string? Complete() => null;
}

/// <summary>The fields that precede the elements of a collection in a snapshot.</summary>
/// <param name="Elements">The number of elements.</param>
/// <param name="AuxiliaryCount">The number of <see cref="ICollectionIndex.AuxiliaryElements"/>.</param>
internal readonly record struct CollectionHeader(
    byte[] Key, CollectionType Type, LogIndex Version, long ExpireAt, int Elements, int AuxiliaryCount);
