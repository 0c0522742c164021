namespace AkkaKv.Core.State;

/// <summary>The place of an item in a <see cref="SlabHeap"/>: a size class and an index in it. The default is no place.</summary>
internal readonly record struct BlockAddress(long Bits)
{
    /// <summary>The number of low bits that an address uses.</summary>
    public const int BitCount = 40;

    /// <summary>The class of the items that are ordinary objects. The classes of records follow it.</summary>
    public const int ObjectClass = 1;

    public BlockAddress(int sizeClass, int index)
        : this(((long)sizeClass << 32) | (uint)index)
    {
    }

    public int Class => (int)(Bits >> 32);

    public int Index => (int)Bits;

    public bool IsObject => Class == ObjectClass;
}

/// <summary>Identifies a stored item among those of all databases, as a reference identifies an object.</summary>
/// <param name="Heap">Stands for the heap, without keeping its memory alive.</param>
internal readonly record struct ItemLocation(object? Heap, BlockAddress Address);
