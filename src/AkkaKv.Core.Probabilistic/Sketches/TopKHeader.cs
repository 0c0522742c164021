using AkkaKv.Core.Operations;
using static AkkaKv.Core.Operations.LittleEndian;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The parameters of a top-k sketch.</summary>
/// <param name="K">The number of items in the list.</param>
/// <param name="Width">The number of counters in a row.</param>
/// <param name="Depth">The number of rows.</param>
/// <param name="Decay">Another item decrements a counter with a probability of this number to the power of the count.</param>
internal readonly record struct TopKHeader(long K, long Width = 8, long Depth = 7, double Decay = 0.9)
{
    public const int KMax = 1_000_000;

    /// <summary>The total length of the items in the list. With the counters and the heap, they must fit into a DUMP payload.</summary>
    public const int ItemsBytesMax = SparseLimits.SketchBytesMax / 2;

    /// <summary>The number of the region whose elements are the items of the list, each under its position in the heap.</summary>
    public const int ItemsRegion = 3;

    private const int EncodedBytes = 4 * sizeof(long);

    public bool IsValid => K is > 0 and <= KMax && Width > 0 && Depth > 0 && Width <= SparseLimits.SketchBytesMax / sizeof(ulong) / Depth
        && Decay is > 0 and <= 1;

    /// <summary>The longest item. The limit does not depend on the other items, so that a sketch never stops counting.</summary>
    public int ItemBytesMax => (int)(ItemsBytesMax / K);

    /// <summary>The <see cref="TopKCounter"/> words, row by row.</summary>
    public Region Counters => new(1, Width * Depth * sizeof(ulong));

    /// <summary>The <see cref="TopKCounter"/> words of the list, as a binary min-heap. Vacant positions have the count 0.</summary>
    public Region Heap => new(2, K * sizeof(ulong));

    public static TopKHeader Of(SparseValue value) => Parse(value.Header) ?? new(K: 1);

    /// <summary>Decodes a header that is not trusted. Returns null if it is invalid.</summary>
    public static TopKHeader? Parse(ReadOnlySpan<byte> bytes) => bytes.Length == EncodedBytes
        && new TopKHeader(Take(ref bytes), Take(ref bytes), Take(ref bytes), TakeDouble(ref bytes)) is { IsValid: true } header
            ? header
            : null;

    public static ulong KeyOfItem(int position) => new Region(ItemsRegion, Length: 0).KeyOf(position);

    /// <summary>Gets the item at a position of the heap. Returns false if the position is vacant.</summary>
    public bool TryGetItem(SparseValue value, int position, out ReadOnlySpan<byte> item) =>
        value.TryGet(KeyOfItem(position), out item) && item.Length <= ItemBytesMax;

    public byte[] Encode()
    {
        var bytes = new byte[EncodedBytes];
        var rest = bytes.AsSpan();
        foreach (var number in (ReadOnlySpan<long>)[K, Width, Depth]) Put(ref rest, number);
        PutDouble(ref rest, Decay);
        return bytes;
    }
}

/// <summary>A count, and the fingerprint of the item that it belongs to.</summary>
internal readonly record struct TopKCounter(uint Fingerprint, uint Count)
{
    private const uint FingerprintSeed = 1919;

    public ulong Word => ((ulong)Count << 32) | Fingerprint;

    public static TopKCounter Of(ulong word) => new((uint)word, (uint)(word >> 32));

    public static uint FingerprintOf(ReadOnlySpan<byte> item) => Murmur.Hash32(item, FingerprintSeed);
}
