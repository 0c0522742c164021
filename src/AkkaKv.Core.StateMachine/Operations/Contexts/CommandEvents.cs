using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>Raises the keyspace events of a command's writes, in the order in which Redis raises them.</summary>
/// <param name="name">The event that replaces the command's default; null for none.</param>
internal readonly struct CommandEvents(ChangeNotifier notifier, int database, Operation operation, string? name)
{
    private KeyEvent Own => name is null ? operation.Event : new KeyEvent(name, operation.EventsOfGroup);

    /// <param name="type">The key's type after the event; null if the key is gone.</param>
    public void Raise(scoped ReadOnlySpan<byte> key, KeyEvent keyEvent, ItemType? type) => notifier.Add(database, key, keyEvent, type);

    /// <summary>Raises the command's own event for a key, whose other events have been raised.</summary>
    public void Raise(scoped ReadOnlySpan<byte> key, ItemType? type) => Raise(key, Own, type);

    /// <summary>Raises the events for a key that is created or changed.</summary>
    public void OnWritten(scoped in WriteTarget target, ItemType? type)
    {
        if (target.Item is null) Raise(target.Key, KeyEvent.New, type);
        Raise(target.Key, type);
    }

    /// <summary>Raises the additional events for a value that does not derive from the key's previous one.</summary>
    public void OnOverwritten(scoped in WriteTarget target, ItemType type)
    {
        if (target.Item is null) return;
        Raise(target.Key, KeyEvent.Overwritten, type);
        if (target.Item.Type != type) Raise(target.Key, KeyEvent.TypeChanged, type);
    }

    /// <summary>Raises all events for a string that is written as a whole.</summary>
    public void OnStringWritten(scoped in WriteTarget target, long expireAt)
    {
        if (Own.Name == "set") OnOverwritten(target, ItemType.String); // Other commands derive the new value from the old one.
        OnWritten(target, ItemType.String);
        var isTimed = expireAt != Item.NoExpiry && expireAt != target.Item?.ExpireAt && operation.Event.Kind == KeyEvents.String;
        if (isTimed) Raise(target.Key, KeyEvent.ExpirySet, ItemType.String);
    }
}
