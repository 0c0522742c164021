namespace AkkaKv.Core.State.Collections;

/// <summary>
/// The value of a collection. A write returns a new value, which the command then stores under the key. The old value stays valid, unless
/// the write was given a <see cref="TreeWriter"/>, which may modify it in place.
/// </summary>
/// <typeparam name="TSelf">The implementing type.</typeparam>
internal interface ICollectionValue<TSelf>
    where TSelf : struct, ICollectionValue<TSelf>
{
    static abstract ItemType Type { get; }

    Tree Elements { get; }

    /// <summary>The data that the item stores in addition to the elements; null if there is none.</summary>
    ICollectionIndex? Index { get; }

    bool IsEmpty { get; }

    /// <summary>Creates the value from the trees of an item.</summary>
    /// <param name="timestamp">The time at which expiry is evaluated, in Unix milliseconds.</param>
    static abstract TSelf Of(Tree elements, ICollectionIndex? index, long timestamp);
}
