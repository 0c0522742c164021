using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>What an entry has changed and published so far, and somebody wants to know. Belongs to the writer.</summary>
internal sealed class ChangeNotifier
{
    private const int RetainedCapacity = 1024;

    /// <summary>Each for one who wanted it then: a client may have its reply, and begin to listen, before the entry is done.</summary>
    private readonly List<(IChangeListener Listener, KeyChange Change)> _pending = [];

    /// <summary>Those who have wanted any.</summary>
    private readonly List<IChangeListener> _interested = [];
    private readonly List<KeyChange> _batch = [];
    private readonly List<ScriptMessage> _messages = [];

    /// <summary>Who wants to know; null for nobody.</summary>
    public ChangeFeed? Feed { get; set; }

    /// <summary>Somebody listens to this entry.</summary>
    public bool HasListeners { get; private set; }

    /// <summary>Who has asked for what happens now.</summary>
    public IClientReplySink? Origin { get; set; }

    /// <summary>How far it goes.</summary>
    public NotificationOffset Position => new(_pending.Count, _messages.Count);

    /// <summary>The next entry is about to be applied.</summary>
    public void Begin() => HasListeners = Feed is not null && Feed.HasActiveListener();

    public void Add(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent, ItemType? type)
    {
        if (!HasListeners) return;
        foreach (var listener in Feed!.Listeners)
        {
            if (!listener.IsListening || !listener.Wants(database, key, keyEvent)) continue;
            var copy = _pending.Count > 0 && _pending[^1].Change.Key is { } last && key.SequenceEqual(last) ? last : key.ToArray();
            Add(listener, new KeyChange(database, copy, keyEvent, type, Origin));
        }
    }

    /// <summary>All keys of a database are others, or gone.</summary>
    public void AddAll(int database)
    {
        if (!HasListeners) return;
        foreach (var listener in Feed!.Listeners)
        {
            if (!listener.IsListening) continue;
            Add(listener, new KeyChange(database, null, KeyEvent.Replaced, null, Origin));
            listener.OnDatabaseReplacing(database);
        }
    }

    /// <summary>A script says something to those who listen to a channel.</summary>
    public void Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        if (Feed?.Subscribers?.HasSubscribers(isSharded, channel) == true)
            _messages.Add(new ScriptMessage(isSharded, channel.ToArray(), content.ToArray()));
    }

    /// <summary>What was noted from there on did not happen.</summary>
    public void RollBack(NotificationOffset from)
    {
        _pending.RemoveRange(from.Changes, _pending.Count - from.Changes);
        _messages.RemoveRange(from.Messages, _messages.Count - from.Messages);
    }

    /// <summary>The entry is applied.</summary>
    /// <param name="deliversMessages">False for one that is so old that nobody waits for what was published then.</param>
    public void Notify(LogIndex index, bool deliversMessages)
    {
        if (_messages.Count > 0)
        {
            if (deliversMessages) Feed!.Subscribers?.OnPublished(index, CollectionsMarshal.AsSpan(_messages));
            Clear(_messages);
        }

        if (_interested.Count == 0) return;
        foreach (var listener in _interested)
        {
            foreach (var pending in _pending)
            {
                if (pending.Listener == listener) _batch.Add(pending.Change);
            }

            listener.OnApplied(index, CollectionsMarshal.AsSpan(_batch));
            Clear(_batch);
        }

        _interested.Clear();
        Clear(_pending);
    }

    private void Add(IChangeListener listener, in KeyChange change)
    {
        _pending.Add((listener, change));
        if (_interested.Contains(listener)) return;
        _interested.Add(listener);
        listener.OnChanging();
    }

    private static void Clear<T>(List<T> list)
    {
        list.Clear();
        if (list.Capacity > RetainedCapacity) list.Capacity = RetainedCapacity;
    }

    /// <summary>How much was noted before something.</summary>
    public readonly record struct NotificationOffset(int Changes, int Messages);
}
