namespace AkkaKv.Core;

/// <summary>
/// Observes the changes that applied entries make. All members are called on the replica's thread, and must be fast, must not throw and
/// must not call back. Without an active listener, tracking changes costs nothing.
/// </summary>
/// <remarks>
/// To wait for a change without missing it, start listening first and read afterwards. A change that the read does not see is applied
/// later, and <see cref="Wants"/> is then called for it (see <see cref="State.KeyValueState"/>).
/// </remarks>
internal interface IChangeListener
{
    /// <summary>False if the listener is currently not interested in any change.</summary>
    bool IsListening { get; }

    /// <summary>Returns true if a change that is being made should be reported. The change may still be rolled back.</summary>
    bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent);

    /// <summary>
    /// Called once per entry, at the first wanted change and before any client has the reply to it. <see cref="OnApplied"/> always follows,
    /// without changes if all were rolled back.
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
    /// The entry that is being applied has made a wanted change that there is no memory to report. <see cref="OnReplaced"/> follows,
    /// unless the change is rolled back.
    /// </summary>
    void OnChangeMissed()
    {
    }

    /// <summary>Reports the wanted changes of an entry, in order, after the entry has become visible to all readers.</summary>
    void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes);

    /// <summary>
    /// Called after an entry that changed any data has become visible, whether or not the listener is active. A client that follows all
    /// changes needs this: it checks no pending marks, so it would miss the entry that was being applied when it started listening.
    /// </summary>
    void OnAnyChange()
    {
    }

    /// <summary>
    /// Reports that a snapshot replaced the state, or that an entry had too many changes to report. Any key may have changed.
    /// </summary>
    void OnReplaced();
}

/// <summary>
/// The change listeners of one server. The feed outlives restarts of the replica. Listeners may be added and removed on any thread, and are
/// notified of everything that is applied while they are registered.
/// </summary>
public sealed class ChangeFeed
{
    private readonly Lock _lock = new();
    private volatile IChangeListener[] _listeners = [];
    private volatile IScriptSubscribers? _subscribers;

    /// <summary>The receiver of the messages that scripts publish; null if there is none.</summary>
    internal IScriptSubscribers? Subscribers
    {
        get => _subscribers;
        set => _subscribers = value;
    }

    /// <summary>The currently registered listeners.</summary>
    internal ReadOnlySpan<IChangeListener> Listeners => _listeners;

    internal void Add(IChangeListener listener)
    {
        lock (_lock) _listeners = [.. _listeners, listener];
    }

    internal void Remove(IChangeListener listener)
    {
        lock (_lock) _listeners = Array.FindAll(_listeners, other => other != listener);
    }

    /// <summary>Returns true if any listener is active for the entry that is about to be applied.</summary>
    internal bool HasActiveListener()
    {
        if (_listeners.Length == 0) return false;

        // The entry's pending marks were stored before this fence. A client that started listening and then read without seeing them is
        // therefore seen as listening here.
        Interlocked.MemoryBarrier();
        return Array.Exists(_listeners, static listener => listener.IsListening);
    }

    /// <summary>Notifies all listeners that an entry which changed data has become visible.</summary>
    internal void NotifyAnyChange()
    {
        if (_listeners.Length == 0) return;

        // The applied index was stored before this fence. A client that registered and then read the previous index is therefore seen.
        Interlocked.MemoryBarrier();
        foreach (var listener in _listeners) listener.OnAnyChange();
    }

    /// <summary>Notifies all listeners that a snapshot replaced the state.</summary>
    internal void NotifyReplaced()
    {
        foreach (var listener in _listeners) listener.OnReplaced();
    }
}
