using System.Numerics;

namespace AkkaKv.Core.Json;

/// <summary>
/// Labels for new children of a split container. Labels leave gaps, so an insertion rarely moves a neighbour. When a gap is used up, a
/// range around it is spread out: the smallest whose gaps then exceed its number of children (Dietz and Sleator).
/// </summary>
/// <param name="From">The index of the first child that gets a new label.</param>
/// <param name="To">The index after the last one.</param>
/// <param name="First">The first label, for those children and the new ones in their order.</param>
/// <param name="Gap">The distance between the labels.</param>
internal readonly record struct JsonLabels(long From, long To, ulong First, ulong Gap)
{
    /// <summary>The label of a new container's first child, which leaves room on both sides.</summary>
    public const ulong Middle = 1UL << 63;

    /// <summary>The gap at the ends of a container. Its multiples take four bytes in a key.</summary>
    public const ulong Step = 1UL << 32;

    /// <summary>Plans the insertion of children before an index. A negative index stands for the end.</summary>
    public static JsonLabels Plan(JsonTree document, uint id, ref long index, long added)
    {
        var (first, count) = document.RangeOf(id);
        if (index < 0) index = count;
        for (var reach = 0L; ; reach = Math.Max(1, 2 * reach))
        {
            var (from, to) = (Math.Max(0, index - reach), Math.Min(count, index + reach));
            var labels = (ulong)(to - from + added);
            if (to - from == count) return new JsonLabels(from, to, Middle - (labels / 2 * Step), Step);

            document.Budget.Visit(2 * JsonTree.LookupCost);
            var lower = from == 0 ? 0 : JsonElements.LabelOf(document.Elements.At(first + from - 1).Key);
            var upper = to == count ? ulong.MaxValue : JsonElements.LabelOf(document.Elements.At(first + to).Key);
            var room = (upper - lower) / (labels + 1);
            if (room <= (ulong)(to - from)) continue;

            // A power of two keeps the keys short. At an end, a small gap leaves room for the next insertion there.
            var gap = 1UL << BitOperations.Log2(room);
            if (from == 0 || to == count) gap = Math.Min(gap, Step);
            return new JsonLabels(from, to, from == 0 ? upper - (labels * gap) : lower + gap, gap);
        }
    }
}
