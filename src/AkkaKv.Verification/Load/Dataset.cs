using System.Buffers.Binary;
using System.Diagnostics;

namespace AkkaKv.Verification.Load;

/// <summary>
/// The keys of a run and the versions written to them, so that every value read can be verified. A value has a header with its run, key and
/// version, followed by a slice of a fixed pattern that the key and version select.
/// </summary>
internal sealed class Dataset
{
    /// <summary>The size of a value's header, in bytes.</summary>
    public const int ValueBytesMin = 10;

    /// <summary>Length of every key in bytes: "key:" and ten digits.</summary>
    public const int KeyBytes = 14;

    internal const int Digits = 10;

    private const int Shifts = 256;

    private readonly byte[] _pattern;
    private readonly bool _variesLength;
    private int[] _versions;
    private readonly ushort _run = (ushort)Stopwatch.GetTimestamp();

    /// <param name="keys">The number of keys.</param>
    /// <param name="valueBytes">The length of a value, or the mean length.</param>
    /// <param name="variesLength">
    /// Whether lengths are spread evenly from a quarter to seven quarters of the mean. Only <see cref="SessionWire"/> supports that.
    /// </param>
    public Dataset(int keys, int valueBytes, bool variesLength = false)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keys, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(valueBytes, variesLength ? 4 * ValueBytesMin : ValueBytesMin);
        ValueBytes = valueBytes;
        _variesLength = variesLength;
        _versions = new int[keys];
        _pattern = new byte[ValueBytesMax + Shifts];
        new Random(1).NextBytes(_pattern);
    }

    public int Keys => _versions.Length;

    /// <summary>The mean length of a value.</summary>
    public int ValueBytes { get; }

    public int ValueBytesMax => _variesLength ? (2 * ValueBytes) - (ValueBytes / 4) : ValueBytes;

    /// <summary>The number of keys, counted from key 0, that were written at least once. The next fill starts at this key.</summary>
    public int Written { get; set; }

    /// <summary>Whether every key was written, in which case a nil reply is an error.</summary>
    public bool IsFilled => Written == Keys;

    /// <summary>Adds keys. Must not be called during a run.</summary>
    /// <param name="keys">The new total.</param>
    public void Grow(int keys)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keys, Keys);
        Array.Resize(ref _versions, keys);
    }

    /// <summary>Allocates the version for the next write of a key. Reads may return this version from now on.</summary>
    public int NextVersion(int key) => Interlocked.Increment(ref _versions[key]);

    public static void WriteKey(Span<byte> target, int key)
    {
        "key:"u8.CopyTo(target);
        WriteDigits(target[(KeyBytes - Digits)..], key);
    }

    /// <summary>Writes the last <see cref="Digits"/> digits of a non-negative number.</summary>
    internal static void WriteDigits(Span<byte> target, long number)
    {
        for (var i = Digits - 1; i >= 0; i--, number /= 10)
            target[i] = (byte)('0' + (number % 10));
    }

    /// <summary>Returns the length of one version of a key's value.</summary>
    public int LengthOf(int key, int version)
    {
        if (!_variesLength)
            return ValueBytes;
        var lengths = (2 * (ValueBytesMax - ValueBytes)) + 1;
        return ValueBytesMax - (int)(KeyChooser.Mix(((ulong)key << 32) | (uint)version) % (ulong)lengths);
    }

    public void WriteValue(Span<byte> target, int key, int version)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(target, _run);
        BinaryPrimitives.WriteInt32LittleEndian(target[2..], key);
        BinaryPrimitives.WriteInt32LittleEndian(target[6..], version);
        Filler(key, version).CopyTo(target[ValueBytesMin..]);
    }

    /// <summary>
    /// Returns whether this value was written to this key: a version that this run has allocated, or any version from an earlier run.
    /// </summary>
    public bool WasWritten(ReadOnlySpan<byte> value, int key)
    {
        if (value.Length < ValueBytesMin || BinaryPrimitives.ReadInt32LittleEndian(value[2..]) != key)
            return false;

        var version = BinaryPrimitives.ReadInt32LittleEndian(value[6..]);
        var isOfThisRun = BinaryPrimitives.ReadUInt16LittleEndian(value) == _run;
        return version >= 1
            && (!isOfThisRun || version <= Volatile.Read(ref _versions[key]))
            && value[ValueBytesMin..].SequenceEqual(Filler(key, version));
    }

    private ReadOnlySpan<byte> Filler(int key, int version) =>
        _pattern.AsSpan(((key * 31) + version) & (Shifts - 1), LengthOf(key, version) - ValueBytesMin);
}
