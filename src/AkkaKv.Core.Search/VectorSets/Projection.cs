using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>
/// The matrix of REDUCE. As in Redis 8.8, the standard one is a corner of a Hadamard matrix: an entry is negative if its row and column
/// have an odd number of bits in common. It is not stored. A restored set may have other rows.
/// </summary>
/// <param name="Rows">The header of the set, and each row that is not standard, under its number from 1.</param>
internal readonly record struct Projection(int Inputs, int Outputs, Tree Rows)
{
    public int RowBytes => Inputs * sizeof(float);

    public bool IsStandard => Rows.Count <= 1;

    /// <summary>The cost of <see cref="Apply"/>, in elements.</summary>
    public long Work => Inputs + (Rows.Bytes / Limits.ElementBytes);

    private float Magnitude => 1 / float.Sqrt(Inputs);

    public float[] Apply(ReadOnlySpan<float> vector)
    {
        // The fast Walsh-Hadamard transform. The rows that are needed repeat after a power of two, so the vector is folded to that length.
        var sums = new double[BitOperations.RoundUpToPowerOf2((uint)Outputs)];
        for (var i = 0; i < vector.Length; i++) sums[i & (sums.Length - 1)] += vector[i];
        for (var bit = 1; bit < sums.Length; bit *= 2)
        {
            for (var i = bit; i < sums.Length; i = (i + 1) | bit)
                (sums[i - bit], sums[i]) = (sums[i - bit] + sums[i], sums[i - bit] - sums[i]);
        }

        var result = new float[Outputs];
        var magnitude = Magnitude;
        var isStandard = IsStandard;
        for (var i = 0; i < result.Length; i++)
            result[i] = !isStandard && TryGetStored(i, out var row) ? VectorKernels.Dot(row, vector) : (float)(sums[i] * magnitude);
        return result;
    }

    /// <summary>Returns a vector that the standard matrix turns into the given one. Only its first components are not 0.</summary>
    /// <remarks>
    /// The square corner of the matrix is Z D Z', where Z sums over the numbers whose bits are a subset of the row's, and D has -2 to the
    /// power of the number of bits. Each factor is inverted in turn.
    /// </remarks>
    public float[] Invert(ReadOnlySpan<float> projected)
    {
        var (terms, magnitude) = (new double[Outputs], Magnitude);
        for (var i = 0; i < Outputs; i++) terms[i] = (double)projected[i] / magnitude;
        for (var bit = 1; bit < Outputs; bit *= 2)
        {
            for (var i = bit; i < Outputs; i = (i + 1) | bit) terms[i] = (terms[i - bit] - terms[i]) / 2;
        }

        for (var bit = 1; bit < Outputs; bit *= 2)
        {
            for (var i = bit; i < Outputs; i = (i + 1) | bit) terms[i - bit] -= terms[i];
        }

        var vector = new float[Inputs];
        for (var i = 0; i < Outputs; i++) vector[i] = (float)terms[i];
        return vector;
    }

    /// <summary>Fills <see cref="RowBytes"/> bytes with a row.</summary>
    public void CopyRow(int number, Span<byte> target)
    {
        var entries = MemoryMarshal.Cast<byte, float>(target[..RowBytes]);
        var magnitude = Magnitude;
        if (TryGetStored(number, out var row)) row.CopyTo(entries);
        else for (var i = 0; i < Inputs; i++) entries[i] = BitOperations.PopCount((uint)(number & i)) % 2 == 0 ? magnitude : -magnitude;
    }

    /// <summary>Returns the projection with the rows of a matrix that differ from its own.</summary>
    public Projection With(ReadOnlySpan<byte> matrix)
    {
        var (rows, own) = (Rows, new byte[RowBytes]);
        Span<byte> key = stackalloc byte[sizeof(int)];
        for (var i = 0; i < Outputs; i++, matrix = matrix[RowBytes..])
        {
            CopyRow(i, own);
            BinaryPrimitives.WriteInt32BigEndian(key, i + 1);
            if (!matrix.StartsWith(own)) rows = rows.Put(key, matrix[..RowBytes], writer: null);
        }

        return this with { Rows = rows };
    }

    private bool TryGetStored(int number, out ReadOnlySpan<float> row)
    {
        Span<byte> key = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, number + 1);
        var isFound = Rows.TryGet(key, out var bytes) && bytes.Length == RowBytes;
        row = MemoryMarshal.Cast<byte, float>(bytes);
        return isFound;
    }
}
