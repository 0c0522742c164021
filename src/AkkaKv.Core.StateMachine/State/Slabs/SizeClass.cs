using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>
/// The blocks of one size. They are kept dense: a freed block is a hole that the next allocation fills, and when there are too many holes,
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

    /// <summary>The holes that stay, as a fraction of the blocks. The number of keys in a class fluctuates by less than that.</summary>
    private const int HolesDivisor = 128;

    /// <summary>The further bytes of holes that stay, so that a small class does not move its blocks after every write.</summary>
    private const int HoleBytesMin = 8 * 1024;

    /// <summary>The further bytes of holes that are worth the copy of a slab, which moving costs under a <see cref="BlockHold"/>.</summary>
    private const int HeldHoleBytesMin = 256 * 1024;

    private const int RetainedHoleCapacity = 1024;

    private readonly SlabArray<byte> _blocks = new(BytesOf(number));

    /// <summary>The indexes of the holes. Those beyond the last block are left over, and are dropped before a block is added.</summary>
    private readonly Stack<int> _holes = new();

    private readonly int _holesMin = 1 + (HoleBytesMin / BytesOf(number));
    private int _holeCount;

    /// <summary>One more than the highest number of a class.</summary>
    public static int Count { get; } = NumberFor(BlockBytesMax) + 1;

    public int Number => number;

    /// <summary>The number of blocks, including holes.</summary>
    public int BlockCount => _blocks.Count;

    public int BlockBytes { get; } = BytesOf(number);

    /// <inheritdoc cref="SlabArray{T}.CapacityBytes"/>
    public long CapacityBytes => _blocks.CapacityBytes;

    /// <summary>The bytes after the last block, and those of the holes that even a small class may keep.</summary>
    public long UnusedBytes => CapacityBytes - ((long)Math.Max(0, _blocks.Count - _holesMin) * BlockBytes);

    /// <summary>True if there are so many holes that blocks should move.</summary>
    public bool IsSparse => ExcessHoles > 0;

    /// <summary>True if blocks should move even under a <see cref="BlockHold"/>.</summary>
    public bool IsVerySparse => (long)ExcessHoles * BlockBytes > HeldHoleBytesMin;

    private int ExcessHoles => _holeCount - _holesMin - (_blocks.Count / HolesDivisor);

    /// <inheritdoc cref="SlabArray{T}.this[int]"/>
    public Span<byte> this[int index] => _blocks[index];

    /// <summary>Returns the smallest class for a record. Records have at least 16 bytes, so it is above the object class.</summary>
    public static int NumberFor(int bytes)
    {
        var stepLog2 = Math.Max(StepMinLog2, BitOperations.Log2((uint)bytes - 1) - ClassesPerDoublingLog2);
        return ((stepLog2 - StepMinLog2) << ClassesPerDoublingLog2) + ((bytes - 1) >> stepLog2) + 1;
    }

    /// <summary>Returns the size of the blocks of a class.</summary>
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
        while (_holes.TryPop(out var index))
        {
            if (index >= _blocks.Count) continue;
            _holeCount--;
            return index;
        }

        return _blocks.Add();
    }

    public void Free(int index)
    {
        KeyRecord.Poison(_blocks[index]);
        _holes.Push(index);
        _holeCount++;
    }

    /// <summary>Drops the holes at the end. Returns true if the class is still sparse, and its last block should move.</summary>
    public bool TryFindBlockToMove(out int index)
    {
        for (index = _blocks.Count - 1; IsSparse; index--)
        {
            if (!KeyRecord.IsPoisoned(_blocks[index])) return true;
            _blocks.RemoveLast();
            _holeCount--;
        }

        if (_holes.Count > RetainedHoleCapacity + (4 * _holeCount)) DropLeftoverHoles();
        return false;
    }

    private void DropLeftoverHoles()
    {
        var holes = _holes.Where(index => index < _blocks.Count).ToArray();
        _holes.Clear();
        _holes.TrimExcess();
        foreach (var index in holes) _holes.Push(index);
    }
}
