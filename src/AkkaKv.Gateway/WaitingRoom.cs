using AkkaKv.Core;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The clients that are blocked on keys, with wait queues per key. A change wakes the first client of a queue, which submits its command to
/// the log as an ordinary attempt. Once the attempt is in flight, the next client is woken, for as long as the key holds more than the
/// clients ahead will take. Attempts therefore enter the log in blocking order, without waiting for each other's replies. A client that
/// finds nothing, because a client of another server was faster, keeps its position. Commands that consume nothing (XREAD) are all woken.
/// </summary>
/// <remarks>Callable from any thread. The lock is held for one key at a time, so the replica's thread never waits long.</remarks>
internal sealed class WaitingRoom : IChangeListener
{
    /// <summary>The maximum number of concurrent attempts from one queue.</summary>
    private const int TriesMax = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], WaitingLine>?[] _lines = new Dictionary<byte[], WaitingLine>?[Limits.DatabasesMax];
    private int _waiters;

    /// <summary>The number of clients blocked on the change stream, which any change wakes.</summary>
    private int _followers;

    /// <summary>The number of blocked clients.</summary>
    public int Count => Volatile.Read(ref _waiters);

    /// <summary>The number of keys with blocked clients, in all databases.</summary>
    public int Keys
    {
        get
        {
            lock (_lock)
                return _lines.Sum(static lines => lines?.Count ?? 0);
        }
    }

    public bool IsListening => Count > 0;

    /// <summary>Adds a client to a queue of each of its keys. If the caller reads the keys afterwards, it misses no change.</summary>
    /// <param name="waiter">The client, which is notified through <see cref="ClientSession.Wake"/>.</param>
    /// <param name="arguments">The blocked command.</param>
    public void Enter(Waiter waiter, RequestArguments arguments)
    {
        Interlocked.Increment(ref _waiters);
        if (IsFollower(waiter))
            Interlocked.Increment(ref _followers);
        for (var i = 0; i < waiter.Keys.Length; i++)
        {
            lock (_lock)
                waiter.Places[i] = LineFor(waiter, i, arguments).AddLast(new Place(waiter, i));
        }
    }

    /// <summary>Removes a client from all its queues, and wakes the new first client of each.</summary>
    public void Leave(Waiter waiter)
    {
        for (var i = 0; i < waiter.Keys.Length; i++)
        {
            lock (_lock)
            {
                var line = (WaitingLine)waiter.Places[i].List!;
                line.Remove(waiter.Places[i]);
                if (line.Count == 0)
                    Remove(line, _lines[waiter.Database]!, waiter.Keys[i]);
                else if (!line.IsForAll)
                    line.First!.Value.Wake();
            }
        }

        Interlocked.Decrement(ref _waiters);
        if (IsFollower(waiter))
            Interlocked.Decrement(ref _followers);
    }

    /// <summary>
    /// Returns true if the client should make an attempt: a key holds more than the clients ahead will take, or has the wrong type, which
    /// the command itself then reports.
    /// </summary>
    public bool HasTurn(Waiter waiter, RequestArguments arguments, KeyValueState state)
    {
        var (start, end) = waiter.TakeHint();
        for (var i = start; i < end; i++)
        {
            // Writes that were in flight when the client blocked raise no notification, but an attempt through the log is ordered after
            // them. Only the first client may make one, or a new client could overtake those that blocked earlier.
            waiter.Tries = i;
            var written = state.LastWriteTo(waiter.Keys[i]);
            if (waiter.IsNew)
                waiter.UntoldUpTo = LogIndex.Max(waiter.UntoldUpTo, written);
            if (LogIndex.Min(waiter.UntoldUpTo, written) > state.AppliedIndex && IsInFront(waiter.Places[i], 1))
                return true;
            var item = state.Find(waiter.Keys[i], waiter.Database);
            if (item is null && state.Peek(waiter.Keys[i], waiter.Database) is not null && IsInFront(waiter.Places[i], 1))
                return true; // The key is being written, so only the log knows the outcome.
            if (waiter.IsNew && item is not null && item.Type != waiter.Awaiting.Awaited)
                return true;
            if (waiter.Awaiting.OfferIn(arguments, i, item, state.AppliedIndex) is > 0 and var offer && IsInFront(waiter.Places[i], offer))
                return true;
        }

        waiter.IsNew = false;
        return false;
    }

    /// <summary>Wakes the next client in the queue, once this client's attempt is in flight.</summary>
    public void Pass(Waiter waiter)
    {
        lock (_lock)
            waiter.Places[waiter.Tries].Next?.Value.Wake();
    }

    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent what)
    {
        if (Volatile.Read(ref _followers) > 0)
            return true;
        lock (_lock)
            return Find(database, key) is not null;
    }

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        foreach (ref readonly var change in changes)
        {
            if (change.Key is null)
            {
                WakeAll(change.Database); // The whole database was replaced.
                continue;
            }

            lock (_lock)
            {
                for (var line = Find(change.Database, change.Key); line is not null; line = line.Other)
                    line.Wake(change.Holds);
            }
        }

        if (Volatile.Read(ref _followers) == 0)
            return;
        lock (_lock)
            Find(0, ChangeLog.Name)?.WakeAll();
    }

    public void OnReplaced()
    {
        for (var database = 0; database < _lines.Length; database++)
            WakeAll(database);
    }

    private void WakeAll(int database)
    {
        lock (_lock)
        {
            foreach (var first in _lines[database]?.Values ?? Enumerable.Empty<WaitingLine>())
            {
                for (var line = first; line is not null; line = line.Other)
                    line.WakeAll();
            }
        }
    }

    private static bool IsFollower(Waiter waiter) => waiter.Keys is [var key] && key.AsSpan().SequenceEqual(ChangeLog.Name);

    private WaitingLine? Find(int database, ReadOnlySpan<byte> key) =>
        _lines[database] is { } lines && lines.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var line) ? line : null;

    private WaitingLine LineFor(Waiter waiter, int key, RequestArguments arguments)
    {
        var first = Find(waiter.Database, waiter.Keys[key]);
        for (var line = first; line is not null; line = line.Other)
        {
            if (line.IsFor(waiter.Awaiting, arguments))
                return line;
        }

        var lines = _lines[waiter.Database] ??= new Dictionary<byte[], WaitingLine>(Bytes.Comparer);
        var added = new WaitingLine(waiter.Awaiting, waiter.Awaiting.RivalsIn(arguments).ToArray()) { Other = first };
        return lines[waiter.Keys[key]] = added;
    }

    private static void Remove(WaitingLine line, Dictionary<byte[], WaitingLine> lines, byte[] key)
    {
        var before = lines[key];
        if (before == line && line.Other is null)
        {
            lines.Remove(key);
            return;
        }

        if (before == line)
        {
            lines[key] = line.Other!;
            return;
        }

        while (before.Other != line)
            before = before.Other!;
        before.Other = line.Other;
    }

    private bool IsInFront(LinkedListNode<Place> place, long offer)
    {
        lock (_lock)
        {
            if (place.List is WaitingLine { IsForAll: true })
                return true;
            for (var left = Math.Min(offer, TriesMax); left > 0; left--)
            {
                if (place.Previous is not { } before)
                    return true;
                place = before;
            }
        }

        return false;
    }
}
