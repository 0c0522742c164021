namespace AkkaKv.Core.State;

/// <summary>A copy of a record without its value, for scans. Copying the values would take far longer than finding the keys.</summary>
internal sealed class KeyItem(byte[] key, ulong hash, RecordHeader header) : Item(hash, header.Version)
{
    public override ReadOnlySpan<byte> Key => key;

    public override ReadOnlySpan<byte> Value => throw NoValue();

    public override ItemType Type => header.Type;

    public override long ElementCount => throw NoValue();

    public override long ExpireAt => header.ExpireAt;

    public override long MemoryBytes => Memory.Bytes;

    internal override MemoryEstimate Memory => MemoryEstimate.Of(header);

    internal override long SnapshotBytes => RecordItem.SnapshotBytesOf(header);

    internal override RecordHeader? Header => header;

    internal override byte[] KeyArray => key;

    public override Item Pin() => this;

    private static InvariantException NoValue() => new("The value of an item was read after a scan for keys only.");
}
