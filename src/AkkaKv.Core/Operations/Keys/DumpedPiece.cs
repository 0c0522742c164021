using System.Buffers.Binary;
using System.Buffers.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>How Redis packs small elements into one string.</summary>
public enum Packing
{
    /// <summary>The string is the only element.</summary>
    None,

    /// <summary>Since Redis 7. Behind each element stands its length once more, for who reads backwards.</summary>
    ListPack,

    /// <summary>Before Redis 7. In front of each element stands the length of the one before.</summary>
    ZipList,

    /// <summary>Integers of one length.</summary>
    IntSet,
}

/// <summary>Elements that are packed into one string. A client chose its bytes: each length is held against what there is.</summary>
public ref struct DumpedPiece
{
    /// <summary>Numbers that are in use at the same time: a field, its value and its time.</summary>
    private const int NumbersKept = 3;

    private readonly Packing _packing;
    private readonly int _integerBytes;
    private readonly byte[] _numbers;
    private int _turn;
    private ReadOnlySpan<byte> _rest;

    private DumpedPiece(Packing packing, ReadOnlySpan<byte> elements, int integerBytes = 0)
    {
        _packing = packing;
        _rest = elements;
        _integerBytes = integerBytes;
        _numbers = packing == Packing.None ? [] : new byte[NumbersKept * RespNumber.DigitsMax];
        HasMore = packing == Packing.None || !elements.IsEmpty;
    }

    /// <summary>There are elements that were not taken yet.</summary>
    public bool HasMore { get; private set; }

    /// <summary>The feature level whose rules apply.</summary>
    private int Level { get; init; }

    /// <summary>Reads what stands in front of the elements; false if that cannot be.</summary>
    public static bool TryOpen(Packing packing, ReadOnlySpan<byte> bytes, int level, out DumpedPiece piece)
    {
        piece = default;
        var headBytes = packing switch { Packing.ListPack => 6, Packing.ZipList => 10, Packing.IntSet => 8, _ => 0 };
        if (bytes.Length < headBytes + (packing is Packing.ListPack or Packing.ZipList ? 1 : 0)) return false;
        if (packing == Packing.IntSet)
        {
            var (size, count) = (BinaryPrimitives.ReadUInt32LittleEndian(bytes), BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]));
            piece = new DumpedPiece(packing, bytes[headBytes..], (int)size);
            return size is 2 or 4 or 8 && (ulong)size * count == (ulong)(bytes.Length - headBytes);
        }

        piece = new DumpedPiece(packing, packing == Packing.None ? bytes : bytes[headBytes..^1]) { Level = level };
        return packing == Packing.None || (BinaryPrimitives.ReadUInt32LittleEndian(bytes) == bytes.Length && bytes[^1] == 0xFF);
    }

    /// <summary>Takes the next element, if there is more. It is good until three others were taken.</summary>
    public bool TryTake(out ReadOnlySpan<byte> element)
    {
        var isTaken = TryTake(out var entry, out element);
        if (isTaken && !entry.IsText) element = Format(NumberOf(entry, element));
        return isTaken;
    }

    /// <summary>The same for one that has to be an integer, and is written as one.</summary>
    public bool TryTake(out long number)
    {
        var isTaken = TryTake(out var entry, out var bytes) && !entry.IsText;
        number = isTaken ? NumberOf(entry, bytes) : 0;
        return isTaken;
    }

    private bool TryTake(out Entry entry, out ReadOnlySpan<byte> bytes)
    {
        entry = _packing switch
        {
            Packing.ListPack => ReadListPack(),
            Packing.ZipList => ReadZipList(),
            Packing.IntSet => Entry.Integer(0, _integerBytes),
            _ => Entry.Text(0, _rest.Length),
        };
        bytes = default;
        var end = entry.Start + entry.Length;
        if (!HasMore || entry.Length < 0 || end > _rest.Length) return false;
        bytes = _rest.Slice(entry.Start, (int)entry.Length);

        if (_packing == Packing.ListPack) end += BytesOfLength(end) - (HasShortBackLength((int)end) ? 1 : 0);
        if (end > _rest.Length) return false;
        _rest = _rest[(int)end..];
        HasMore = !_rest.IsEmpty;
        return true;
    }

    /// <summary>
    /// For a length that just fills its 7-bit groups, Redis 7 writes an extra leading zero byte, and Redis 8.8 and Valkey 9 do not.
    /// </summary>
    private readonly bool HasShortBackLength(int length) =>
        length is 0x3FFF or 0x1F_FFFF or 0xFFF_FFFF && Level >= FeatureLevel.V3 && Octet(length) != 0;

    private readonly Entry ReadListPack()
    {
        var (head, next) = (Octet(0), Octet(1));
        return head switch
        {
            < 0x80 => Entry.Of(1, head),
            < 0xC0 => Entry.Text(1, head & 0x3F),
            < 0xE0 => Entry.Of(2, (((head & 0x1F) << 8) | next) - (head < 0xD0 ? 0 : 0x2000)),
            < 0xF0 => Entry.Text(2, ((head & 0x0F) << 8) | next),
            0xF0 => Entry.Text(5, (uint)(next | (Octet(2) << 8) | (Octet(3) << 16) | (Octet(4) << 24))),
            <= 0xF3 => Entry.Integer(1, head - 0xEF),
            0xF4 => Entry.Integer(1, sizeof(long)),
            _ => Entry.None,
        };
    }

    private readonly Entry ReadZipList()
    {
        var start = Octet(0) < 0xFE ? 1 : 5;
        var (head, next) = (Octet(start), Octet(start + 1));
        return head switch
        {
            < 0x40 => Entry.Text(start + 1, head),
            < 0x80 => Entry.Text(start + 2, ((head & 0x3F) << 8) | next),
            0x80 => Entry.Text(start + 5, (uint)((next << 24) | (Octet(start + 2) << 16) | (Octet(start + 3) << 8) | Octet(start + 4))),
            0xC0 => Entry.Integer(start + 1, 2),
            0xD0 => Entry.Integer(start + 1, 4),
            0xE0 => Entry.Integer(start + 1, 8),
            0xF0 => Entry.Integer(start + 1, 3),
            0xFE => Entry.Integer(start + 1, 1),
            > 0xF0 and < 0xFE => Entry.Of(start + 1, head - 0xF1),
            _ => Entry.None,
        };
    }

    /// <summary>0 where there is none: then the element ends too far behind as well.</summary>
    private readonly int Octet(int at) => at < _rest.Length ? _rest[at] : 0;

    /// <summary>How many bytes the length of an element takes behind it.</summary>
    public static int BytesOfLength(long length) =>
        length switch { < 0x80 => 1, < 0x3FFF => 2, < 0x1F_FFFF => 3, < 0xFFF_FFFF => 4, _ => 5 };

    private static long NumberOf(in Entry entry, ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? entry.Number : ReadInteger(bytes);

    private static long ReadInteger(ReadOnlySpan<byte> bytes)
    {
        var number = (long)(sbyte)bytes[^1];
        for (var i = bytes.Length - 2; i >= 0; i--) number = (number << 8) | bytes[i];
        return number;
    }

    private ReadOnlySpan<byte> Format(long number)
    {
        var room = _numbers.AsSpan(_turn * RespNumber.DigitsMax, RespNumber.DigitsMax);
        _turn = (_turn + 1) % NumbersKept;
        Utf8Formatter.TryFormat(number, room, out var length);
        return room[..length];
    }

    /// <summary>An element: so many bytes from a place on, which are a text or an integer, or a number that stands in the head.</summary>
    private readonly record struct Entry(int Start, long Length, bool IsText, long Number)
    {
        public static Entry None => new(0, -1, false, 0);

        public static Entry Text(int start, long length) => new(start, length, true, 0);

        public static Entry Integer(int start, int length) => new(start, length, false, 0);

        public static Entry Of(int start, long number) => new(start, 0, false, number);
    }
}
