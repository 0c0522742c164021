namespace AkkaKv.Core.State;

/// <summary>Where the current version of a key is on disk. The default belongs to a block that holds no key of the table.</summary>
/// <param name="Group">The number of a <see cref="KeyGroup"/> in the table's <see cref="TableFiles"/>.</param>
/// <param name="Entry">The position of the key among the items of the group's file; 0 if the group has no file.</param>
internal readonly record struct Place(ushort Group, ushort Entry = 0);

/// <summary>
/// The <see cref="Place"/> of each block of a <see cref="SlabHeap"/>. Places differ between servers, so they are not in the records, whose
/// size is replicated. Only <see cref="Search"/> and <see cref="Prefetch"/> may run beside another member.
/// </summary>
internal sealed class PlaceMap
{
    private readonly SlabArray<Place>?[] _classes = new SlabArray<Place>?[SizeClass.Count];

    /// <summary>The memory of the map.</summary>
    public long Bytes { get; private set; }

    public Place this[BlockAddress address]
    {
        get => _classes[address.Class] is { } places && address.Index < places.Count ? places[address.Index][0] : default;
        set
        {
            if (_classes[address.Class] is not { } places || places.Count <= address.Index) places = GrowTo(address);
            places[address.Index][0] = value;
        }
    }

    /// <summary>Prefetches the place of a block into the CPU cache.</summary>
    public void Prefetch(BlockAddress address) => _classes[address.Class]?.Prefetch(address.Index);

    /// <summary>Follows a size class that has shrunk to this many blocks.</summary>
    public void Trim(int sizeClass, int count)
    {
        if (_classes[sizeClass] is not { } places) return;
        var before = places.CapacityBytes;
        while (places.Count > count) places.RemoveLast();
        Bytes += places.CapacityBytes - before;
    }

    /// <summary>
    /// Lists the blocks of some groups in the order of their addresses. It finds every block that stays in one of the groups throughout.
    /// The caller must check each result, because places change meanwhile.
    /// </summary>
    /// <param name="isWanted">Says for each group number whether to list its blocks.</param>
    public IEnumerable<BlockAddress> Search(bool[] isWanted)
    {
        for (var sizeClass = 0; sizeClass < _classes.Length; sizeClass++)
        {
            if (Volatile.Read(ref _classes[sizeClass]) is not { } places) continue;
            for (var index = 0; TryFind(places, isWanted, ref index); index++) yield return new BlockAddress(sizeClass, index);
        }
    }

    private SlabArray<Place> GrowTo(BlockAddress address)
    {
        if (_classes[address.Class] is not { } places) Volatile.Write(ref _classes[address.Class], places = new(blockLength: 1));
        var before = places.CapacityBytes;
        while (places.Count <= address.Index) places[places.Add()][0] = default;
        Bytes += places.CapacityBytes - before;
        return places;
    }

    private static bool TryFind(SlabArray<Place> places, bool[] isWanted, ref int index)
    {
        for (var count = places.Count; index < count && places.TryLocate(index, out var slab, out var offset);)
        {
            var rest = slab.AsSpan(offset, Math.Min(slab.Length - offset, count - index));
            var passed = 0;
            while (passed < rest.Length && !(rest[passed].Group is var group && group < isWanted.Length && isWanted[group])) passed++;
            index += passed;
            if (passed < rest.Length) return true;
        }

        return false;
    }
}
