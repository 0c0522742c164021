using System.Collections.Immutable;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>The shard to which a slot is assigned.</summary>
/// <param name="Generation">Increases each time the slot moves, so the higher of two generations is the more recent assignment.</param>
internal readonly record struct SlotOwner(int Shard, long Generation);

/// <summary>Consecutive slots with one owner. Both ends are inclusive.</summary>
internal readonly record struct SlotRange(int First, int Last, SlotOwner Owner);

/// <summary>An immutable assignment of every hash slot to a shard.</summary>
internal sealed class SlotMap
{
    /// <param name="ranges">Ascending ranges that cover all slots. Neighbours with the same owner are joined.</param>
    public SlotMap(IEnumerable<SlotRange> ranges)
    {
        var joined = new List<SlotRange>();
        foreach (var range in ranges)
        {
            if (joined is [.., var last] && last.Owner == range.Owner) joined[^1] = last with { Last = range.Last };
            else joined.Add(range);
        }

        Ranges = [.. joined];
    }

    /// <summary>The map of a new deployment, in which shard 0 has all slots.</summary>
    public static SlotMap Initial { get; } = new([new SlotRange(0, HashSlot.Count - 1, default)]);

    public ImmutableArray<SlotRange> Ranges { get; }

    public SlotOwner this[int slot] => RangeOf(slot).Owner;

    public SlotSet SlotsOf(int shard) =>
        SlotSet.Of(Ranges.Where(range => range.Owner.Shard == shard).Select(static range => (range.First, range.Last)));

    /// <summary>Returns the map with a new owner for some slots.</summary>
    public SlotMap Assign(SlotSet slots, SlotOwner owner)
    {
        var marked = slots.Ranges.Select(range => new SlotRange(range.First, range.Last, owner))
            .Concat(SlotSet.All.Except(slots).Ranges.Select(static range => new SlotRange(range.First, range.Last, new SlotOwner(-1, 0))));
        return Combine(new SlotMap(marked.OrderBy(static range => range.First)), (old, mark) => mark == owner ? owner : old);
    }

    /// <summary>Returns the map in which each slot has the owner that a function chooses from this map's and the other's.</summary>
    public SlotMap Combine(SlotMap other, Func<SlotOwner, SlotOwner, SlotOwner> choose)
    {
        var ranges = new List<SlotRange>();
        for (var first = 0; first < HashSlot.Count; first = ranges[^1].Last + 1)
        {
            var (own, others) = (RangeOf(first), other.RangeOf(first));
            ranges.Add(new SlotRange(first, Math.Min(own.Last, others.Last), choose(own.Owner, others.Owner)));
        }

        return new SlotMap(ranges);
    }

    public SlotRange RangeOf(int slot)
    {
        var (low, high) = (0, Ranges.Length - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Ranges[middle].Last < slot) low = middle + 1;
            else high = middle;
        }

        return Ranges[low];
    }
}
