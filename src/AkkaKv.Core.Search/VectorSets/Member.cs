using System.Runtime.InteropServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>The value of an element of a vector set: the stored vector, its norm as a float, and the attributes.</summary>
internal readonly ref struct Member
{
    private readonly SetFormat _format;

    /// <param name="value">
    /// No command stores a value that is too short for the format, but a backup may hold one. Its missing bytes count as zeroes.
    /// </param>
    public Member(SetFormat format, ReadOnlySpan<byte> value)
    {
        var missing = format.VectorBytes + sizeof(float) - value.Length;
        _format = format;
        Value = missing <= 0 ? value : Page.Join(value, new byte[missing]);
    }

    public ReadOnlySpan<byte> Value { get; }

    public ReadOnlySpan<byte> Vector => Value[.._format.VectorBytes];

    /// <summary>The length of the vector before it was normalized.</summary>
    public float Norm => MemoryMarshal.Read<float>(Value[_format.VectorBytes..]);

    /// <summary>Any bytes, usually a JSON object; empty if the member has none.</summary>
    public ReadOnlySpan<byte> Attributes => Value[(_format.VectorBytes + sizeof(float))..];

    /// <summary>Creates a member without attributes from a vector whose norm is finite.</summary>
    public static Member Of(SetFormat format, ReadOnlySpan<float> vector, float norm)
    {
        var value = new byte[format.VectorBytes + sizeof(float)];
        format.Encode(vector, norm, value);
        MemoryMarshal.Write(value.AsSpan(format.VectorBytes), norm);
        return new Member(format, value);
    }

    public Member With(ReadOnlySpan<byte> attributes) =>
        attributes.IsEmpty && Attributes.IsEmpty ? this : new(_format, Page.Join(Value[..^Attributes.Length], attributes));

    /// <summary>
    /// Returns the vector as VEMB shows it: with its original length, unless it is binary. A component that is not finite, which a set from
    /// Redis may have, becomes 0.
    /// </summary>
    public float[] Decode() => Decode(_format.Quantization == Quantization.Binary ? 1 : Norm);

    /// <summary>Like <see cref="Decode()"/>, but with another length.</summary>
    public float[] Decode(float norm)
    {
        var vector = new float[_format.Dimensions];
        for (var i = 0; i < vector.Length; i++)
            vector[i] = _format.ComponentOf(Value, i) * norm is var component && float.IsFinite(component) ? component : 0;
        return vector;
    }
}
