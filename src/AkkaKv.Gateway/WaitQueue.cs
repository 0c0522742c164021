using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>The clients that compete for the same data of one key, in the order in which they blocked.</summary>
/// <param name="command">The command of the client that created the queue.</param>
/// <param name="rivals">See <see cref="IAwaiting.RivalsIn"/>.</param>
internal sealed class WaitQueue(IAwaiting command, byte[] rivals) : LinkedList<WaitQueueEntry>
{
    public bool WakesAll => command.IsForAll;

    /// <summary>The next queue of the same key. Most keys have only one.</summary>
    public WaitQueue? NextQueue { get; set; }

    public bool IsFor(IAwaiting other, RequestArguments arguments) =>
        command.Awaited == other.Awaited && WakesAll == other.IsForAll && other.RivalsIn(arguments).SequenceEqual(rivals);

    /// <summary>Wakes the first client after a write to the key, or all clients if they do not consume the data.</summary>
    /// <param name="type">The key's type after the write; null if it was deleted.</param>
    public void Wake(ItemType? type)
    {
        if (type != command.Awaited && !command.EndsWithKey)
            return;
        for (var entry = First; entry is not null; entry = WakesAll ? entry.Next : null)
            entry.Value.Wake();
    }

    public void WakeAll()
    {
        foreach (var entry in this)
            entry.Wake();
    }
}

/// <summary>A blocked client's entry in one wait queue.</summary>
/// <param name="KeyIndex">The index of the queue's key among the client's keys.</param>
internal readonly record struct WaitQueueEntry(BlockedClient Client, int KeyIndex)
{
    public void Wake() => Client.Wake(KeyIndex);
}

/// <summary>A client that is blocked on one or more keys.</summary>
internal sealed class BlockedClient(ClientSession session, IAwaiting command, int database, byte[][] keys)
{
    private const int NoKey = -1;
    private const int AnyKey = -2;

    /// <summary>The index of the key that changed since the last check, which avoids checking all keys after every change.</summary>
    private int _hint = AnyKey;

    public IAwaiting Command { get; } = command;

    public int Database { get; } = database;

    public byte[][] Keys { get; } = keys;

    public LinkedListNode<WaitQueueEntry>[] Entries { get; } = new LinkedListNode<WaitQueueEntry>[keys.Length];

    /// <summary>The index of the key that the current attempt is for.</summary>
    public int AttemptKeyIndex { get; set; }

    /// <summary>True until the first check completes. A key of the wrong type is an error only during that check.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>
    /// The last write to any of the keys that was already in the log when the client blocked. Such writes raise no notification.
    /// </summary>
    public LogIndex UnnotifiedUpTo { get; set; }

    public void Wake(int key)
    {
        var hint = Interlocked.CompareExchange(ref _hint, key, NoKey);
        if (hint != NoKey && hint != key)
            Interlocked.Exchange(ref _hint, AnyKey);
        session.Wake();
    }

    /// <summary>Returns the range of keys to check, and clears the hint.</summary>
    public (int Start, int End) TakeHint() => Interlocked.Exchange(ref _hint, NoKey) switch
    {
        NoKey => (0, 0),
        AnyKey => (0, Keys.Length),
        var key => (key, key + 1),
    };
}
