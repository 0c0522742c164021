using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Transfer;

/// <summary>
/// Finds the end of a value in an RDB stream, which stores no total length, and captures the value's bytes. It interprets none of them:
/// their data type does. Malformed input throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class RdbScanner(InputBuffer input)
{
    public const byte ArrayType = 28;

    private const byte FirstIntegerEncoding = 0xC0;
    private const byte LzfEncoding = 0xC3;

    /// <summary>The longest value that is captured. The buffer doubles, and an array holds less than 2 GiB.</summary>
    private const int CapturedBytesMax = 1_000_000_000;

    private readonly ArrayBufferWriter<byte> _captured = new();

    /// <summary>Where consumed bytes are copied; null outside a value, and after the value has turned out too large.</summary>
    private ArrayBufferWriter<byte>? _target;

    /// <summary>Consumes a string or a collection. Returns false if it, or a string in it, is too large for the store.</summary>
    /// <param name="type">The type that the encoding stands for.</param>
    /// <param name="content">The encoded value, valid until the next capture.</param>
    public bool TryCapture(DumpType encoding, ItemType type, out ReadOnlySpan<byte> content)
    {
        BeginCapture();
        if (type == ItemType.String)
            SkipString();
        else if (type == ItemType.Stream)
            SkipStream(encoding);
        else
            SkipCollection(encoding, type);
        return EndCapture(out content);
    }

    /// <summary>Consumes strings, like <see cref="TryCapture"/>.</summary>
    public bool TryCaptureStrings(ulong count, out ReadOnlySpan<byte> content)
    {
        for (BeginCapture(); count > 0; count--)
            SkipString();
        return EndCapture(out content);
    }

    /// <summary>Returns the id at the start of a module's value without consuming it.</summary>
    public ReadOnlySpan<byte> PeekModuleId() => input.Peek(SizeOfNextLength());

    /// <summary>Consumes the value of a module, including its id, like <see cref="TryCapture"/>.</summary>
    public bool TryCaptureModule(out ReadOnlySpan<byte> content)
    {
        BeginCapture();
        SkipModule();
        return EndCapture(out content);
    }

    /// <summary>Reads a string outside a value, such as a key. Returns null if it is longer than any value may be.</summary>
    public byte[]? ReadString()
    {
        if (!TryCapture(DumpType.String, ItemType.String, out var content))
            return null;
        return DumpedString.TryRead(ref content, out var text, Features.Current) && text.TryOpen(out var bytes)
            ? bytes.ToArray()
            : throw new InvalidDataException("a compressed string is invalid");
    }

    public ulong ReadLength()
    {
        var bytes = Take(SizeOfNextLength());
        DumpedLength.TryRead(ref bytes, out var length);
        return length;
    }

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    public void SkipLengths(int count)
    {
        for (; count > 0; count--)
            ReadLength();
    }

    public void SkipString()
    {
        var encoding = PeekByte();
        if (encoding is >= FirstIntegerEncoding and < LzfEncoding)
        {
            Take(1 + (1 << (encoding - FirstIntegerEncoding)));
            return;
        }

        if (encoding == LzfEncoding)
            Take(1);
        var stored = ReadLength();
        var length = encoding == LzfEncoding ? ReadLength() : stored;
        if (Math.Max(length, stored) > DumpedString.LengthMax || _captured.WrittenCount + (long)stored > CapturedBytesMax)
            _target = null;
        input.CopyTo(_target, stored);
    }

    /// <summary>Skips a module's id and data, and returns the name of the module's type.</summary>
    public string SkipModule()
    {
        var id = new ModuleId(ReadLength());
        SkipModuleFields();
        return id.Name;
    }

    /// <summary>Skips what modules have attached to the next key (Redis 8.6): a 4-byte class and its fields, for each class.</summary>
    public void SkipKeyMetadata()
    {
        for (var classes = ReadLength(); classes > 0; classes--)
        {
            Take(sizeof(uint));
            SkipModuleFields();
        }
    }

    /// <summary>Skips an array of Redis 8.8: an optional insert position, then an index, a tag and a value for each element.</summary>
    public void SkipArray()
    {
        var count = ReadLength();
        if (ReadLength() != 0)
            ReadLength();
        for (; count > 0; count--)
        {
            ReadLength();
            var isNumber = ReadLength() is 1 or 2;
            if (isNumber)
                ReadInt64();
            else
                SkipString();
        }
    }

    private void BeginCapture()
    {
        _captured.ResetWrittenCount();
        _target = _captured;
    }

    private bool EndCapture(out ReadOnlySpan<byte> content)
    {
        content = _captured.WrittenSpan;
        var fits = _target is not null;
        _target = null;
        return fits;
    }

    private void SkipModuleFields()
    {
        for (ModuleField field; (field = (ModuleField)ReadLength()) != ModuleField.End;)
        {
            if (field is ModuleField.Signed or ModuleField.Unsigned)
                ReadLength();
            else if (field is ModuleField.Float or ModuleField.Double)
                Take(field == ModuleField.Float ? sizeof(float) : sizeof(double));
            else if (field == ModuleField.String)
                SkipString();
            else
                throw new InvalidDataException("a module's data is invalid");
        }
    }

    private void SkipCollection(DumpType encoding, ItemType type)
    {
        if (encoding is DumpType.TimesAndHash or DumpType.TimesAndHashInListPack)
            ReadInt64();
        var isOneString = encoding.PackingOf() is not null && encoding is not (DumpType.ListInZipLists or DumpType.ListInListPacks);
        for (var count = isOneString ? 1 : ReadLength(); count > 0; count--)
        {
            if (encoding is DumpType.ListInListPacks or DumpType.TimesAndHash)
                ReadLength();
            SkipString();
            if (type == ItemType.Hash && !isOneString)
                SkipString();
            if (encoding is DumpType.SortedSet or DumpType.HashAndTimes)
                ReadInt64();
            if (encoding == DumpType.SortedSetOfTexts && Take(1)[0] is < 253 and var digits) // Higher values mean NaN or infinity.
                Take(digits);
        }
    }

    private void SkipStream(DumpType encoding)
    {
        for (var nodes = ReadLength(); nodes > 0; nodes--)
        {
            SkipString();
            SkipString();
        }

        // The length and the last id; since Redis 7 also the first id, the highest deleted id and the number of entries added.
        SkipLengths(encoding == DumpType.UncountedStream ? 3 : 8);
        for (var groups = ReadLength(); groups > 0; groups--)
            SkipGroup(encoding);
        if (encoding < DumpType.StreamWithProducers)
            return;
        SkipLengths(2);
        for (var producers = ReadLength(); producers > 0; producers--)
        {
            SkipString();
            for (var records = ReadLength(); records > 0; records--)
            {
                SkipString();
                SkipLengths(2);
            }
        }

        SkipLengths(2);
    }

    private void SkipGroup(DumpType encoding)
    {
        SkipString();
        SkipLengths(encoding == DumpType.UncountedStream ? 2 : 3);
        for (var pending = ReadLength(); pending > 0; pending--)
        {
            Take(StreamId.Bytes + sizeof(long));
            ReadLength();
        }

        for (var consumers = ReadLength(); consumers > 0; consumers--)
        {
            SkipString();
            Take(encoding >= DumpType.StreamWithActivity ? 2 * sizeof(long) : sizeof(long));
            SkipIds();
        }

        if (encoding == DumpType.StreamWithReleased)
            SkipIds();
    }

    private void SkipIds()
    {
        for (var ids = ReadLength(); ids > 0; ids--)
            Take(StreamId.Bytes);
    }

    private int SizeOfNextLength() => DumpedLength.SizeOf(PeekByte()) ?? throw new InvalidDataException("a length is invalid");

    private byte PeekByte() => input.Peek() is >= 0 and var next ? (byte)next : throw new EndOfStreamException();

    private ReadOnlySpan<byte> Take(int count)
    {
        var bytes = input.Read(count);
        if (_captured.WrittenCount + count > CapturedBytesMax)
            _target = null;
        _target?.Write(bytes);
        return bytes;
    }
}
