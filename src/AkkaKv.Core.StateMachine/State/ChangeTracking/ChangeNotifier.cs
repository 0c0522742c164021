using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>
/// Collects the key changes and script messages of the current entry, and delivers them to listeners once the entry is applied. Used on the
/// replica's thread only.
/// </summary>
internal sealed class ChangeNotifier
{
    private const int RetainedCapacity = 1024;

    /// <summary>The memory of a change without its key: here, in the batch, and in the listener's copy of that.</summary>
    private const int ChangeBytes = 176;

    /// <summary>
    /// Each change is paired with a listener that wanted it when it happened, because a client may receive its reply and subscribe before
    /// the entry is complete.
    /// </summary>
    private readonly ChunkedList<(IChangeListener Listener, KeyChange Change)> _pending = new();

    /// <summary>The listeners that wanted at least one change of the current entry.</summary>
    private readonly List<IChangeListener> _interested = [];

    /// <summary>The listeners that wanted a change for which there was no memory.</summary>
    private readonly List<IChangeListener> _missing = [];
    private readonly List<KeyChange> _batch = [];
    private readonly List<ScriptMessage> _messages = [];
    private long _bytes;

    /// <summary>
    /// The memory for the changes of one entry. Only this server has its listeners, so no command can be refused for them. Beyond it they
    /// are told that any key may have changed.
    /// </summary>
    public long BytesMax { get; set; } = long.MaxValue;

    /// <summary>The listeners to notify; null if there are none.</summary>
    public ChangeFeed? Feed { get; set; }

    /// <summary>True if any listener was active when the current entry began.</summary>
    public bool HasListeners { get; private set; }

    /// <summary>
    /// The reply sink of the request that is being executed, if it came from a client of this server. It is set only in a shard, and
    /// while there are listeners.
    /// </summary>
    public IClientReplySink? Origin { get; set; }

    /// <summary>The number of messages published so far, including those without subscribers and those that were rolled back.</summary>
    public long PublishedCount { get; private set; }

    /// <summary>The current end of the collected notifications, for <see cref="RollBack"/>.</summary>
    public NotificationOffset Position => new(_pending.Count, _messages.Count, _missing.Count, _bytes);

    /// <summary>Starts an entry. Called before the entry is applied.</summary>
    public void Begin() => HasListeners = Feed is not null && Feed.HasActiveListener();

    public void Add(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent, ItemType? type)
    {
        if (!HasListeners) return;
        foreach (var listener in Feed!.Listeners)
        {
            if (!listener.IsListening || !listener.Wants(database, key, keyEvent)) continue;
            var last = _pending.Count > 0 ? _pending[_pending.Count - 1].Change.Key : null;
            var copy = last is not null && key.SequenceEqual(last) ? last : key.ToArray();
            Add(listener, new KeyChange(database, copy, keyEvent, type, Origin));
        }
    }

    /// <summary>Records that all keys of a database were replaced or removed.</summary>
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

    /// <summary>Records a script's message, if this server has subscribers to its channel or forwards it.</summary>
    /// <param name="isInDeployment">True if the store is a shard.</param>
    public void Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, bool isInDeployment)
    {
        PublishedCount++;
        var isForwarded = isInDeployment && !isSharded && Origin is not null;
        if (Feed?.Subscribers is { } subscribers && (isForwarded || subscribers.HasSubscribers(isSharded, channel)))
            _messages.Add(new ScriptMessage(isSharded, channel.ToArray(), content.ToArray(), isForwarded));
    }

    /// <summary>Discards the notifications that were collected since a position.</summary>
    public void RollBack(NotificationOffset from)
    {
        _pending.Truncate(from.Changes);
        _missing.RemoveRange(from.Missing, _missing.Count - from.Missing);
        _bytes = from.Bytes;
        _messages.RemoveRange(from.Messages, _messages.Count - from.Messages);
    }

    /// <summary>Delivers the notifications of an entry that has been applied.</summary>
    /// <param name="deliversMessages">
    /// False for a replayed entry, whose script messages predate the current subscribers and are dropped.
    /// </param>
    public void Notify(LogIndex index, bool deliversMessages)
    {
        if (_messages.Count > 0)
        {
            if (deliversMessages) Feed!.Subscribers?.OnPublished(index, CollectionsMarshal.AsSpan(_messages));
            Clear(_messages);
        }

        Feed?.Subscribers?.OnApplied(index);
        if (_interested.Count == 0) return;
        foreach (var listener in _interested)
        {
            _batch.EnsureCapacity(_pending.Count);
            for (var i = 0; i < _pending.Count; i++)
            {
                if (_pending[i].Listener == listener) _batch.Add(_pending[i].Change);
            }

            listener.OnApplied(index, CollectionsMarshal.AsSpan(_batch));
            Clear(_batch);
        }

        foreach (var listener in _missing) listener.OnReplaced();
        _interested.Clear();
        RollBack(default);
    }

    private void Add(IChangeListener listener, in KeyChange change)
    {
        _bytes += ChangeBytes + (change.Key?.Length ?? 0);
        if (_bytes <= BytesMax && _missing.Count == 0)
        {
            _pending.Add((listener, change));
        }
        else if (!_missing.Contains(listener))
        {
            _missing.Add(listener);
            listener.OnChangeMissed();
        }

        if (_interested.Contains(listener)) return;
        _interested.Add(listener);
        listener.OnChanging();
    }

    private static void Clear<T>(List<T> list)
    {
        list.Clear();
        if (list.Capacity > RetainedCapacity) list.Capacity = RetainedCapacity;
    }

    /// <summary>What had been collected at some point of an entry.</summary>
    public readonly record struct NotificationOffset(int Changes, int Messages, int Missing, long Bytes);
}
