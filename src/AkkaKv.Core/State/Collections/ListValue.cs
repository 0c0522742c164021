namespace AkkaKv.Core.State.Collections;

/// <summary>Elements in the order in which they were put there. They have no keys in the tree: a place is found by counting.</summary>
internal readonly record struct ListValue(Tree Elements) : ICollectionValue<ListValue>
{
    public static ItemType Type => ItemType.List;

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => null;

    public static ListValue Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements);

    /// <summary>With another element at one of its ends.</summary>
    public ListValue Push(ReadOnlySpan<byte> element, bool isLeft, TreeWriter? writer = null)
    {
        var cursor = isLeft ? Elements.First : Elements.End;
        return new(writer?.Insert(ref cursor, [], element) ?? cursor.Insert([], element));
    }

    /// <summary>What is left from one place up to another, which is not part of it.</summary>
    public ListValue Between(long start, long end)
    {
        if (start >= end) return default;
        var elements = end >= Count ? Elements : Elements.At(end).RemoveTo(Elements.End);
        return new ListValue(start == 0 ? elements : elements.First.RemoveTo(elements.At(start)));
    }

    /// <summary>Without so many elements at one of its ends.</summary>
    public ListValue Without(long count, bool isLeft) => isLeft ? Between(count, long.MaxValue) : Between(0, Count - count);
}
