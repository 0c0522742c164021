using System.Runtime.InteropServices;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>How a set stores the components of its vectors. The numbers are stored, and are those of Redis's RDB encoding.</summary>
internal enum Quantization : byte
{
    /// <summary>A float for each component.</summary>
    None,

    /// <summary>A signed byte for each component, then the float that 127 stands for.</summary>
    Int8,

    /// <summary>A bit for each component, which is set if that is positive, in words of 64 bits.</summary>
    Binary,
}

/// <summary>The parameters of a vector set, which its first VADD fixes. Vectors are stored with the length 1, and quantized.</summary>
/// <param name="Links">The number of neighbours of a node in the graph, which VADD calls M.</param>
internal sealed record SetFormat(int Dimensions, Quantization Quantization, int Links, int EfConstruction) : IVectorSpace
{
    public const int DimensionsMax = 64 * 1024;
    public const int LinksMin = 4;
    public const int LinksDefault = 16;
    public const int EfDefault = 200;
    public const int EfMax = 1_000_000;
    public const float DistanceMax = 2;

    /// <summary>The length of a stored vector, with which the value of an element begins.</summary>
    public int VectorBytes => ComponentBytes + (Quantization == Quantization.Int8 ? sizeof(float) : 0);

    /// <summary>The length of a stored vector without its range.</summary>
    public int ComponentBytes => Quantization switch
    {
        Quantization.None => Dimensions * sizeof(float),
        Quantization.Int8 => Dimensions,
        _ => (Dimensions + 63) / 64 * sizeof(ulong),
    };

    public bool IsValid => Dimensions is > 0 and <= DimensionsMax && Quantization <= Quantization.Binary
        && Links is >= LinksMin and <= VectorFormat.LinksMax && EfConstruction is > 0 and <= EfMax;

    /// <summary>The name of the quantization in replies.</summary>
    public ReadOnlySpan<byte> QuantizationName =>
        Quantization == Quantization.None ? "f32"u8 : Quantization == Quantization.Int8 ? "int8"u8 : "bin"u8;

    /// <summary>Returns the score that replies show for a distance: 1 for the same direction, and 0 for the opposite one.</summary>
    public static double ScoreOf(double distance) => 1 - (distance / DistanceMax);

    /// <summary>Returns the cosine distance of two stored vectors. It is from 0 to 2 for any bytes, and the same on every CPU.</summary>
    /// <param name="one">At least <see cref="VectorBytes"/> bytes.</param>
    /// <param name="other">At least <see cref="VectorBytes"/> bytes.</param>
    public float Distance(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var length = ComponentBytes;
        var distance = Quantization switch
        {
            Quantization.Int8 => 1 - (QuantizedKernels.Dot(one[..length], other[..length]) * (StepOf(one) * StepOf(other))),
            Quantization.None =>
                1 - VectorKernels.Dot(MemoryMarshal.Cast<byte, float>(one[..length]), MemoryMarshal.Cast<byte, float>(other[..length])),
            _ => QuantizedKernels.CountDifferentBits(one[..length], other[..length]) * DistanceMax / Dimensions,
        };
        return distance < 0 ? 0 : distance < DistanceMax ? distance : DistanceMax;
    }

    double IVectorSpace.Distance(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => Distance(one, other);

    /// <summary>A value from a backup may be too short, see <see cref="Member"/>. Only a scan finds that.</summary>
    public ReadOnlySpan<byte> VectorsIn(ReadOnlySpan<byte> value) => value.Length < VectorBytes ? [] : value[..VectorBytes];

    /// <summary>Returns the largest magnitude of a component in a stored vector of bytes.</summary>
    public float RangeOf(ReadOnlySpan<byte> stored) => MemoryMarshal.Read<float>(stored[Dimensions..]);

    /// <summary>Normalizes and quantizes a vector whose <see cref="NormOf"/> is finite.</summary>
    public void Encode(ReadOnlySpan<float> vector, float norm, Span<byte> stored)
    {
        if (Quantization == Quantization.None)
        {
            for (var i = 0; i < vector.Length; i++) MemoryMarshal.Write(stored[(i * sizeof(float))..], vector[i] / norm);
        }
        else if (Quantization == Quantization.Int8)
        {
            var largest = 0f;
            foreach (var component in vector) largest = Math.Max(largest, Math.Abs(component));
            var scale = largest == 0 ? 0 : sbyte.MaxValue / (largest / norm);
            for (var i = 0; i < vector.Length; i++)
                stored[i] = (byte)(int)float.Round(vector[i] / norm * scale, MidpointRounding.AwayFromZero);
            MemoryMarshal.Write(stored[Dimensions..], largest / norm);
        }
        else
        {
            stored[..VectorBytes].Clear();
            for (var i = 0; i < vector.Length; i++) stored[i / 8] |= (byte)((vector[i] > 0 ? 1 : 0) << (i % 8));
        }
    }

    /// <summary>Returns a component of a stored vector. That of a binary one is 1 or -1.</summary>
    public float ComponentOf(ReadOnlySpan<byte> stored, int index) => Quantization switch
    {
        Quantization.None => MemoryMarshal.Read<float>(stored[(index * sizeof(float))..]),
        Quantization.Int8 => (sbyte)stored[index] * RangeOf(stored) / sbyte.MaxValue,
        _ => ((stored[index / 8] >> (index % 8)) & 1) == 0 ? -1 : 1,
    };

    /// <summary>Returns the length of a vector; 1 if it is zero. It is not finite if a component is not, or if no float holds it.</summary>
    public static float NormOf(ReadOnlySpan<float> vector)
    {
        // A sum of floats gives the digits that Redis reports for a short vector.
        var sum = 0f;
        foreach (var component in vector) sum += component * component;
        if (float.IsNormal(sum)) return float.Sqrt(sum);

        var wide = 0.0;
        foreach (double component in vector) wide += component * component;
        return wide == 0 ? 1 : (float)Math.Sqrt(wide);
    }

    private float StepOf(ReadOnlySpan<byte> stored) => RangeOf(stored) / sbyte.MaxValue;
}
