using System.Buffers.Binary;
using System.Buffers.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>How Redis packs small elements into one string.</summary>
internal enum Packing
{
    /// <summary>The string is the only element.</summary>
    None,

    /// <summary>The listpack of Redis 7 and later. Each element is followed by its length, for reading backwards.</summary>
    ListPack,

    /// <summary>The ziplist used before Redis 7. Each element is preceded by the length of the previous one.</summary>
    ZipList,

    /// <summary>The intset: integers of a fixed width.</summary>
    IntSet,
}

/// <summary>
/// Reads the elements of a listpack, ziplist or intset. The input is untrusted, so every length is checked against the remaining bytes.
/// </summary>
internal ref struct PackedElements
{
    /// <summary>The number of formatted integers that can be in use at once: a field, its value and its expiry.</summary>
    private const int NumberBuffers = 3;

    private readonly Packing _packing;
    private readonly int _integerBytes;
    private readonly byte[] _numbers;
    private int _nextBuffer;
    private ReadOnlySpan<byte> _remaining;

    private PackedElements(Packing packing, ReadOnlySpan<byte> elements, int integerBytes = 0)
    {
        _packing = packing;
        _remaining = elements;
        _integerBytes = integerBytes;
        _numbers = packing == Packing.None ? [] : new byte[NumberBuffers * RespNumber.DigitsMax];
        HasMore = packing == Packing.None || !elements.IsEmpty;
    }

    /// <summary>True if there are unread elements.</summary>
    public bool HasMore { get; private set; }

    /// <summary>The feature level whose rules apply.</summary>
    private bool ReadsNewEncodings { get; init; }

    /// <summary>Reads the header. Returns false if it is invalid.</summary>
    public static bool TryOpen(Packing packing, ReadOnlySpan<byte> bytes, Features features, out PackedElements packed)
    {
        packed = default;
        var headerBytes = packing switch { Packing.ListPack => 6, Packing.ZipList => 10, Packing.IntSet => 8, _ => 0 };
        if (bytes.Length < headerBytes + (packing is Packing.ListPack or Packing.ZipList ? 1 : 0)) return false;
        if (packing == Packing.IntSet)
        {
            var (size, count) = (BinaryPrimitives.ReadUInt32LittleEndian(bytes), BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]));
            packed = new PackedElements(packing, bytes[headerBytes..], (int)size);
            return size is 2 or 4 or 8 && (ulong)size * count == (ulong)(bytes.Length - headerBytes);
        }

        packed = new PackedElements(packing, packing == Packing.None ? bytes : bytes[headerBytes..^1])
        {
            ReadsNewEncodings = features.ReadsNewDumpEncodings,
        };
        return packing == Packing.None || (BinaryPrimitives.ReadUInt32LittleEndian(bytes) == bytes.Length && bytes[^1] == 0xFF);
    }

    /// <summary>
    /// Reads the next element as text; returns false if it is missing or malformed. The span is valid until three more elements have been
    /// read.
    /// </summary>
    public bool TryTake(out ReadOnlySpan<byte> element)
    {
        var isTaken = TryTake(out var entry, out element);
        if (isTaken && !entry.IsText) element = Format(NumberOf(entry, element));
        return isTaken;
    }

    /// <summary>Reads the next element, which must be encoded as an integer.</summary>
    public bool TryTake(out long number)
    {
        var isTaken = TryTake(out var entry, out var bytes) && !entry.IsText;
        number = isTaken ? NumberOf(entry, bytes) : 0;
        return isTaken;
    }

    private bool TryTake(out PackedEntry entry, out ReadOnlySpan<byte> bytes)
    {
        entry = _packing switch
        {
            Packing.ListPack => ReadListPack(),
            Packing.ZipList => ReadZipList(),
            Packing.IntSet => PackedEntry.Integer(0, _integerBytes),
            _ => PackedEntry.Text(0, _remaining.Length),
        };
        bytes = default;
        var end = entry.Start + entry.Length;
        if (!HasMore || entry.Length < 0 || end > _remaining.Length) return false;
        bytes = _remaining.Slice(entry.Start, (int)entry.Length);

        if (_packing == Packing.ListPack) end += BackLengthBytes(end) - (HasShortBackLength((int)end) ? 1 : 0);
        if (end > _remaining.Length) return false;
        _remaining = _remaining[(int)end..];
        HasMore = !_remaining.IsEmpty;
        return true;
    }

    private readonly bool HasShortBackLength(int length) => HasTwoBackLengths(length) && ReadsNewEncodings && ByteAt(length) != 0;

    private readonly PackedEntry ReadListPack()
    {
        var (header, next) = (ByteAt(0), ByteAt(1));
        return header switch
        {
            < 0x80 => PackedEntry.Of(1, header),
            < 0xC0 => PackedEntry.Text(1, header & 0x3F),
            < 0xE0 => PackedEntry.Of(2, (((header & 0x1F) << 8) | next) - (header < 0xD0 ? 0 : 0x2000)),
            < 0xF0 => PackedEntry.Text(2, ((header & 0x0F) << 8) | next),
            0xF0 => PackedEntry.Text(5, (uint)(next | (ByteAt(2) << 8) | (ByteAt(3) << 16) | (ByteAt(4) << 24))),
            <= 0xF3 => PackedEntry.Integer(1, header - 0xEF),
            0xF4 => PackedEntry.Integer(1, sizeof(long)),
            _ => PackedEntry.None,
        };
    }

    private readonly PackedEntry ReadZipList()
    {
        var start = ByteAt(0) < 0xFE ? 1 : 5;
        var (header, next) = (ByteAt(start), ByteAt(start + 1));
        return header switch
        {
            < 0x40 => PackedEntry.Text(start + 1, header),
            < 0x80 => PackedEntry.Text(start + 2, ((header & 0x3F) << 8) | next),
            0x80 => PackedEntry.Text(
                start + 5, (uint)((next << 24) | (ByteAt(start + 2) << 16) | (ByteAt(start + 3) << 8) | ByteAt(start + 4))),
            0xC0 => PackedEntry.Integer(start + 1, 2),
            0xD0 => PackedEntry.Integer(start + 1, 4),
            0xE0 => PackedEntry.Integer(start + 1, 8),
            0xF0 => PackedEntry.Integer(start + 1, 3),
            0xFE => PackedEntry.Integer(start + 1, 1),
            > 0xF0 and < 0xFE => PackedEntry.Of(start + 1, header - 0xF1),
            _ => PackedEntry.None,
        };
    }

    /// <summary>Returns 0 past the end of the input. The element then fails its bounds check.</summary>
    private readonly int ByteAt(int at) => at < _remaining.Length ? _remaining[at] : 0;

    /// <summary>Returns the size of the back length that follows a listpack element.</summary>
    public static int BackLengthBytes(long length) =>
        length switch { < 0x80 => 1, < 0x3FFF => 2, < 0x1F_FFFF => 3, < 0xFFF_FFFF => 4, _ => 5 };

    /// <summary>
    /// For a length that just fills its 7-bit groups, Redis 7 writes an extra leading zero byte, and Redis 8.8 and Valkey 9 do not.
    /// </summary>
    public static bool HasTwoBackLengths(int length) => length is 0x3FFF or 0x1F_FFFF or 0xFFF_FFFF;

    private static long NumberOf(in PackedEntry entry, ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? entry.Number : ReadInteger(bytes);

    private static long ReadInteger(ReadOnlySpan<byte> bytes)
    {
        var number = (long)(sbyte)bytes[^1];
        for (var i = bytes.Length - 2; i >= 0; i--) number = (number << 8) | bytes[i];
        return number;
    }

    private ReadOnlySpan<byte> Format(long number)
    {
        var buffer = _numbers.AsSpan(_nextBuffer * RespNumber.DigitsMax, RespNumber.DigitsMax);
        _nextBuffer = (_nextBuffer + 1) % NumberBuffers;
        Utf8Formatter.TryFormat(number, buffer, out var length);
        return buffer[..length];
    }

    /// <summary>
    /// The location of an element's bytes, which are text or an integer. A small integer is part of the header and has no bytes.
    /// </summary>
    private readonly record struct PackedEntry(int Start, long Length, bool IsText, long Number)
    {
        public static PackedEntry None => new(0, -1, false, 0);

        public static PackedEntry Text(int start, long length) => new(start, length, true, 0);

        public static PackedEntry Integer(int start, int length) => new(start, length, false, 0);

        public static PackedEntry Of(int start, long number) => new(start, 0, false, number);
    }
}
