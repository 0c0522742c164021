using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>
/// A string item without an expiry that stores its key and value inline, as one object without references instead of three objects. This
/// saves a third of the memory of a small value, makes a lookup touch one memory location, and leaves the garbage collector fewer objects
/// to copy and no references to trace.
/// <para>
/// A .NET object has a fixed size, so there is one type per size class. The capacities leave no padding, because the fields before the
/// bytes end four bytes after a multiple of eight.
/// </para>
/// <para>
/// A new value of the same size class is written in place. An object allocated per write would live until the next write of its key and so
/// survive young collections, which would dominate the GC pauses under write load.
/// </para>
/// </summary>
internal abstract class SmallItem : Item
{
    /// <summary>The maximum length of key and value together.</summary>
    public const int BytesMax = 524;

    /// <summary>
    /// Size classes are <see cref="FineStep"/> bytes apart up to this capacity, and <see cref="CoarseStep"/> bytes apart above it.
    /// </summary>
    private const int FineMax = 268;

    private const int FineStep = 16;
    private const int CoarseStep = 64;

    private protected SmallItem(ulong hash, LogIndex version)
        : base(hash, version)
    {
    }

    /// <summary>Creates an item with a copy of the key and value. Returns null if they exceed <see cref="BytesMax"/>.</summary>
    public static SmallItem? TryCreate(ReadOnlySpan<byte> key, ulong hash, ReadOnlySpan<byte> value, LogIndex version) =>
        Capacity(key.Length + value.Length) switch
        {
            12 => new SmallItem<Bytes12>(key, hash, value, version),
            28 => new SmallItem<Bytes28>(key, hash, value, version),
            44 => new SmallItem<Bytes44>(key, hash, value, version),
            60 => new SmallItem<Bytes60>(key, hash, value, version),
            76 => new SmallItem<Bytes76>(key, hash, value, version),
            92 => new SmallItem<Bytes92>(key, hash, value, version),
            108 => new SmallItem<Bytes108>(key, hash, value, version),
            124 => new SmallItem<Bytes124>(key, hash, value, version),
            140 => new SmallItem<Bytes140>(key, hash, value, version),
            156 => new SmallItem<Bytes156>(key, hash, value, version),
            172 => new SmallItem<Bytes172>(key, hash, value, version),
            188 => new SmallItem<Bytes188>(key, hash, value, version),
            204 => new SmallItem<Bytes204>(key, hash, value, version),
            220 => new SmallItem<Bytes220>(key, hash, value, version),
            236 => new SmallItem<Bytes236>(key, hash, value, version),
            252 => new SmallItem<Bytes252>(key, hash, value, version),
            268 => new SmallItem<Bytes268>(key, hash, value, version),
            332 => new SmallItem<Bytes332>(key, hash, value, version),
            396 => new SmallItem<Bytes396>(key, hash, value, version),
            460 => new SmallItem<Bytes460>(key, hash, value, version),
            524 => new SmallItem<Bytes524>(key, hash, value, version),
            _ => null,
        };

    public sealed override Item Pin() => (Item)MemberwiseClone();

    internal sealed override Item Relocate() => (Item)MemberwiseClone();

    /// <summary>Returns the capacity of the smallest size class that holds the bytes; 0 if none does.</summary>
    private protected static int Capacity(int bytes) => bytes switch
    {
        <= FineMax => FineMax - ((FineMax - bytes) / FineStep * FineStep),
        <= BytesMax => BytesMax - ((BytesMax - bytes) / CoarseStep * CoarseStep),
        _ => 0,
    };

    [InlineArray(12)]
    private struct Bytes12
    {
        private byte _first;
    }

    [InlineArray(28)]
    private struct Bytes28
    {
        private byte _first;
    }

    [InlineArray(44)]
    private struct Bytes44
    {
        private byte _first;
    }

    [InlineArray(60)]
    private struct Bytes60
    {
        private byte _first;
    }

    [InlineArray(76)]
    private struct Bytes76
    {
        private byte _first;
    }

    [InlineArray(92)]
    private struct Bytes92
    {
        private byte _first;
    }

    [InlineArray(108)]
    private struct Bytes108
    {
        private byte _first;
    }

    [InlineArray(124)]
    private struct Bytes124
    {
        private byte _first;
    }

    [InlineArray(140)]
    private struct Bytes140
    {
        private byte _first;
    }

    [InlineArray(156)]
    private struct Bytes156
    {
        private byte _first;
    }

    [InlineArray(172)]
    private struct Bytes172
    {
        private byte _first;
    }

    [InlineArray(188)]
    private struct Bytes188
    {
        private byte _first;
    }

    [InlineArray(204)]
    private struct Bytes204
    {
        private byte _first;
    }

    [InlineArray(220)]
    private struct Bytes220
    {
        private byte _first;
    }

    [InlineArray(236)]
    private struct Bytes236
    {
        private byte _first;
    }

    [InlineArray(252)]
    private struct Bytes252
    {
        private byte _first;
    }

    [InlineArray(268)]
    private struct Bytes268
    {
        private byte _first;
    }

    [InlineArray(332)]
    private struct Bytes332
    {
        private byte _first;
    }

    [InlineArray(396)]
    private struct Bytes396
    {
        private byte _first;
    }

    [InlineArray(460)]
    private struct Bytes460
    {
        private byte _first;
    }

    [InlineArray(524)]
    private struct Bytes524
    {
        private byte _first;
    }
}

/// <summary>A <see cref="SmallItem"/> of one size class.</summary>
/// <typeparam name="TBytes">The inline array that determines the capacity.</typeparam>
internal sealed class SmallItem<TBytes> : SmallItem
    where TBytes : struct
{
    private readonly ushort _keyLength;
    private ushort _valueLength;
    private TBytes _bytes;

    public SmallItem(ReadOnlySpan<byte> key, ulong hash, ReadOnlySpan<byte> value, LogIndex version)
        : base(hash, version)
    {
        _keyLength = (ushort)key.Length;
        _valueLength = (ushort)value.Length;
        var bytes = MemoryMarshal.AsBytes(new Span<TBytes>(ref _bytes));
        key.CopyTo(bytes);
        value.CopyTo(bytes[key.Length..]);
    }

    public override ReadOnlySpan<byte> Key => MemoryMarshal.AsBytes(new ReadOnlySpan<TBytes>(in _bytes))[.._keyLength];

    public override ReadOnlySpan<byte> Value => MemoryMarshal.AsBytes(new ReadOnlySpan<TBytes>(in _bytes)).Slice(_keyLength, _valueLength);

    public override long MemoryBytes => HeapSize.TableCell + HeapSize.SmallItem + Unsafe.SizeOf<TBytes>();

    internal override long SnapshotBytes => SnapshotFormat.ItemHeaderBytes + Unsafe.SizeOf<TBytes>();

    internal override bool TryOverwrite(int length, LogIndex version, out Span<byte> value)
    {
        value = MemoryMarshal.AsBytes(new Span<TBytes>(ref _bytes));
        if (Capacity(_keyLength + length) != value.Length) return false;
        value = value.Slice(_keyLength, length);
        _valueLength = (ushort)length;
        Version = version;
        return true;
    }
}
