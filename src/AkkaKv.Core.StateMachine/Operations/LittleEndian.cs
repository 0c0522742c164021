using System.Buffers.Binary;

namespace AkkaKv.Core.Operations;

/// <summary>Reads and writes little-endian numbers of up to eight bytes, such as the fields of a packed C structure.</summary>
internal static class LittleEndian
{
    /// <summary>Reads the first eight bytes. Missing ones count as zero.</summary>
    public static ulong Read(ReadOnlySpan<byte> source)
    {
        if (BinaryPrimitives.TryReadUInt64LittleEndian(source, out var number)) return number;
        for (var i = 0; i < source.Length; i++) number |= (ulong)source[i] << (8 * i);
        return number;
    }

    /// <summary>Writes as many of the eight bytes as fit.</summary>
    public static void Write(Span<byte> target, ulong number)
    {
        if (BinaryPrimitives.TryWriteUInt64LittleEndian(target, number)) return;
        for (var i = 0; i < target.Length; i++) target[i] = (byte)(number >> (8 * i));
    }

    /// <summary>Consumes a field from the start of <paramref name="source"/>, which must be long enough.</summary>
    public static long Take(ref ReadOnlySpan<byte> source, int bytes = sizeof(long))
    {
        var number = (long)Read(source[..bytes]);
        source = source[bytes..];
        return number;
    }

    /// <inheritdoc cref="Take"/>
    public static double TakeDouble(ref ReadOnlySpan<byte> source) => BitConverter.Int64BitsToDouble(Take(ref source));

    /// <summary>Writes a field at the start of <paramref name="target"/>, and advances that.</summary>
    public static void Put(ref Span<byte> target, long number, int bytes = sizeof(long))
    {
        Write(target[..bytes], (ulong)number);
        target = target[bytes..];
    }

    /// <inheritdoc cref="Put"/>
    public static void PutDouble(ref Span<byte> target, double number) => Put(ref target, BitConverter.DoubleToInt64Bits(number));
}
