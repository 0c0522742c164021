using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>How a lookup returns a key that is stored as a record. An item that is an object is returned as it is.</summary>
internal enum ItemAccess
{
    /// <summary>A <see cref="RecordItem"/>, even for a collection.</summary>
    View,

    /// <summary>What a command can work with: the view of a string, or the copy of a collection.</summary>
    Open,

    Copy,

    /// <summary>A <see cref="KeyItem"/>.</summary>
    KeyOnly,
}

/// <summary>
/// A view of a record. Its header is a copy, but its key and value are the bytes in the slab. For the writer they are valid until the
/// current command ends, and for others while the sequence counter of <see cref="KeyValueState"/> is unchanged.
/// </summary>
internal sealed class RecordItem() : Item(hash: 0, LogIndex.Zero)
{
    private KeyRecord _record;

    public ref readonly KeyRecord Record => ref _record;

    /// <summary>The state of the record's partition at the lookup; the default if the record is certain to stay.</summary>
    public PartitionStamp Stamp { get; set; }

    public override ReadOnlySpan<byte> Key => _record.Key;

    public override ReadOnlySpan<byte> Value => Type == ItemType.String ? _record.Value : default;

    public override ItemType Type => _record.Header.Type;

    public override long ElementCount => Type == ItemType.String ? 1 : Page.Count(_record.Value);

    public override long ExpireAt => _record.Header.ExpireAt;

    public override long MemoryBytes => Memory.Bytes;

    internal override MemoryEstimate Memory => MemoryEstimate.Of(_record.Header);

    internal override long SnapshotBytes => SnapshotBytesOf(_record.Header);

    internal override RecordHeader? Header => _record.Header;

    internal override ReadOnlyMemory<byte> ValueMemory => Type == ItemType.String ? _record.ValueMemory : default;

    /// <summary>Returns the <see cref="Item.SnapshotBytes"/> of a record.</summary>
    public static long SnapshotBytesOf(in RecordHeader header) =>
        SnapshotFormat.ItemHeaderBytes + header.KeyLength + header.ValueLength + (header.Type == ItemType.String ? 0 : sizeof(int));

    /// <summary>Points the view at a record. A reader may reuse one instance for all its lookups.</summary>
    public void Bind(in KeyRecord record, ulong hash, ItemLocation location, Usage usage)
    {
        _record = record;
        Hash = hash;
        Version = record.Header.Version;
        Location = location;
        Usage = usage;
        Stamp = default;
    }

    /// <summary>Lets go of the slab, which a view that is kept for reuse would otherwise keep alive.</summary>
    public void Clear() => (_record, Stamp) = (default, default);

    /// <summary>Returns the item in another form. A copy is valid only if the <see cref="Stamp"/> is still current afterwards.</summary>
    public Item As(ItemAccess access) => access switch
    {
        ItemAccess.View => this,
        ItemAccess.Open => Type == ItemType.String ? this : Pin(),
        ItemAccess.Copy => Pin(),
        _ => new KeyItem(Key.ToArray(), Hash, _record.Header) { Location = Location, Usage = Usage },
    };

    public override Item Pin()
    {
        var (key, value) = (Key.ToArray(), _record.Value.ToArray());
        var order = _record.Order.IsEmpty ? null : new SortedOrder(new Tree(_record.Order.ToArray(), _record.Order.Length));
        Item copy = Type == ItemType.String
            ? new StringItem(key, Hash, value, value.Length, Version, ExpireAt)
            : new CollectionItem(key, Hash, Type, new Tree(value, value.Length), order, Version, ExpireAt, ownedSince: 0);
        (copy.Location, copy.Usage) = (Location, Usage);
        return copy;
    }

    internal override void CopyValueTo(in KeyRecord record)
    {
        _record.Value.CopyTo(record.Value);
        _record.Order.CopyTo(record.Order);
    }
}
