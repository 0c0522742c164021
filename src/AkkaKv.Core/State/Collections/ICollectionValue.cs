namespace AkkaKv.Core.State.Collections;

/// <summary>
/// What a key holds that is no string. A write makes another one, and <see cref="Operations.Execution"/> gives that to the key. The old
/// one stays as it is, unless the write is given a <see cref="TreeWriter"/>: that uses it up.
/// </summary>
/// <typeparam name="TSelf">The type itself.</typeparam>
internal interface ICollectionValue<TSelf>
    where TSelf : struct, ICollectionValue<TSelf>
{
    static abstract ItemType Type { get; }

    Tree Elements { get; }

    /// <summary>What else the item keeps; null for nothing.</summary>
    ICollectionIndex? Index { get; }

    bool IsEmpty { get; }

    /// <summary>The collection of an item.</summary>
    /// <param name="timestamp">The time at which one looks at it, Unix milliseconds.</param>
    static abstract TSelf Of(Tree elements, ICollectionIndex? index, long timestamp);
}
