using static AkkaKv.Core.Operations.LittleEndian;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The dimensions of a count-min sketch.</summary>
/// <param name="Width">The number of 32-bit counters in a row.</param>
/// <param name="Depth">The number of rows.</param>
/// <param name="Count">The sum of all increments.</param>
internal readonly record struct CountMinHeader(long Width, long Depth, long Count = 0)
{
    private const int EncodedBytes = 3 * sizeof(long);

    public bool IsValid => Width > 0 && Depth > 0 && Width <= SparseLimits.SketchBytesMax / sizeof(uint) / Depth;

    /// <summary>The counters, row by row.</summary>
    public Region Counters => new(1, Width * Depth * sizeof(uint));

    public static CountMinHeader Of(SparseValue value) => Parse(value.Header) ?? new(Width: 1, Depth: 1);

    /// <summary>Decodes a header that is not trusted. Returns null if it is invalid.</summary>
    public static CountMinHeader? Parse(ReadOnlySpan<byte> bytes) =>
        bytes.Length == EncodedBytes && new CountMinHeader(Take(ref bytes), Take(ref bytes), Take(ref bytes)) is { IsValid: true } header
            ? header
            : null;

    public byte[] Encode()
    {
        var bytes = new byte[EncodedBytes];
        var rest = bytes.AsSpan();
        foreach (var number in (ReadOnlySpan<long>)[Width, Depth, Count]) Put(ref rest, number);
        return bytes;
    }
}
