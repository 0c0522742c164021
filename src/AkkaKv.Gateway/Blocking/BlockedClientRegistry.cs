using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Blocking;

/// <summary>
/// The clients that are blocked on keys, with wait queues per key. A change wakes the first client of a queue, which submits its command to
/// the log as an ordinary attempt. Once the attempt is in flight, the next client is woken, for as long as the key holds more than the
/// clients ahead will take. Attempts therefore enter the log in blocking order, without waiting for each other's replies. A client that
/// finds nothing, because a client of another server was faster, keeps its position. Commands that consume nothing (XREAD) are all woken.
/// </summary>
/// <remarks>Callable from any thread. The lock is held for one key at a time, so the replica's thread never waits long.</remarks>
internal sealed class BlockedClientRegistry : IChangeListener
{
    /// <summary>The maximum number of concurrent attempts from one queue.</summary>
    private const int AttemptsMax = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], WaitQueue[]>?[] _queues = new Dictionary<byte[], WaitQueue[]>?[Limits.DatabasesMax];
    private int _count;

    /// <summary>The number of clients blocked on the change stream, which any change wakes.</summary>
    private int _changeStreamReaders;

    /// <summary>The number of blocked clients.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The number of keys with blocked clients, in all databases.</summary>
    public int Keys
    {
        get
        {
            lock (_lock)
                return _queues.Sum(static queues => queues?.Count ?? 0);
        }
    }

    public bool IsListening => Count > 0;

    /// <summary>Adds a client to a queue of each of its keys. If the caller reads the keys afterwards, it misses no change.</summary>
    /// <param name="client">The client, which is notified through <see cref="ClientSignals.Wake"/>.</param>
    /// <param name="arguments">The blocked command.</param>
    public void Enter(BlockedClient client, RequestArguments arguments)
    {
        Interlocked.Increment(ref _count);
        if (ReadsChangeStream(client))
            Interlocked.Increment(ref _changeStreamReaders);
        var rivals = client.Command.QueueNameIn(arguments).ToArray(); // One copy for all keys, because it may be long.
        for (var i = 0; i < client.Keys.Length; i++)
        {
            lock (_lock)
                client.Entries[i] = GetOrAddQueue(client, i, arguments, rivals).AddLast(new WaitQueueEntry(client, i));
        }
    }

    /// <summary>Removes a client from all its queues, and wakes the new first client of each.</summary>
    public void Leave(BlockedClient client)
    {
        for (var i = 0; i < client.Keys.Length; i++)
        {
            lock (_lock)
            {
                var queue = (WaitQueue)client.Entries[i].List!;
                queue.Remove(client.Entries[i]);
                if (queue.Count == 0)
                    Remove(queue, _queues[client.Database]!, client.Keys[i]);
                else if (!queue.WakesAll)
                    queue.First!.Value.Wake();
            }
        }

        Interlocked.Decrement(ref _count);
        if (ReadsChangeStream(client))
            Interlocked.Decrement(ref _changeStreamReaders);
    }

    /// <summary>
    /// Returns true if the client should make an attempt: a key holds more than the clients ahead will take, or has the wrong type, which
    /// the command itself then reports.
    /// </summary>
    public bool ShouldAttempt(BlockedClient client, RequestArguments arguments, KeyValueState state)
    {
        // While a snapshot loads, every key looks absent. The loaded state wakes all clients.
        if (state.IsMetadataOnly && !client.IsNew)
            return false;
        var (start, end) = client.TakeHint();
        for (var i = start; i < end; i++)
        {
            // Writes that were in flight when the client blocked raise no notification, but an attempt through the log is ordered after
            // them. Only the first client may make one, or a new client could overtake those that blocked earlier.
            client.AttemptKeyIndex = i;
            var written = state.LastWriteTo(client.Keys[i]);
            if (client.IsNew)
                client.UnnotifiedUpTo = LogIndex.Max(client.UnnotifiedUpTo, written);
            if (LogIndex.Min(client.UnnotifiedUpTo, written) > state.AppliedIndex && IsAmongFirst(client.Entries[i], 1))
                return true;
            var item = state.Find(client.Keys[i], client.Database, ItemAccess.Copy);
            var isBeingWritten = item is null && state.Peek(client.Keys[i], client.Database, ItemAccess.View) is not null;
            if (isBeingWritten && IsAmongFirst(client.Entries[i], 1))
                return true; // Only the log knows the outcome.
            if (client.IsNew && item is not null && item.Type != client.Command.ReadyType)
                return true;

            // Only an attempt can load a cold value. Each reader of a stream may wait for other entries.
            var available = item is not ColdItem || item.Type != client.Command.ReadyType
                ? client.Command.CountAvailable(arguments, i, item, state)
                : item.Type == ItemType.Stream ? long.MaxValue : 1;
            if (available > 0 && IsAmongFirst(client.Entries[i], available))
                return true;
        }

        client.IsNew = false;
        return false;
    }

    /// <summary>Wakes the next client in the queue, once this client's attempt is in flight.</summary>
    public void WakeNext(BlockedClient client)
    {
        lock (_lock)
            client.Entries[client.AttemptKeyIndex].Next?.Value.Wake();
    }

    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent)
    {
        lock (_lock)
            return Find(database, key).Length > 0;
    }

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        // A script can change one key any number of times, and nothing charges it for the clients that this wakes.
        var woken = changes.Length > 1 ? new HashSet<(WaitQueue[] Queues, ItemType? Type)>() : null;
        Span<bool> isReplaced = stackalloc bool[Limits.DatabasesMax];
        foreach (ref readonly var change in changes)
        {
            if (change.Key is null)
            {
                if (!isReplaced[change.Database])
                    WakeAll(change.Database);
                isReplaced[change.Database] = true;
                continue;
            }

            lock (_lock)
            {
                var queues = Find(change.Database, change.Key);
                if (woken?.Add((queues, change.Type)) == false)
                    continue;
                foreach (var queue in queues)
                    queue.Wake(change.Type);
            }
        }
    }

    public void OnAnyChange()
    {
        if (Volatile.Read(ref _changeStreamReaders) == 0)
            return;
        lock (_lock)
            Find(0, ChangeLogKey.Name).FirstOrDefault()?.WakeAll();
    }

    public void OnReplaced()
    {
        for (var database = 0; database < _queues.Length; database++)
            WakeAll(database);
    }

    private void WakeAll(int database)
    {
        lock (_lock)
        {
            foreach (var queue in _queues[database]?.Values.SelectMany(static queues => queues) ?? [])
                queue.WakeAll();
        }
    }

    private static bool ReadsChangeStream(BlockedClient client) =>
        client.Keys is [var key] && key.AsSpan().SequenceEqual(ChangeLogKey.Name);

    /// <summary>Returns the queues of a key, the newest first. Most keys have only one.</summary>
    private WaitQueue[] Find(int database, ReadOnlySpan<byte> key) =>
        _queues[database] is { } byKey && byKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var queues) ? queues : [];

    private WaitQueue GetOrAddQueue(BlockedClient client, int key, RequestArguments arguments, byte[] rivals)
    {
        var queues = Find(client.Database, client.Keys[key]);
        foreach (var queue in queues)
        {
            if (queue.IsFor(client.Command, arguments))
                return queue;
        }

        var byKey = _queues[client.Database] ??= new Dictionary<byte[], WaitQueue[]>(ByteArrayComparer.Instance);
        var added = new WaitQueue(client.Command, rivals);
        byKey[client.Keys[key]] = [added, .. queues];
        return added;
    }

    private static void Remove(WaitQueue queue, Dictionary<byte[], WaitQueue[]> byKey, byte[] key)
    {
        if (byKey[key] is { Length: > 1 } queues)
            byKey[key] = [.. queues.Except([queue])];
        else
            byKey.Remove(key);
        byKey.ShrinkIfSparse();
    }

    private bool IsAmongFirst(LinkedListNode<WaitQueueEntry> entry, long available)
    {
        lock (_lock)
        {
            if (entry.List is WaitQueue { WakesAll: true })
                return true;
            for (var left = Math.Min(available, AttemptsMax); left > 0; left--)
            {
                if (entry.Previous is not { } before)
                    return true;
                entry = before;
            }
        }

        return false;
    }
}
