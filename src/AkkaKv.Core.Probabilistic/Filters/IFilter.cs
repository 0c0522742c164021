namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>A set of items that can have false positives, but no false negatives.</summary>
internal interface IFilter
{
    bool Contains(ReadOnlySpan<byte> item);
}

/// <summary>The result of adding an item to a filter.</summary>
internal enum Insertion : byte
{
    Added,

    /// <summary>The item seems to have been added before.</summary>
    Present,

    /// <summary>The filter is full, and was created without expansion.</summary>
    Full,

    /// <summary>The filter is full, and another sub-filter would exceed a limit.</summary>
    AtLimit,
}
