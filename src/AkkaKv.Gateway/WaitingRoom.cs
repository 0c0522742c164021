using AkkaKv.Core;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// Clients that wait for keys to come to hold something, each key with a line of those who wait for it. A change wakes who is in front. He
/// tries, which is a command in the log like any other; and when it is on its way, the next one is woken, as long as there is more than
/// those in front of him will take. So the tries come into the log in the order of waiting, and none has to wait for the answer to the one
/// before. Who finds nothing, because a client of another server was there first, keeps his place. What all get (XREAD) wakes all, and each
/// reads it for himself.
/// </summary>
/// <remarks>Callable from any thread. The lock is held for one key at a time, so the replica's thread never waits for long.</remarks>
internal sealed class WaitingRoom : IChangeListener
{
    /// <summary>Those of one line that may try at the same time.</summary>
    private const int TriesMax = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], WaitingLine>?[] _lines = new Dictionary<byte[], WaitingLine>?[Limits.DatabasesMax];
    private int _waiters;

    /// <summary>Those of them who wait for any change, wherever it is.</summary>
    private int _followers;

    /// <summary>Clients that wait.</summary>
    public int Count => Volatile.Read(ref _waiters);

    /// <summary>Keys for which anybody waits, of all databases.</summary>
    public int Keys
    {
        get
        {
            lock (_lock)
                return _lines.Sum(static lines => lines?.Count ?? 0);
        }
    }

    public bool IsListening => Count > 0;

    /// <summary>Takes a place in a line of each key. Whoever looks for the keys after that misses no change.</summary>
    /// <param name="waiter">The client; it is told by <see cref="ClientSession.Wake"/>.</param>
    /// <param name="arguments">Its command.</param>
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

    /// <summary>Gives up all places; who is in front now is woken.</summary>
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
    /// True if a key holds more than those in front will take, or holds what cannot be waited for: then the command says so itself.
    /// </summary>
    public bool HasTurn(Waiter waiter, RequestArguments arguments, KeyValueState state)
    {
        var (start, end) = waiter.TakeHint();
        for (var i = start; i < end; i++)
        {
            // What was on its way when the first one came here is not told of. Whoever asks the log is behind it; but only who is in
            // front may, or a newcomer would take what others have waited for.
            waiter.Tries = i;
            var written = state.LastWriteTo(waiter.Keys[i]);
            if (waiter.IsNew)
                waiter.UntoldUpTo = LogIndex.Max(waiter.UntoldUpTo, written);
            if (LogIndex.Min(waiter.UntoldUpTo, written) > state.AppliedIndex && IsInFront(waiter.Places[i], 1))
                return true;
            var item = state.Find(waiter.Keys[i], waiter.Database);
            if (item is null && state.Peek(waiter.Keys[i], waiter.Database) is not null && IsInFront(waiter.Places[i], 1))
                return true; // It is being written just now, and only the log knows what will be left.
            if (waiter.IsNew && item is not null && item.Type != waiter.Awaiting.Awaited)
                return true;
            if (waiter.Awaiting.OfferIn(arguments, i, item, state.AppliedIndex) is > 0 and var offer && IsInFront(waiter.Places[i], offer))
                return true;
        }

        waiter.IsNew = false;
        return false;
    }

    /// <summary>Its try is on its way: the next one may look.</summary>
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
                WakeAll(change.Database); // Keys may have come with other contents.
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
