using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Blocking;

/// <summary>A client that is blocked on one or more keys.</summary>
internal sealed class BlockedClient(IClientConnection connection, IBlockingCommand command, int database, byte[][] keys)
{
    private const int NoKey = -1;
    private const int AnyKey = -2;

    /// <summary>The index of the key that changed since the last check, which avoids checking all keys after every change.</summary>
    private int _hint = AnyKey;

    public IBlockingCommand Command { get; } = command;

    public int Database { get; } = database;

    public byte[][] Keys { get; } = keys;

    /// <summary>The memory of the keys and their entries.</summary>
    public long Bytes { get; } = BlockingState.BytesOf(keys.Length, keys.Sum(static key => (long)key.Length));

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
        connection.Signal(ClientSignals.Wake);
    }

    /// <summary>Returns the range of keys to check, and clears the hint.</summary>
    public (int Start, int End) TakeHint() => Interlocked.Exchange(ref _hint, NoKey) switch
    {
        NoKey => (0, 0),
        AnyKey => (0, Keys.Length),
        var key => (key, key + 1),
    };
}
