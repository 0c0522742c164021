using System.Buffers.Binary;
using System.Buffers.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>An RDB string: length-prefixed bytes, an integer of one, two or four bytes, or LZF-compressed data.</summary>
internal readonly ref struct DumpedString
{
    /// <summary>The longest useful string: the longest value, with the framing of a listpack around it.</summary>
    public const int LengthMax = Limits.UploadBytesMax;

    private const byte Number8 = 0xC0;
    private const byte Number16 = 0xC1;
    private const byte Number32 = 0xC2;
    private const byte Compressed = 0xC3;

    private readonly ReadOnlySpan<byte> _bytes;
    private readonly byte _code;

    private DumpedString(byte code, ReadOnlySpan<byte> bytes, int length)
    {
        _code = code;
        _bytes = bytes;
        Length = length;
    }

    /// <summary>The decoded length in bytes. For an integer, an upper bound.</summary>
    public int Length { get; }

    public bool IsCompressed => _code == Compressed;

    /// <summary>Writes a string in its shortest uncompressed encoding and returns the number of bytes written.</summary>
    /// <param name="target">Must hold the string plus <see cref="DumpedLength.BytesMax"/> bytes.</param>
    public static int Write(Span<byte> target, ReadOnlySpan<byte> value)
    {
        if (RespNumber.TryParse(value, out var number) && number is >= int.MinValue and <= int.MaxValue)
        {
            var bytes = number is >= sbyte.MinValue and <= sbyte.MaxValue ? 1 : number is >= short.MinValue and <= short.MaxValue ? 2 : 4;
            Span<byte> all = stackalloc byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(all, (int)number);
            target[0] = bytes == 1 ? Number8 : bytes == 2 ? Number16 : Number32;
            all[..bytes].CopyTo(target[1..]);
            return 1 + bytes;
        }

        var header = DumpedLength.Write(target, (ulong)value.Length);
        value.CopyTo(target[header..]);
        return header + value.Length;
    }

    /// <summary>Consumes a string from the start of <paramref name="source"/>. Compressed data is not validated yet.</summary>
    /// <param name="features">Decide whether a compressed string may have more than 64 MiB.</param>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out DumpedString text, Features features)
    {
        text = default;
        if (source.IsEmpty) return false;
        var code = source[0];
        var (bytes, length) = (0UL, 0UL);
        if (code is Number8 or Number16 or Number32)
        {
            (bytes, length) = (1UL << (code - Number8), RespNumber.DigitsMax);
            source = source[1..];
        }
        else if (code == Compressed)
        {
            source = source[1..];
            if (!DumpedLength.TryRead(ref source, out bytes) || !DumpedLength.TryRead(ref source, out length)) return false;
        }
        else
        {
            if (!DumpedLength.TryRead(ref source, out bytes)) return false;
            (code, length) = (0, bytes);
        }

        // Only a compressed string needs a limit, because its length is not backed by bytes of the payload.
        var unpackedMax = features.LoadsAnyItem ? (ulong)LengthMax : Limits.ValueBytesMax;
        if (bytes > (ulong)source.Length || length > Math.Max(bytes, unpackedMax)) return false;
        text = new DumpedString(code, source[..(int)bytes], (int)length);
        source = source[(int)bytes..];
        return true;
    }

    /// <summary>Returns true if the data decompresses to the declared length. Does not allocate.</summary>
    public bool IsValid() => _code != Compressed || Lzf.TryDecompress(_bytes, default, Length, validateOnly: true);

    /// <summary>Decodes the string; returns false if it is corrupt. A plain string is not copied.</summary>
    public bool TryOpen(out ReadOnlySpan<byte> value, DumpMeter? meter = null)
    {
        value = _bytes;
        if (_code == 0) return true;
        if (_code == Compressed && Length > (long)Lzf.ExpansionMax * _bytes.Length) return false;
        meter?.AddUnpacked(Length);
        var decoded = new byte[Length];
        value = decoded;
        if (_code == Compressed) return Lzf.TryDecompress(_bytes, decoded, Length, validateOnly: false);

        var number = _code == Number8 ? (sbyte)_bytes[0]
            : _code == Number16 ? BinaryPrimitives.ReadInt16LittleEndian(_bytes)
            : BinaryPrimitives.ReadInt32LittleEndian(_bytes);
        Utf8Formatter.TryFormat(number, decoded, out var digits);
        value = decoded.AsSpan(0, digits);
        return true;
    }
}
