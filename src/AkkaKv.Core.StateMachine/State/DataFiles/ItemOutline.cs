using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>The sizes of a collection that a <see cref="RecordHeader"/> cannot describe.</summary>
/// <param name="ObjectBytes">See <see cref="MemoryEstimate.ObjectBytes"/>.</param>
/// <param name="AuxiliaryBytes">See <see cref="Collections.ICollectionIndex.AuxiliaryBytes"/>.</param>
internal readonly record struct TreeSize(int ObjectBytes, int AuxiliaryBytes);

/// <summary>What is known of an item with a <see cref="DataFileFormat.IsSeparate"/> value, without the bytes of key and value.</summary>
/// <remarks>
/// <code>
/// u8 type and flags, version, expiry if flagged, key length, value length,
/// then for a collection either the length of its order page, or if flagged both numbers of its <see cref="TreeSize"/>
/// </code>
/// </remarks>
/// <param name="Header">With a <paramref name="Tree"/>, its value length is that of all elements.</param>
/// <param name="Tree">Null if the item has a <see cref="Item.Header"/>.</param>
internal readonly record struct ItemOutline(RecordHeader Header, TreeSize? Tree = null)
{
    private const int TypeMask = 0x1F;
    private const int HasExpiry = 0x20;
    private const int HasTree = 0x40;
    private const int IsLock = 0x80;

    public static ItemOutline Of(Item item)
    {
        if (item is ColdItem cold) return cold.Outline;
        if (item.Header is { } header) return new ItemOutline(header);
        var (elements, index) = (((CollectionItem)item).Elements, ((CollectionItem)item).Index);
        return new ItemOutline(
            new RecordHeader(item.Type, item.Version, item.ExpireAt, item.Key.Length, (int)elements.Bytes),
            new TreeSize((int)item.Memory.ObjectBytes, (int)(index?.AuxiliaryBytes ?? 0)));
    }

    public static bool TryTake(ref ReadOnlySpan<byte> bytes, out ItemOutline outline)
    {
        outline = default;
        if (bytes.IsEmpty) return false;
        var flags = bytes.TakeByte();
        var (type, hasTree) = ((ItemType)(flags & TypeMask), (flags & HasTree) != 0);
        var (expiry, order, memory, auxiliary) = ((ulong)Item.NoExpiry, 0, 0, 0);
        if (!Varint.TryRead(ref bytes, out var version) || ((flags & HasExpiry) != 0 && !Varint.TryRead(ref bytes, out expiry)))
            return false;
        if (!bytes.TryTakeCount(out var keyLength) || !bytes.TryTakeCount(out var length)) return false;
        var isValid = type == ItemType.String ? !hasTree
            : hasTree ? bytes.TryTakeCount(out memory) && bytes.TryTakeCount(out auxiliary)
            : bytes.TryTakeCount(out order);
        var header = new RecordHeader(type, new LogIndex((long)version), (long)expiry, keyLength, length, order, (flags & IsLock) != 0);
        outline = new ItemOutline(header, hasTree ? new TreeSize(memory, auxiliary) : null);
        return isValid && (long)length + auxiliary <= DataFileFormat.SeparateBytesMax;
    }

    public void WriteTo(IBufferWriter<byte> output)
    {
        var hasExpiry = Header.ExpireAt != Item.NoExpiry;
        var flags = (hasExpiry ? HasExpiry : 0) | (Tree is null ? 0 : HasTree) | (Header.IsLock ? IsLock : 0);
        output.Write([(byte)((int)Header.Type | flags)]);
        output.WriteVarint(Header.Version.Value);
        if (hasExpiry) output.WriteVarint(Header.ExpireAt);
        output.WriteVarint(Header.KeyLength);
        output.WriteVarint(Header.ValueLength);
        if (Header.Type == ItemType.String) return;
        output.WriteVarint(Tree?.ObjectBytes ?? Header.OrderLength);
        if (Tree is { } tree) output.WriteVarint(tree.AuxiliaryBytes);
    }
}
