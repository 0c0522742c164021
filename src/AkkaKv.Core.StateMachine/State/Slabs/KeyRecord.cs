using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>What a <see cref="KeyRecord"/> says about its key.</summary>
/// <param name="ValueLength">The length of a string, or of the page of a collection's elements.</param>
/// <param name="OrderLength">The length of the page that orders a sorted set by score; otherwise 0.</param>
/// <param name="IsLock">See <see cref="Item.IsLock"/>.</param>
/// <param name="IsStub">True if the record has an address in place of its value, see <see cref="StubTable"/>.</param>
internal readonly record struct RecordHeader(
    ItemType Type, LogIndex Version, long ExpireAt, int KeyLength, int ValueLength, int OrderLength = 0, bool IsLock = false,
    bool IsStub = false)
{
    /// <summary>The offset of the key in the record.</summary>
    public int KeyOffset
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => KeyRecord.HeaderBytes(ExpireAt != Item.NoExpiry, OrderLength > 0);
    }

    /// <summary>The length of the record, before it is rounded up to a size class.</summary>
    public long Bytes => (long)KeyOffset + KeyLength + ValueLength + OrderLength;

    /// <summary>True if a record can hold the key. It depends only on the contents, so all replicas agree.</summary>
    public bool Fits => KeyLength <= KeyRecord.KeyBytesMax && Version.Value <= KeyRecord.VersionMax && Bytes <= SizeClass.BlockBytesMax;

    /// <summary>The size class of a record that <see cref="Fits"/>.</summary>
    public int Class => SizeClass.NumberFor((int)Bytes);

    public static RecordHeader OfString(int keyLength, ReadOnlySpan<byte> value, LogIndex version, long expireAt) =>
        new(ItemType.String, version, expireAt, keyLength, value.Length, IsLock: expireAt != Item.NoExpiry && LockValue.Matches(value));
}

/// <summary>
/// A key with its value, as the bytes of one block. The header is decoded once and checked against the size of the block. A reader that
/// races with the reuse of the block may therefore see wrong bytes, but only those of this block.
/// </summary>
/// <remarks>
/// <code>
/// u64  version (48 bits), type (8), flags (8)
/// u32  usage
/// u32  key length (15 bits), value length (17)
/// i64  expiry                         only with an expiry
/// i32  position in the expiry index   only with an expiry
/// u16  length of the order page       only for a sorted set
///      key, value, order page
/// </code>
/// Records are never stored or sent, so the layout may change in any release. Three flags are unused.
/// </remarks>
internal readonly struct KeyRecord
{
    public const int KeyBytesMax = (1 << KeyLengthBits) - 1;
    public const long VersionMax = (1L << TypeShift) - 1;

    private const int KeyLengthBits = 15;
    private const int TypeShift = 48;
    private const int FlagsShift = 56;
    private const int UsageOffset = 8;
    private const int LengthsOffset = 12;
    private const int ExpiryOffset = 16;
    private const int PositionOffset = 24;
    private const int PositionEnd = 28;

    /// <summary>The byte that fills a freed block. It sets <see cref="RecordFlags.IsFree"/>.</summary>
    private const byte PoisonByte = 0xDB;

    /// <summary>Only the header and the start of the key are poisoned. The rest of a block is rarely in the CPU cache.</summary>
    private const int PoisonedBytesMax = 64;

    private readonly byte[] _slab;
    private readonly int _keyStart;

    /// <summary>Describes a block as if it had this header, without reading or writing it.</summary>
    public KeyRecord(byte[] slab, int offset, in RecordHeader header)
    {
        _slab = slab;
        _keyStart = offset + header.KeyOffset;
        Header = header;
    }

    [Flags]
    private enum RecordFlags : byte
    {
        HasExpiry = 1,
        HasOrder = 2,
        IsLock = 4,
        IsStub = 8,
        IsFree = 0x80,
    }

    public RecordHeader Header { get; }

    public Span<byte> Key => _slab.AsSpan(_keyStart, Header.KeyLength);

    public Span<byte> Value => _slab.AsSpan(_keyStart + Header.KeyLength, Header.ValueLength);

    public Memory<byte> ValueMemory => _slab.AsMemory(_keyStart + Header.KeyLength, Header.ValueLength);

    public Span<byte> Order => _slab.AsSpan(_keyStart + Header.KeyLength + Header.ValueLength, Header.OrderLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int HeaderBytes(bool hasExpiry, bool hasOrder) =>
        (hasExpiry ? PositionEnd : ExpiryOffset) + (hasOrder ? sizeof(ushort) : 0);

    /// <summary>Decodes the record in a block. Returns false if the block is free, or its bytes are no record.</summary>
    public static bool TryRead(byte[] slab, int offset, int blockBytes, out KeyRecord record)
    {
        record = default;
        var block = slab.AsSpan(offset, blockBytes);
        var (first, lengths) = (Field<long>(block, 0), Field<uint>(block, LengthsOffset));
        var flags = (RecordFlags)(first >>> FlagsShift);
        var (hasExpiry, hasOrder) = ((flags & RecordFlags.HasExpiry) != 0, (flags & RecordFlags.HasOrder) != 0);
        var keyOffset = HeaderBytes(hasExpiry, hasOrder);
        if ((flags & RecordFlags.IsFree) != 0 || keyOffset > blockBytes) return false;
        var header = new RecordHeader(
            (ItemType)(first >> TypeShift),
            new LogIndex(first & VersionMax),
            hasExpiry ? Field<long>(block, ExpiryOffset) : Item.NoExpiry,
            (int)(lengths & KeyBytesMax),
            (int)(lengths >> KeyLengthBits),
            hasOrder ? Field<ushort>(block, keyOffset - sizeof(ushort)) : 0,
            (flags & RecordFlags.IsLock) != 0,
            (flags & RecordFlags.IsStub) != 0);
        if (keyOffset + header.KeyLength + header.ValueLength + header.OrderLength > blockBytes) return false;
        record = new KeyRecord(slab, offset, header);
        return true;
    }

    /// <summary>Writes a header, but not the usage or the position in the expiry index. The caller fills the rest of the record.</summary>
    public static KeyRecord Write(byte[] slab, int offset, in RecordHeader header)
    {
        var block = slab.AsSpan(offset, header.KeyOffset);
        var flags = (header.ExpireAt != Item.NoExpiry ? RecordFlags.HasExpiry : 0) | (header.OrderLength > 0 ? RecordFlags.HasOrder : 0)
            | (header.IsLock ? RecordFlags.IsLock : 0) | (header.IsStub ? RecordFlags.IsStub : 0);
        Field<long>(block, 0) = header.Version.Value | ((long)header.Type << TypeShift) | ((long)flags << FlagsShift);
        Field<uint>(block, LengthsOffset) = (uint)header.KeyLength | ((uint)header.ValueLength << KeyLengthBits);
        if (header.ExpireAt != Item.NoExpiry) Field<long>(block, ExpiryOffset) = header.ExpireAt;
        if (header.OrderLength > 0) Field<ushort>(block, block.Length - sizeof(ushort)) = checked((ushort)header.OrderLength);
        return new KeyRecord(slab, offset, header);
    }

    /// <summary>Returns the usage in a block. Every block has it at this offset, so a late write to a reused block does no harm.</summary>
    public static ref Usage UsageIn(Span<byte> block) => ref Field<Usage>(block, UsageOffset);

    /// <summary>Returns the expiry of a record that has one.</summary>
    public static long ExpiryIn(Span<byte> block) => Field<long>(block, ExpiryOffset);

    /// <summary>Returns the position in the expiry index of a record that has an expiry.</summary>
    public static ref int ExpiryPositionIn(Span<byte> block) => ref Field<int>(block, PositionOffset);

    /// <summary>Marks a block as free. Code that still uses its record then fails at once, and not only when the block is reused.</summary>
    public static void Poison(Span<byte> block) => block[..Math.Min(block.Length, PoisonedBytesMax)].Fill(PoisonByte);

    public static bool IsPoisoned(Span<byte> block) => (FlagsOf(block) & RecordFlags.IsFree) != 0;

    /// <summary>Returns true if a block that is not free has an expiry.</summary>
    public static bool HasExpiry(Span<byte> block) => (FlagsOf(block) & RecordFlags.HasExpiry) != 0;

    private static RecordFlags FlagsOf(Span<byte> block) => (RecordFlags)(Field<long>(block, 0) >>> FlagsShift);

    private static ref T Field<T>(Span<byte> block, int offset)
        where T : struct => ref MemoryMarshal.AsRef<T>(block[offset..]);
}
