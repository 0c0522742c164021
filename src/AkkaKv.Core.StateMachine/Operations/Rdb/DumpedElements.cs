using System.Buffers.Binary;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// Enumerates the elements of a collection in any supported RDB encoding. The input is untrusted: malformed bytes never throw, and the
/// decompressed size is limited by <see cref="DumpLimits"/>.
/// </summary>
internal ref struct DumpedElements
{
    public const string BadFormat = "ERR Bad data format";

    /// <summary>
    /// The cost of one name, relative to a list element. Names arrive unordered and must be sorted, as must their scores or expiry times.
    /// </summary>
    private const int WorkOfName = 4;

    private readonly DumpType _type;
    private readonly Packing? _packing;
    private readonly ItemType _collection;
    private readonly DumpLimits _limits;

    /// <summary>Buffer for a member's score in the encoding that sorted sets store.</summary>
    private readonly byte[] _number = new byte[sizeof(ulong)];

    /// <summary>The base to which field expiry times are relative.</summary>
    private readonly long _timeBase;
    private ReadOnlySpan<byte> _remaining;
    private PackedElements _packed;

    /// <summary>The unread names of a compact hash, which precede its values: as strings, or in a listpack.</summary>
    private ReadOnlySpan<byte> _names;
    private PackedElements _packedNames;

    /// <summary>The number of unpacked elements, or of packed blocks, left to read.</summary>
    private ulong _left;
    private long _unpackedLeft;

    /// <param name="type">The RDB type.</param>
    /// <param name="collection">The collection type that it encodes.</param>
    /// <param name="content">The value, without type byte and footer.</param>
    public DumpedElements(DumpType type, ItemType collection, ReadOnlySpan<byte> content, DumpLimits limits)
    {
        (_limits, _unpackedLeft) = (limits, limits.UnpackedBytesMax);
        _type = type;
        _packing = type.PackingOf();
        _collection = collection;
        _remaining = content;
        var isValid = true;
        if (type is DumpType.TimesAndHash or DumpType.TimesAndHashInListPack) isValid = TryReadInt64(out _timeBase) && _timeBase >= 0;
        _left = 1;
        var hasCount = _packing is null || type is DumpType.ListInZipLists or DumpType.ListInListPacks;
        if (type.IsCompactHash()) isValid = TryOpenCompactHash();
        else if (hasCount) isValid &= DumpedLength.TryRead(ref _remaining, out _left);
        if (!isValid) Error ??= BadFormat;
    }

    /// <summary>The error reply. If it is null after the last element, the collection is valid.</summary>
    public string? Error { get; private set; }

    /// <summary>The cost of restoring the elements read so far, in list elements.</summary>
    public long Work { get; private set; }

    /// <summary>The current element, member or field. Valid until the next element is read.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The value of the current field, or the score of the current member.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>The expiry of the current field in Unix milliseconds, or <see cref="Item.NoExpiry"/>.</summary>
    public long ExpireAt { get; private set; } = Item.NoExpiry;

    /// <summary>Reads the next element. Returns false at the end or after setting <see cref="Error"/>.</summary>
    public bool MoveNext()
    {
        if (!HasMore()) return false;
        if (!TryReadElement()) Error ??= BadFormat;
        var hasNumber = _collection == ItemType.SortedSet || ExpireAt < Item.NoExpiry;
        var work = _collection == ItemType.List ? 1 : hasNumber ? 2 * WorkOfName : WorkOfName;
        Work += work;
        _limits.Meter?.Add(work);
        if (Work > _limits.WorkMax) Error = LegacyErrors.TooMuchWork;
        return Error is null;
    }

    /// <summary>Reads all elements, and returns the error reply or null.</summary>
    public string? Check()
    {
        while (MoveNext())
        {
        }

        return Error;
    }

    private bool TryOpenCompactHash()
    {
        const ulong PackedNames = 0, CountedNames = 1;
        if (!DumpedLength.TryRead(ref _remaining, out var form)) return false;
        if (form == PackedNames)
        {
            if (!TryReadString(out var names) || !PackedElements.TryOpen(Packing.ListPack, names, _limits.Features, out _packedNames))
                return false;
        }
        else
        {
            if (form != CountedNames || !DumpedLength.TryRead(ref _remaining, out var count) || count > (ulong)_remaining.Length)
                return false;
            if ((long)count * WorkOfName > _limits.WorkMax)
            {
                Error = LegacyErrors.TooMuchWork;
                return false;
            }

            _limits.Meter?.Add((long)count);
            for (_names = _remaining; count > 0; count--)
            {
                if (!DumpedString.TryRead(ref _remaining, out _, _limits.Features)) return false;
            }

            _names = _names[..^_remaining.Length];
        }

        return _packing is null || (TryOpenPacked() && _packed.TryTake(out long _));
    }

    private bool HasMore()
    {
        if (_type.IsCompactHash())
        {
            if (Error is null && (_packedNames.HasMore || !_names.IsEmpty)) return true;
            if (Work == 0 || _packed.HasMore || !_remaining.IsEmpty) Error ??= BadFormat;
            return false;
        }

        while (_packing is not null && !_packed.HasMore && _left > 0 && Error is null)
        {
            _left--;
            if (!TryOpenPacked()) Error ??= BadFormat;
        }

        if (Error is not null) return false;
        if (_packed.HasMore) return true;
        if (_left-- > 0) return true;
        _left = 0;
        if (Work == 0 || !_remaining.IsEmpty) Error = BadFormat;
        return false;
    }

    private bool TryOpenPacked()
    {
        var packing = _packing!.Value;
        if (_type == DumpType.ListInListPacks)
        {
            if (!DumpedLength.TryRead(ref _remaining, out var container) || container is not (1 or 2)) return false;
            if (container == 1) packing = Packing.None;
        }

        return TryReadString(out var bytes) && PackedElements.TryOpen(packing, bytes, _limits.Features, out _packed);
    }

    private bool TryReadElement()
    {
        if (_type == DumpType.TimesAndHash && !TryReadLeadingExpiry()) return false;
        if (!TryReadName(out var name)) return false;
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

    private bool TryReadText(out ReadOnlySpan<byte> text) => _packing is null ? TryReadString(out text) : _packed.TryTake(out text);

    private bool TryReadName(out ReadOnlySpan<byte> name) =>
        _packedNames.HasMore ? _packedNames.TryTake(out name) : _names.IsEmpty ? TryReadText(out name) : TryRead(ref _names, out name);

    private bool TryReadString(out ReadOnlySpan<byte> text) => TryRead(ref _remaining, out text);

    private bool TryRead(scoped ref ReadOnlySpan<byte> source, out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!DumpedString.TryRead(ref source, out var dumped, _limits.Features)) return false;
        if (dumped.IsCompressed) _unpackedLeft -= dumped.Length;
        if (_unpackedLeft < 0) Error = LegacyErrors.TooMuchWork;
        return _unpackedLeft >= 0 && dumped.TryOpen(out text, _limits.Meter);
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
        if (_type == DumpType.SortedSetOfTexts) return TryReadShortText(out var text) && FloatText.TryParseDecimal(text, out number);
        if (_type != DumpType.SortedSet) return TryReadText(out var packed) && FloatText.TryParseDecimal(packed, out number);
        if (!TryReadInt64(out var bits)) return false;
        number = BitConverter.Int64BitsToDouble(bits);
        return true;
    }

    /// <summary>
    /// Reads a score as text with a one-byte length. The lengths 253, 254 and 255 stand for NaN, infinity and negative infinity.
    /// </summary>
    private bool TryReadShortText(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (_remaining.IsEmpty) return false;
        var header = _remaining[0];
        var length = header < 253 ? header : 0;
        if (length >= _remaining.Length) return false;
        text = header switch { 254 => "inf"u8, 255 => "-inf"u8, _ => _remaining.Slice(1, length) };
        _remaining = _remaining[(1 + length)..];
        return true;
    }

    private bool TryReadInt64(out long value)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(_remaining, out value)) return false;
        _remaining = _remaining[sizeof(long)..];
        return true;
    }

    /// <summary>Reads the expiry that precedes a field: 0 for none, otherwise its distance from the base time plus one.</summary>
    private bool TryReadLeadingExpiry() =>
        DumpedLength.TryRead(ref _remaining, out var time) && time <= (ulong)(Item.NoExpiry - _timeBase)
        && TrySetTime(time == 0 ? -1 : _timeBase + (long)time - 1, none: -1);

    private bool TrySetTime(long milliseconds, long none)
    {
        ExpireAt = milliseconds == none ? Item.NoExpiry : milliseconds;
        if (ExpireAt is >= 0 and < Expiry.LatestOfField) ExpireAt = Math.Min(ExpireAt + _limits.ClockLead, Expiry.LatestOfField);
        return ExpireAt >= 0;
    }
}
