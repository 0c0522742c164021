using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>
/// The elements of a collection that was dumped, one after another, in whichever way Redis or Valkey wrote them. A client chose the bytes:
/// none of them make it throw, and a few of them do not unpack to more than a value may have.
/// </summary>
internal ref struct DumpedElements
{
    public const string BadFormat = "ERR Bad data format";

    /// <summary>Names come in any order: the place of each has to be found, and that of its time or score as well.</summary>
    private const int WorkOfName = 4;

    private readonly DumpType _type;
    private readonly Packing? _packing;
    private readonly ItemType _collection;
    private readonly DumpRules _rules;

    /// <summary>The score of a member, as a sorted set keeps it.</summary>
    private readonly byte[] _number = new byte[sizeof(ulong)];

    /// <summary>From when on the times of fields are counted.</summary>
    private readonly long _timeBase;
    private ReadOnlySpan<byte> _rest;
    private DumpedPiece _piece;

    /// <summary>Strings, or pieces of several elements, that are still to come.</summary>
    private ulong _left;
    private long _unpackedLeft;

    /// <param name="type">How it is written.</param>
    /// <param name="collection">What it is.</param>
    /// <param name="content">What stands behind it.</param>
    public DumpedElements(DumpType type, ItemType collection, ReadOnlySpan<byte> content, DumpRules rules)
    {
        (_rules, _unpackedLeft) = (rules, rules.UnpackedBytesMax);
        _type = type;
        _packing = type.PackingOf();
        _collection = collection;
        _rest = content;
        var isGood = true;
        if (type is DumpType.TimesAndHash or DumpType.TimesAndHashInListPack) isGood = TryReadInt64(out _timeBase) && _timeBase >= 0;
        _left = 1;
        var hasCount = _packing is null || type is DumpType.ListInZipLists or DumpType.ListInPieces;
        if (hasCount) isGood &= DumpedLength.TryRead(ref _rest, out _left);
        if (!isGood) Error = BadFormat;
    }

    /// <summary>Why there is no collection, in the words for the client; null when there is, at the end.</summary>
    public string? Error { get; private set; }

    /// <summary>What it takes to restore those that it has read, in elements of a list.</summary>
    public long Work { get; private set; }

    /// <summary>The element, member or field; good until the next one is read.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>That of a field; the score of a member.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>When a field expires, Unix milliseconds; <see cref="Item.NoExpiry"/> for never.</summary>
    public long ExpireAt { get; private set; } = Item.NoExpiry;

    /// <summary>Reads the next element. False at the end, and where there is an <see cref="Error"/>.</summary>
    public bool MoveNext()
    {
        if (!HasMore()) return false;
        if (!TryReadElement()) Error ??= BadFormat;
        var hasNumber = _collection == ItemType.SortedSet || ExpireAt < Item.NoExpiry;
        Work += _collection == ItemType.List ? 1 : hasNumber ? 2 * WorkOfName : WorkOfName;
        if (Work > _rules.WorkMax) Error = Errors.TooMuchWork;
        return Error is null;
    }

    private bool HasMore()
    {
        while (_packing is not null && !_piece.HasMore && _left > 0 && Error is null)
        {
            _left--;
            if (!TryOpenPiece()) Error ??= BadFormat;
        }

        if (Error is not null) return false;
        if (_piece.HasMore) return true;
        if (_left-- > 0) return true;
        _left = 0;
        if (Work == 0 || !_rest.IsEmpty) Error = BadFormat;
        return false;
    }

    private bool TryOpenPiece()
    {
        var packing = _packing!.Value;
        if (_type == DumpType.ListInPieces)
        {
            if (!DumpedLength.TryRead(ref _rest, out var container) || container is not (1 or 2)) return false;
            if (container == 1) packing = Packing.None;
        }

        return TryReadString(out var bytes) && DumpedPiece.TryOpen(packing, bytes, _rules.Level, out _piece);
    }

    private bool TryReadElement()
    {
        if (_type == DumpType.TimesAndHash && !TryReadTimeAhead()) return false;
        if (!TryReadText(out var name)) return false;
        Name = name;
        if (_collection == ItemType.SortedSet) return TryReadScore();
        if (_collection != ItemType.Hash) return true;
        if (!TryReadText(out var value)) return false;
        Value = value;
        return _type switch
        {
            DumpType.HashAndTimes => TryReadInt64(out var time) && TrySetTime(time, none: -1),
            DumpType.TimesAndHashInListPack => TryReadText(out var text) && RespNumber.TryParse(text, out var time) && TrySetTime(time, 0),
            _ => true,
        };
    }

    private bool TryReadText(out ReadOnlySpan<byte> text) => _packing is null ? TryReadString(out text) : _piece.TryTake(out text);

    private bool TryReadString(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!DumpedString.TryRead(ref _rest, out var dumped)) return false;
        if (dumped.IsCompressed) _unpackedLeft -= dumped.Length;
        if (_unpackedLeft < 0) Error = Errors.TooMuchWork;
        return _unpackedLeft >= 0 && dumped.TryOpen(out text);
    }

    private bool TryReadScore()
    {
        if (!TryReadNumber(out var score) || double.IsNaN(score)) return false;
        BinaryPrimitives.WriteUInt64BigEndian(_number, SortedSetValue.NumberOf(score));
        Value = _number;
        return true;
    }

    private bool TryReadNumber(out double number)
    {
        number = 0;
        if (_type == DumpType.SortedSetOfTexts) return TryReadShortText(out var text) && FloatText.TryParse(text, out number);
        if (_type != DumpType.SortedSet) return TryReadText(out var packed) && FloatText.TryParse(packed, out number);
        if (!TryReadInt64(out var bits)) return false;
        number = BitConverter.Int64BitsToDouble(bits);
        return true;
    }

    /// <summary>A text behind a byte with its length; 253 stands for what is no number, 254 and 255 for infinity.</summary>
    private bool TryReadShortText(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (_rest.IsEmpty) return false;
        var head = _rest[0];
        var length = head < 253 ? head : 0;
        if (length >= _rest.Length) return false;
        text = head switch { 254 => "inf"u8, 255 => "-inf"u8, _ => _rest.Slice(1, length) };
        _rest = _rest[(1 + length)..];
        return true;
    }

    private bool TryReadInt64(out long value)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(_rest, out value)) return false;
        _rest = _rest[sizeof(long)..];
        return true;
    }

    /// <summary>Reads a time that stands in front of its field: 0 for none, 1 for the first of them, and so on.</summary>
    private bool TryReadTimeAhead() =>
        DumpedLength.TryRead(ref _rest, out var time) && time <= (ulong)(Item.NoExpiry - _timeBase)
        && TrySetTime(time == 0 ? -1 : _timeBase + (long)time - 1, none: -1);

    private bool TrySetTime(long milliseconds, long none)
    {
        ExpireAt = milliseconds == none ? Item.NoExpiry : milliseconds;
        return ExpireAt >= 0;
    }
}
