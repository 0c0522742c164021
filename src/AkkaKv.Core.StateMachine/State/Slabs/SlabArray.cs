using System.Numerics;
using System.Runtime.CompilerServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// A list of equally long blocks that grows and shrinks at its end, one slab at a time, so that no resize causes a pause. Only the first
/// slab starts small, and is replaced by a copy when it doubles or halves. There is one writer; any thread may call
/// <see cref="TryLocate"/>.
/// </summary>
/// <param name="blockLength">The number of elements in a block.</param>
internal sealed class SlabArray<T>(int blockLength)
{
    /// <summary>A full slab has at least half of this size. That puts it on the large object heap, where it is never moved.</summary>
    public const int SlabBytesMax = 176 * 1024;

    /// <summary>The binary logarithm of the number of blocks in a full slab.</summary>
    private readonly int _shift = BitOperations.Log2((uint)(SlabBytesMax / (blockLength * Unsafe.SizeOf<T>())));

    private T[]?[] _slabs = new T[]?[1];

    /// <summary>The number of blocks that the slabs can hold.</summary>
    private long _capacity;

    public int Count { get; private set; }

    /// <summary>The size of all slabs, in bytes.</summary>
    public long CapacityBytes => _capacity * blockLength * Unsafe.SizeOf<T>();

    /// <summary>True until the first slab has its full size.</summary>
    public bool HasSmallSlab => _capacity < BlocksPerSlab;

    private int BlocksPerSlab => 1 << _shift;

    /// <summary>Returns a block. The span is valid until <see cref="Count"/> changes.</summary>
    public Span<T> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _slabs[index >> _shift].AsSpan(OffsetOf(index), blockLength);
    }

    /// <summary>Finds a block. Returns false if it has been removed, and its slab with it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryLocate(int index, out T[] slab, out int offset)
    {
        var slabs = Volatile.Read(ref _slabs);
        var number = index >> _shift;
        var found = number < slabs.Length ? Volatile.Read(ref slabs[number]) : null;
        slab = found ?? [];
        offset = OffsetOf(index);

        // Only the first slab can be short. The length of another is in a cache line of its own, for which a prefetch must not wait.
        return found is not null && (number > 0 || offset + blockLength <= found.Length);
    }

    /// <summary>Prefetches the start of a block into the CPU cache, if the block exists. For any thread.</summary>
    public void Prefetch(int index)
    {
        if (TryLocate(index, out var slab, out var offset)) CpuCache.PrefetchElement(slab, offset * Unsafe.SizeOf<T>());
    }

    /// <summary>Appends a block with undefined contents, and returns its index.</summary>
    public int Add()
    {
        if (Count == _capacity && HasSmallSlab) ResizeFirstSlab(Math.Max(1, 2 * Count));
        else if (Count == _capacity) AddSlab();
        return Count++;
    }

    /// <summary>Removes the last block. Some capacity remains, so that alternating calls do not allocate.</summary>
    public void RemoveLast()
    {
        Count--;
        if (_capacity > BlocksPerSlab)
        {
            if (_capacity - Count < BlocksPerSlab + (BlocksPerSlab / 2)) return;
            _capacity -= BlocksPerSlab;
            Volatile.Write(ref _slabs[_capacity >> _shift], null);
        }
        else if (_capacity > 1 && 4L * Count < _capacity)
        {
            ResizeFirstSlab((int)_capacity / 2);
        }
    }

    /// <summary>Replaces the slab of a block with a copy, so that whoever holds the old one sees no further change.</summary>
    /// <returns>The index of the slab's first block.</returns>
    public int Detach(int index)
    {
        Volatile.Write(ref _slabs[index >> _shift], [.. _slabs[index >> _shift]!]);
        return index & -BlocksPerSlab;
    }

    private int OffsetOf(int index) => (index & (BlocksPerSlab - 1)) * blockLength;

    private void AddSlab()
    {
        var (slabs, number) = (_slabs, Count >> _shift);
        if (number == slabs.Length) Array.Resize(ref slabs, 2 * number);
        Volatile.Write(ref slabs[number], GC.AllocateUninitializedArray<T>(BlocksPerSlab * blockLength));
        Volatile.Write(ref _slabs, slabs);
        _capacity += BlocksPerSlab;
    }

    /// <summary>The old slab never changes again, so whoever still holds it sees the blocks as they were.</summary>
    private void ResizeFirstSlab(int blocks)
    {
        var slab = GC.AllocateUninitializedArray<T>(blocks * blockLength);
        _slabs[0].AsSpan(0, Count * blockLength).CopyTo(slab);
        Volatile.Write(ref _slabs[0], slab);
        _capacity = blocks;
    }
}
