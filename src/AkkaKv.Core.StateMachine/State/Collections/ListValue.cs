namespace AkkaKv.Core.State.Collections;

/// <summary>A Redis list. Its elements have empty keys in the tree and are addressed by index.</summary>
internal readonly record struct ListValue(Tree Elements) : ICollectionValue<ListValue>
{
    public static ItemType Type => ItemType.List;

    public long Count => Elements.Count;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => null;

    public static ListValue Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements);

    /// <summary>Returns the list with an element added at one end.</summary>
    public ListValue Push(ReadOnlySpan<byte> element, bool isLeft, TreeWriter? writer = null)
    {
        var cursor = isLeft ? Elements.First : Elements.End;
        return new(writer?.Insert(ref cursor, [], element) ?? cursor.Insert([], element));
    }

    /// <summary>Returns the elements from index <paramref name="start"/> up to, but excluding, <paramref name="end"/>.</summary>
    public ListValue Between(long start, long end)
    {
        if (start >= end) return default;
        var elements = end >= Count ? Elements : Elements.At(end).RemoveTo(Elements.End);
        return new ListValue(start == 0 ? elements : elements.First.RemoveTo(elements.At(start)));
    }

    /// <summary>Returns the list with <paramref name="count"/> elements removed from one end.</summary>
    public ListValue Without(long count, bool isLeft) => isLeft ? Between(count, long.MaxValue) : Between(0, Count - count);
}
