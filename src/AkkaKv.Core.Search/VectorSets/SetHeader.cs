using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>
/// What a vector set stores beside its members. The first auxiliary element has the format, the input dimensions and the number of members
/// with attributes. Any others are rows of the <see cref="VectorSets.Projection"/>.
/// </summary>
internal sealed record SetHeader : ICollectionIndex, IVectorCollection
{
    private const int EncodedBytes = (4 * sizeof(int)) + 1 + sizeof(long);
    private const int ObjectBytes = 120;

    /// <summary>The header of a page and its entry in the parent node. No element needs more than one page.</summary>
    private const int PageOverheadBytes = 72;

    private SetHeader(SetFormat format, int inputDimensions) => (Format, InputDimensions) = (format, inputDimensions);

    /// <summary>The header of a missing key, and of a staged set whose own has not arrived.</summary>
    public static SetHeader Absent { get; } = new(new SetFormat(1, Quantization.Int8, SetFormat.LinksDefault, SetFormat.EfDefault), 0);

    public SetFormat Format { get; }

    /// <summary>The dimensions of a vector before REDUCE; 0 if the set has no projection.</summary>
    public int InputDimensions { get; }

    /// <summary>The number of members that have attributes.</summary>
    public long AttributeCount { get; private init; }

    public Tree AuxiliaryElements { get; private init; }

    public long MemoryBytes { get; private init; }

    /// <summary>The projection of a set whose <see cref="InputDimensions"/> are not 0.</summary>
    public Projection Projection => new(InputDimensions, Format.Dimensions, AuxiliaryElements);

    IVectorSpace IVectorCollection.Space => Format;

    private static ReadOnlySpan<byte> Key => [0, 0, 0, 0];

    public static bool IsValid(SetFormat format, long inputDimensions) =>
        format.IsValid && (inputDimensions == 0 || (inputDimensions >= format.Dimensions && inputDimensions <= SetFormat.DimensionsMax));

    /// <summary>Creates the header of an empty set.</summary>
    /// <param name="rows">The rows of the projection that are not the standard ones.</param>
    public static SetHeader Of(SetFormat format, int inputDimensions, Tree rows = default) =>
        new SetHeader(format, inputDimensions).Encode(rows, attributeCount: 0);

    /// <summary>Reads valid auxiliary elements.</summary>
    public static SetHeader Of(Tree auxiliary) =>
        (auxiliary.TryGet(Key, out var value) ? Decode(value)! : Absent) with { AuxiliaryElements = auxiliary };

    public static bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.SequenceEqual(Key) ? Decode(value) is not null : key.Length == Key.Length;

    public SetHeader WithMoreAttributes(long members) =>
        members == 0 ? this : Encode(AuxiliaryElements, Math.Max(0, AttributeCount + members));

    /// <summary>Returns the header with the memory estimate for a set's elements; null if it has nothing to store.</summary>
    public SetHeader? For(Tree elements)
    {
        if (AuxiliaryElements.IsEmpty) return null;
        var count = elements.Count;
        var graph = HnswGraph.BytesOf(Format, count);

        // The estimate of a tree assumes elements that are shorter than a page.
        var surplus = Math.Max(0, Tree.HeapBytesOf(elements.Bytes) - elements.Bytes - (count * PageOverheadBytes));
        return this with { MemoryBytes = ObjectBytes + Tree.HeapBytesOf(AuxiliaryElements.Bytes) + graph - surplus };
    }

    private static SetHeader? Decode(ReadOnlySpan<byte> value)
    {
        if (value.Length != EncodedBytes) return null;
        var format = new SetFormat(
            TakeInt32(ref value), (Quantization)LittleEndian.Take(ref value, 1), TakeInt32(ref value), TakeInt32(ref value));
        var header = new SetHeader(format, TakeInt32(ref value)) { AttributeCount = LittleEndian.Take(ref value) };
        return IsValid(format, header.InputDimensions) && header.AttributeCount >= 0 ? header : null;
    }

    private static int TakeInt32(ref ReadOnlySpan<byte> value) => (int)LittleEndian.Take(ref value, sizeof(int));

    private SetHeader Encode(Tree auxiliary, long attributeCount)
    {
        Span<byte> value = stackalloc byte[EncodedBytes];
        var rest = value;
        LittleEndian.Put(ref rest, Format.Dimensions, sizeof(int));
        LittleEndian.Put(ref rest, (long)Format.Quantization, 1);
        LittleEndian.Put(ref rest, Format.Links, sizeof(int));
        LittleEndian.Put(ref rest, Format.EfConstruction, sizeof(int));
        LittleEndian.Put(ref rest, InputDimensions, sizeof(int));
        LittleEndian.Put(ref rest, attributeCount);
        return this with { AttributeCount = attributeCount, AuxiliaryElements = auxiliary.Put(Key, value, writer: null) };
    }
}
