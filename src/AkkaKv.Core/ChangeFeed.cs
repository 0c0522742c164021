namespace AkkaKv.Core;

/// <summary>
/// Learns what the log changes, on the replica's thread: it is quick, does not throw and does not call back. While nobody listens, changes
/// cost nothing.
/// </summary>
/// <remarks>
/// Who waits for a change and must not miss it begins to listen first, and reads then. A change that the read does not show is applied
/// later, and <see cref="Wants"/> is asked about it after the listener had begun (see <see cref="State.KeyValueState"/>).
/// </remarks>
public interface IChangeListener
{
    /// <summary>False when nothing that happens now is of interest.</summary>
    bool IsListening { get; }

    /// <summary>Whether to tell of a change that is just being made. It may still be taken back.</summary>
    bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent);

    /// <summary>
    /// The entry that is being applied has made a change that it wants, and nobody has an answer for that yet. Said once for an entry;
    /// <see cref="OnApplied"/> follows, with no change if all were taken back.
    /// </summary>
    void OnChanging()
    {
    }

    /// <summary>
    /// The entry that is being applied has just flushed or swapped a database, whose new contents can be inspected now. The change may
    /// still be rolled back.
    /// </summary>
    void OnDatabaseReplacing(int database)
    {
    }

    /// <summary>
    /// An entry was applied, and every reader sees it from now on: what it changed, in order, as far as this one wanted it.
    /// </summary>
    void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes);

    /// <summary>A snapshot took the place of the data: anything may have changed, and nobody knows how.</summary>
    void OnReplaced();
}

/// <summary>
/// Those who listen to one server's replica; it outlives the replica. They may come and go on any thread, and each is told all that is
/// applied while it is here.
/// </summary>
public sealed class ChangeFeed
{
    private readonly Lock _lock = new();
    private volatile IChangeListener[] _listeners = [];
    private volatile IScriptSubscribers? _subscribers;

    /// <summary>Who is told what scripts publish; null for nobody.</summary>
    public IScriptSubscribers? Subscribers
    {
        get => _subscribers;
        set => _subscribers = value;
    }

    /// <summary>Those who are here now.</summary>
    internal ReadOnlySpan<IChangeListener> Listeners => _listeners;

    public void Add(IChangeListener listener)
    {
        lock (_lock) _listeners = [.. _listeners, listener];
    }

    public void Remove(IChangeListener listener)
    {
        lock (_lock) _listeners = Array.FindAll(_listeners, other => other != listener);
    }

    /// <summary>True if anybody listens to the entry that is about to be applied.</summary>
    internal bool HasActiveListener()
    {
        if (_listeners.Length == 0) return false;

        // The marks of the entry were stored before this: whoever did not see them when he read began to listen before what is loaded now.
        Interlocked.MemoryBarrier();
        return Array.Exists(_listeners, static listener => listener.IsListening);
    }

    /// <summary>The data is another one.</summary>
    public void NotifyReplaced()
    {
        foreach (var listener in _listeners) listener.OnReplaced();
    }
}
