using System.Numerics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State;

/// <summary>
/// The blocks of one size. They are kept dense: the next allocation reuses a freed block, and when too many are free,
/// the last blocks move into them. A deletion thus causes one move at most, and whole slabs become free at the end.
/// </summary>
internal sealed class SizeClass(int number)
{
    /// <summary>
    /// The largest block. A longer value is an array on the large object heap, which reuses its free space without moving anything.
    /// </summary>
    public const int BlockBytesMax = 88 * 1024;

    /// <summary>Sixteen classes per doubling waste about 3 %.</summary>
    private const int ClassesPerDoublingLog2 = 4;

    /// <summary>The smallest distance between classes, which aligns the fields of a record.</summary>
    private const int StepMinLog2 = 3;

    /// <summary>
    /// The free blocks that stay, as a fraction of the blocks. The number of keys in a class fluctuates by less than that.
    /// </summary>
    private const int FreeDivisor = 128;

    /// <summary>The further bytes of free blocks that stay, so that a small class does not move its blocks after every write.</summary>
    private const int FreeBytesMin = 8 * 1024;

    /// <summary>
    /// The further bytes of free blocks that are worth the copy of a slab, which moving costs under a <see cref="BlockHold"/>.
    /// </summary>
    private const int HeldFreeBytesMin = 256 * 1024;

    private const int RetainedFreeCapacity = 1024;

    private readonly SlabArray<byte> _blocks = new(BytesOf(number));

    /// <summary>
    /// The indexes of the free blocks. Those beyond the last block are left over, and are dropped before a block is added.
    /// </summary>
    private readonly Stack<int> _free = new();

    private readonly int _freeMin = 1 + (FreeBytesMin / BytesOf(number));
    private int _freeCount;

    /// <summary>One more than the highest number of a class.</summary>
    public static int Count { get; } = NumberFor(BlockBytesMax) + 1;

    public int Number => number;

    /// <summary>The number of blocks, including free blocks.</summary>
    public int BlockCount => _blocks.Count;

    public int BlockBytes { get; } = BytesOf(number);

    /// <inheritdoc cref="SlabArray{T}.CapacityBytes"/>
    public long CapacityBytes => _blocks.CapacityBytes;

    /// <inheritdoc cref="SlabArray{T}.HasSmallSlab"/>
    public bool HasSmallSlab => _blocks.HasSmallSlab;

    /// <summary>The bytes after the last block, and those of the free blocks that even a small class may keep.</summary>
    public long UnusedBytes => CapacityBytes - ((long)Math.Max(0, _blocks.Count - _freeMin) * BlockBytes);

    /// <summary>True if there are so many free blocks that blocks should move.</summary>
    public bool IsSparse => ExcessFreeBlocks > 0;

    /// <summary>True if blocks should move even under a <see cref="BlockHold"/>.</summary>
    public bool IsVerySparse => (long)ExcessFreeBlocks * BlockBytes > HeldFreeBytesMin;

    private int ExcessFreeBlocks => _freeCount - _freeMin - (_blocks.Count / FreeDivisor);

    /// <inheritdoc cref="SlabArray{T}.this[int]"/>
    public Span<byte> this[int index] => _blocks[index];

    /// <summary>Returns the smallest class for a record. Records have at least 16 bytes, so it is above the object class.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int NumberFor(int bytes)
    {
        var stepLog2 = Math.Max(StepMinLog2, BitOperations.Log2((uint)bytes - 1) - ClassesPerDoublingLog2);
        return ((stepLog2 - StepMinLog2) << ClassesPerDoublingLog2) + ((bytes - 1) >> stepLog2) + 1;
    }

    /// <summary>Returns the size of the blocks of a class.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int BytesOf(int number)
    {
        var doublings = Math.Max(0, ((number - 1) >> ClassesPerDoublingLog2) - 1);
        return (number - (doublings << ClassesPerDoublingLog2)) << (doublings + StepMinLog2);
    }

    /// <inheritdoc cref="SlabArray{T}.TryLocate"/>
    public bool TryLocate(int index, out byte[] slab, out int offset) => _blocks.TryLocate(index, out slab, out offset);

    /// <inheritdoc cref="SlabArray{T}.Detach"/>
    public int Detach(int index) => _blocks.Detach(index);

    /// <summary>Returns the index of an unused block, to which the caller must write a record.</summary>
    public int Allocate()
    {
        while (_free.TryPop(out var index))
        {
            if (index >= _blocks.Count) continue;
            _freeCount--;
            return index;
        }

        return _blocks.Add();
    }

    public void Free(int index)
    {
        KeyRecord.Poison(_blocks[index]);
        _free.Push(index);
        _freeCount++;
    }

    /// <summary>Drops the free blocks at the end. Returns true if the class is still sparse, and its last block should move.</summary>
    public bool TryFindBlockToMove(out int index)
    {
        for (index = _blocks.Count - 1; IsSparse; index--)
        {
            if (!KeyRecord.IsPoisoned(_blocks[index])) return true;
            _blocks.RemoveLast();
            _freeCount--;
        }

        if (_free.Count > RetainedFreeCapacity + (4 * _freeCount)) DropLeftoverFreeBlocks();
        return false;
    }

    private void DropLeftoverFreeBlocks()
    {
        var free = _free.Where(index => index < _blocks.Count).ToArray();
        _free.Clear();
        _free.TrimExcess();
        foreach (var index in free) _free.Push(index);
    }
}
