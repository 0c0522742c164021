namespace AkkaKv.Core.State;

/// <summary>
/// Sees every change of one <see cref="KeyTable"/>'s items. Unlike an <see cref="IWriteObserver"/>, it is called before readers can see the
/// change, and also for changes that are no writes. It does not see a string that is edited in place.
/// </summary>
internal interface ITableObserver
{
    /// <summary>Returns true if a change of an item may make the observer read its value.</summary>
    bool ReadsValueOf(Item item);

    /// <summary>Called before a collection that is no record may be changed in place. Pinning it prevents that.</summary>
    void OnEditing(CollectionItem item);

    /// <summary>Called before a key changes. Either item may be cold.</summary>
    /// <param name="old">The current item; null for a new key. Its elements may have been changed already, but not its record.</param>
    /// <param name="item">The next item; null if the key is removed.</param>
    void OnChanging(Item? old, Item? item);
}
