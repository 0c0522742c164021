using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.Search;

// The members of these enums are named as in FT.CREATE. Their numbers are stored.
internal enum VectorAlgorithm : byte
{
    Flat,
    Hnsw,
}

internal enum ComponentType : byte
{
    Float32,
    Float64,
    Float16,
    BFloat16,
    Int8,
    UInt8,
}

internal enum DistanceMetric : byte
{
    /// <summary>The square of the Euclidean distance.</summary>
    L2,

    /// <summary>One minus the inner product.</summary>
    Ip,
    Cosine,
}

/// <summary>
/// The vectors of a field. The index holds their components as doubles for <see cref="ComponentType.Float64"/>, and as floats for all other
/// types. For the cosine distance it holds them with the length 1.
/// </summary>
internal sealed record VectorFormat(VectorAlgorithm Algorithm, ComponentType Type, int Dimensions, DistanceMetric Metric) : IVectorSpace
{
    public const int DimensionsMax = 32 * 1024;
    public const int LinksMax = 4096;

    /// <summary>The number of neighbours of a node in the graph, which FT.CREATE calls M.</summary>
    public int Links { get; init; } = 16;

    public int EfConstruction { get; init; } = 200;

    public int EfRuntime { get; init; } = 10;

    public double Epsilon { get; init; } = 0.01;

    /// <summary>Null unless the field was declared as SVS-VAMANA.</summary>
    public VamanaOptions? Vamana { get; init; }

    /// <summary>The length of a vector in a hash or in a query.</summary>
    public int BlobBytes => Dimensions * Type switch
    {
        ComponentType.Float64 => sizeof(double),
        ComponentType.Float32 => sizeof(float),
        ComponentType.Float16 or ComponentType.BFloat16 => sizeof(short),
        _ => 1,
    };

    /// <summary>The length of a vector in the index.</summary>
    public int StoredBytes => Dimensions * (IsWide ? sizeof(double) : sizeof(float));

    int IVectorSpace.VectorBytes => StoredBytes;

    private bool IsWide => Type == ComponentType.Float64;

    ReadOnlySpan<byte> IVectorSpace.VectorsIn(ReadOnlySpan<byte> value) => value;

    /// <summary>Converts a vector of <see cref="BlobBytes"/> bytes. Returns false if a component is not finite.</summary>
    public bool TryConvert(ReadOnlySpan<byte> blob, Span<byte> stored)
    {
        if (Type is ComponentType.Float32 or ComponentType.Float64) blob.CopyTo(stored);
        else for (var i = 0; i < Dimensions; i++) Set(stored, i, NarrowComponent(blob, i));
        return TryFinish(stored);
    }

    /// <summary>Sets a component of a stored vector, rounded to the field's type. <see cref="TryFinish"/> must follow.</summary>
    public void Set(Span<byte> stored, int index, double value)
    {
        if (IsWide) MemoryMarshal.Cast<byte, double>(stored)[index] = value;
        else MemoryMarshal.Cast<byte, float>(stored)[index] = Round((float)value);
    }

    /// <summary>Completes a vector whose components have been set. Returns false if one is not finite.</summary>
    public bool TryFinish(Span<byte> stored) =>
        IsWide ? TryFinish(MemoryMarshal.Cast<byte, double>(stored)) : TryFinish(MemoryMarshal.Cast<byte, float>(stored));

    /// <summary>Returns the distance of two vectors in the index's form. It is infinite if it overflows.</summary>
    public double Distance(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => IsWide
        ? Distance(MemoryMarshal.Cast<byte, double>(one), MemoryMarshal.Cast<byte, double>(other))
        : Distance(MemoryMarshal.Cast<byte, float>(one), MemoryMarshal.Cast<byte, float>(other));

    private double Distance<T>(ReadOnlySpan<T> one, ReadOnlySpan<T> other)
        where T : struct, IFloatingPointIeee754<T>
    {
        var distance = Metric == DistanceMetric.L2 ? VectorKernels.SquaredDistance(one, other) : T.One - VectorKernels.Dot(one, other);
        return T.IsNaN(distance) ? double.PositiveInfinity : double.CreateTruncating(distance);
    }

    private bool TryFinish<T>(Span<T> vector)
        where T : struct, IFloatingPointIeee754<T>
    {
        var largest = T.Zero;
        foreach (var component in vector) largest = T.Max(largest, T.Abs(component));
        if (!T.IsFinite(largest) || Metric != DistanceMetric.Cosine || T.IsZero(largest)) return T.IsFinite(largest);

        // A power of two scales without rounding, and keeps the sum of squares within range.
        var exponent = T.ILogB(largest);
        foreach (ref var component in vector) component = T.ScaleB(component, -exponent);
        var length = T.Sqrt(VectorKernels.Dot<T>(vector, vector));
        foreach (ref var component in vector) component /= length;
        return true;
    }

    private float NarrowComponent(ReadOnlySpan<byte> blob, int index) => Type switch
    {
        ComponentType.Float16 => (float)BinaryPrimitives.ReadHalfLittleEndian(blob[(2 * index)..]),
        ComponentType.BFloat16 => BitConverter.Int32BitsToSingle(BinaryPrimitives.ReadUInt16LittleEndian(blob[(2 * index)..]) << 16),
        ComponentType.Int8 => (sbyte)blob[index],
        _ => blob[index],
    };

    /// <summary>A number that the type cannot hold becomes NaN.</summary>
    private float Round(float value) => Type switch
    {
        ComponentType.Float16 => (float)(Half)value,
        ComponentType.BFloat16 when BitConverter.SingleToInt32Bits(value) is var bits && float.IsFinite(value) =>
            BitConverter.Int32BitsToSingle((bits + 0x7FFF + ((bits >> 16) & 1)) & ~0xFFFF),
        ComponentType.Int8 => value is >= sbyte.MinValue and <= sbyte.MaxValue ? float.Truncate(value) : float.NaN,
        ComponentType.UInt8 => value is >= 0 and <= byte.MaxValue ? float.Truncate(value) : float.NaN,
        _ => value,
    };
}
