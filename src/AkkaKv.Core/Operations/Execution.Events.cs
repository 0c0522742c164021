using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <content>Keyspace events.</content>
internal ref partial struct Execution
{
    private readonly KeyEvent CurrentEvent => Event is null ? _operation!.Event : new KeyEvent(Event, _operation!.EventsOfGroup);

    /// <summary>Raises <see cref="Event"/> as an additional event for a key that was already written.</summary>
    public readonly void AlsoNotify(scoped ReadOnlySpan<byte> key, ItemType type)
    {
        if (_events is not null) Notify(key, CurrentEvent, type);
    }

    /// <summary>Raises the command's own event for a written key.</summary>
    private readonly void Notify(scoped in WriteTarget target, ItemType? type)
    {
        if (target.Item is null) Notify(target.Key, KeyEvent.New, type);
        Notify(target.Key, CurrentEvent, type);
    }

    /// <summary>Raises the events for a value that was overwritten.</summary>
    private readonly void NotifyOverwritten(scoped in WriteTarget target, ItemType type)
    {
        if (target.Item is null) return;
        Notify(target.Key, KeyEvent.Overwritten, type);
        if (target.Item.Type != type) Notify(target.Key, KeyEvent.TypeChanged, type);
    }

    private readonly void Notify(scoped ReadOnlySpan<byte> key, KeyEvent keyEvent, ItemType? type) =>
        _events!.Add(Database, key, keyEvent, type);
}
