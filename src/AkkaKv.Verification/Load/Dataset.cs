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
    private int[] _versions;
    private readonly ushort _run = (ushort)Stopwatch.GetTimestamp();

    public Dataset(int keys, int valueBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keys, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(valueBytes, ValueBytesMin);
        ValueBytes = valueBytes;
        _versions = new int[keys];
        _pattern = new byte[valueBytes + Shifts];
        new Random(1).NextBytes(_pattern);
    }

    public int Keys => _versions.Length;

    public int ValueBytes { get; }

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
        if (value.Length != ValueBytes || BinaryPrimitives.ReadInt32LittleEndian(value[2..]) != key)
            return false;

        var version = BinaryPrimitives.ReadInt32LittleEndian(value[6..]);
        var isOfThisRun = BinaryPrimitives.ReadUInt16LittleEndian(value) == _run;
        return version >= 1
            && (!isOfThisRun || version <= Volatile.Read(ref _versions[key]))
            && value[ValueBytesMin..].SequenceEqual(Filler(key, version));
    }

    private ReadOnlySpan<byte> Filler(int key, int version) =>
        _pattern.AsSpan(((key * 31) + version) & (Shifts - 1), ValueBytes - ValueBytesMin);
}
