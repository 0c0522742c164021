using System.IO.Hashing;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>Computes the edits between two versions of a list, whose elements have no keys by which they could be matched.</summary>
internal static class ListDiff
{
    /// <summary>The number of elements that are searched for a common one, which bounds the memory. Beyond it they are replaced.</summary>
    private const int SearchedMax = 64 * 1024;

    public static IEnumerable<PatchEdit> Between(Tree old, Tree current) =>
        TreeDiff.FindGaps(old, current).SelectMany(gap => EditsOf(old, current, WithoutEqualEnd(old, current, gap)));

    /// <summary>All earlier edits have been applied when one is reached, so its position is that in the current list.</summary>
    private static IEnumerable<PatchEdit> EditsOf(Tree old, Tree current, TreeGap gap)
    {
        var (before, after) = (old.At(gap.OldIndex), current.At(gap.Index));
        var oldLeft = gap.OldCount;
        var index = gap.Index;
        var end = gap.Index + gap.Count;
        while (oldLeft > 0 || index < end)
        {
            if (oldLeft > 0 && index < end && before.Value.SequenceEqual(after.Value))
            {
                (oldLeft, index) = (oldLeft - 1, index + 1);
                before.MoveNext();
                after.MoveNext();
                continue;
            }

            var (removed, added) = FindCommonElement(before, oldLeft, after, end - index);
            if (removed > 0)
            {
                yield return new PatchEdit(EditKind.RemoveRange, index, removed);
                oldLeft -= removed;
                before = old.At(gap.OldIndex + gap.OldCount - oldLeft);
            }

            for (; added > 0; added--, after.MoveNext()) yield return new PatchEdit(EditKind.Insert, index++, Value: after.ValueMemory);
        }
    }

    /// <summary>Returns the numbers of elements before the nearest one that two ranges have in common. They are not both zero.</summary>
    private static (long Removed, long Added) FindCommonElement(TreeCursor before, long oldCount, TreeCursor after, long count)
    {
        if (oldCount == 0 || count == 0) return (oldCount, count);
        var (oldDistances, distances) = (new Dictionary<ulong, int>(), new Dictionary<ulong, int>());
        var searched = Math.Min(Math.Max(oldCount, count), SearchedMax);
        for (var distance = 0; distance < searched; distance++)
        {
            // The first elements are known to differ, even if their hashes are equal.
            if (distance < oldCount && Visit(ref before, distance, oldDistances, distances) is { } added) return (distance, added);
            if (distance < count && Visit(ref after, distance, distances, oldDistances) is { } removed && distance > 0)
                return (removed, distance);
        }

        return (Math.Min(oldCount, searched), Math.Min(count, searched));
    }

    /// <summary>Records the element at a cursor, and moves on. Returns its distance in the other range, if it was seen there.</summary>
    private static int? Visit(ref TreeCursor cursor, int distance, Dictionary<ulong, int> own, Dictionary<ulong, int> other)
    {
        var hash = XxHash3.HashToUInt64(cursor.Value);
        cursor.MoveNext();
        own.TryAdd(hash, distance);
        return other.TryGetValue(hash, out var found) ? found : null;
    }

    /// <summary>Matching from the end too keeps the patch of a queue exact if many of its elements are equal.</summary>
    private static TreeGap WithoutEqualEnd(Tree old, Tree current, TreeGap gap)
    {
        var (before, after) = (old.At(gap.OldIndex + gap.OldCount), current.At(gap.Index + gap.Count));
        var (equal, shorter) = (0L, Math.Min(gap.OldCount, gap.Count));
        while (equal < shorter && before.MovePrevious() && after.MovePrevious() && before.Value.SequenceEqual(after.Value)) equal++;
        return gap with { OldCount = gap.OldCount - equal, Count = gap.Count - equal };
    }
}
