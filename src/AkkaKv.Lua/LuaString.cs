using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace AkkaKv.Lua;

/// <summary>
/// An immutable byte string. The result of a concatenation may own spare capacity after its end. The next append writes into that capacity,
/// so <c>s = s .. x</c> in a loop costs in proportion to the appended bytes, not to the whole string.
/// </summary>
public sealed class LuaString : IEquatable<LuaString>
{
    /// <summary>Strings shorter than this get no spare capacity: appending copies them.</summary>
    private const int SpareCapacityThreshold = 128;

    internal static readonly LuaString Empty = new([]);

    private readonly byte[] _bytes;
    private bool _ownsSpareCapacity;
    private int _hash;

    /// <summary>Wraps an array without copying it. The caller must not modify the array afterwards.</summary>
    public LuaString(byte[] bytes)
        : this(bytes, bytes.Length)
    {
    }

    public LuaString(ReadOnlySpan<byte> bytes)
        : this(bytes.ToArray())
    {
    }

    /// <summary>Wraps the first <paramref name="length"/> bytes of an array.</summary>
    internal LuaString(byte[] bytes, int length)
    {
        _bytes = bytes;
        Length = length;
    }

    public int Length { get; }

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    /// <summary>The length of the array, which may have spare capacity.</summary>
    internal int Capacity => _bytes.Length;

    /// <summary>See <see cref="LiveMemory"/>. It changes only for a string that belongs to one run.</summary>
    internal int Mark { get; set; }

    /// <summary>
    /// True for a string that was made by appending in place, until a table charges for its hash. Creating any other string costs more
    /// than hashing it.
    /// </summary>
    internal bool IsHashUnpaid { get; set; }

    /// <summary>The hash, which is the same in every process. It is computed on first use and is never 0.</summary>
    internal int Hash => _hash != 0 ? _hash : _hash = HashOf(Span);

    public bool Equals(LuaString? other) =>
        ReferenceEquals(this, other) || (other is not null && Length == other.Length && Span.SequenceEqual(other.Span));

    public override bool Equals(object? obj) => Equals(obj as LuaString);

    public override int GetHashCode() => Hash;

    /// <summary>Decodes the string as UTF-8 for display. Invalid sequences are replaced.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Span);

    /// <summary>Returns the concatenation of this string and <paramref name="suffix"/>.</summary>
    internal LuaString Append(ReadOnlySpan<byte> suffix, Meter meter)
    {
        var length = Length + (long)suffix.Length;
        if (_ownsSpareCapacity && length <= _bytes.Length)
        {
            // Holders of this string never read past its end. Ownership moves so that only one string can write there.
            _ownsSpareCapacity = false;
            suffix.CopyTo(_bytes.AsSpan(Length));
            meter.ChargeMemory(Meter.StringBytes);
            return new LuaString(_bytes, (int)length) { _ownsSpareCapacity = true, IsHashUnpaid = true, Mark = meter.NewMark };
        }

        var addsSpareCapacity = Length >= SpareCapacityThreshold && Length > suffix.Length;
        var bytes = meter.NewBytes(addsSpareCapacity ? Math.Min(2 * length, Array.MaxLength) : length);
        Span.CopyTo(bytes);
        suffix.CopyTo(bytes.AsSpan(Length));
        return new LuaString(bytes, (int)length) { _ownsSpareCapacity = addsSpareCapacity, Mark = meter.NewMark };
    }

    internal int CompareTo(LuaString other) => Span.SequenceCompareTo(other.Span);

    /// <summary>
    /// Hashes eight bytes at a time. Resistance to deliberate collisions is unnecessary: a script is charged for long hash chains.
    /// </summary>
    private static int HashOf(ReadOnlySpan<byte> bytes)
    {
        const ulong Factor = 0x9E3779B97F4A7C15;
        var hash = unchecked(((ulong)bytes.Length + 1) * Factor);
        for (; bytes.Length >= 8; bytes = bytes[8..])
            hash = BitOperations.RotateLeft(unchecked((hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes)) * Factor), 29);
        var tail = 0UL;
        foreach (var value in bytes) tail = (tail << 8) | value;
        hash = unchecked((hash ^ tail) * Factor);
        hash = unchecked((hash ^ (hash >> 32)) * Factor);
        return (int)(hash >> 33) | 1;
    }
}
