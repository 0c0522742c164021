namespace AkkaKv.Core.State;

/// <summary>A data file from which values can be read.</summary>
/// <param name="End">Its <see cref="DataFile.KeysOffset"/>.</param>
internal sealed record ValueFile(ValueStore Store, DataFileId Id, long End)
{
    /// <summary>Adds a file that a stub refers to, and that therefore exists, to a hold. Creates the hold if it is null.</summary>
    public void AddTo(ref DataFileHold? hold, bool isForReader = false)
    {
        var isStubsFileOnDisk = (hold ??= new DataFileHold(Store.Files, isForReader)).TryAdd(Id);
        Invariant.Holds(isStubsFileOnDisk);
    }
}

/// <summary>Where a separate value is on disk. Files never change, so an address always stands for the same value of one key.</summary>
internal readonly record struct ValueAddress(ValueFile File, int Offset);

/// <summary>
/// A key whose value is only on disk (rule R38). It has the sizes of the resident item, so no charge or limit can tell them apart. No
/// member of an <see cref="Item"/> waits for the disk. Code that may wait calls <see cref="Load"/> or <see cref="Read"/>, which may throw a
/// <see cref="ColdValueException"/>. Other code gets the value from <see cref="LoadedValues"/>.
/// </summary>
internal sealed class ColdItem(byte[] key, ulong hash, ItemOutline outline, ValueAddress address) : Item(hash, outline.Header.Version)
{
    public ItemOutline Outline => outline;

    public ValueAddress Address => address;

    public override ReadOnlySpan<byte> Key => key;

    public override ReadOnlySpan<byte> Value => Type == ItemType.String ? throw NotLoaded() : default;

    public override ItemType Type => outline.Header.Type;

    public override long ElementCount => Type == ItemType.String ? 1 : throw NotLoaded();

    public override long ExpireAt => outline.Header.ExpireAt;

    public override long MemoryBytes => Memory.Bytes;

    internal override MemoryEstimate Memory =>
        outline.Tree is { } tree ? MemoryEstimate.OfObject(tree.ObjectBytes) : MemoryEstimate.Of(outline.Header);

    internal override long SnapshotBytes => RecordItem.SnapshotBytesOf(outline.Header) + (outline.Tree?.AuxiliaryBytes ?? 0);

    internal override RecordHeader? Header => outline.Tree is null ? outline.Header : null;

    internal override byte[] KeyArray => key;

    internal override int StringLength => Type == ItemType.String ? outline.Header.ValueLength : 0;

    /// <summary>Returns any item pinned and with its value. It waits for the disk if the item is a stub.</summary>
    public static Item LoadAndPin(Item item) => item is ColdItem cold ? cold.Load(ItemAccess.Copy) : item.Pin();

    /// <summary>Returns the item as a lookup would if it were resident. The table does not change.</summary>
    public Item Load(ItemAccess access = ItemAccess.View) => With(address.File.Store.Load(this), access);

    /// <summary>Like <see cref="Load"/>, for a pass over all keys: the value is neither cached nor promoted.</summary>
    public Item Read(ItemAccess access) => With(address.File.Store.Read(this), access);

    /// <summary>Returns this item with a value from the <see cref="ValueStore"/>. It is pinned, so a write replaces the stub.</summary>
    public Item With(Item value, ItemAccess access)
    {
        if (value is RecordItem record)
        {
            var view = new RecordItem();
            view.Bind(record.Version == Version && record.ExpireAt == ExpireAt ? record.Record : Copy(record), Hash, Location, Usage);
            return view.As(access);
        }

        var item = value is CollectionItem collection
            ? new CollectionItem(key, Hash, Type, collection.Elements, collection.Index, Version, ExpireAt)
            : new StringItem(key, Hash, ((StringItem)value).ValueArray, value.Value.Length, Version, ExpireAt).Pin();
        (item.Location, item.Usage) = (Location, Usage);
        return item;
    }

    /// <summary>A stub never changes.</summary>
    public override Item Pin() => this;

    /// <summary>Creates a record outside any heap with this key and its header. The caller fills the value.</summary>
    public KeyRecord NewRecord()
    {
        var record = KeyRecord.Write(new byte[outline.Header.Bytes], 0, outline.Header);
        key.CopyTo(record.Key);
        return record;
    }

    private static InvariantException NotLoaded() => new("a cold value is used without being loaded");

    /// <summary>The value may have been loaded before the key got its present expiry.</summary>
    private KeyRecord Copy(RecordItem value)
    {
        var record = NewRecord();
        value.CopyValueTo(record);
        return record;
    }
}
