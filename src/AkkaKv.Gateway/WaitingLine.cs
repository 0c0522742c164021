using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>Those who want the same of a key, in the order of their waiting.</summary>
/// <param name="awaiting">The command with which the first one came.</param>
/// <param name="rivals">See <see cref="IAwaiting.RivalsIn"/>.</param>
internal sealed class WaitingLine(IAwaiting awaiting, byte[] rivals) : LinkedList<Place>
{
    public bool IsForAll => awaiting.IsForAll;

    /// <summary>The next line of the same key. Most keys have one.</summary>
    public WaitingLine? Other { get; set; }

    public bool IsFor(IAwaiting other, RequestArguments arguments) =>
        awaiting.Awaited == other.Awaited && IsForAll == other.IsForAll && other.RivalsIn(arguments).SequenceEqual(rivals);

    /// <summary>Tells those who may have their turn that the key was written.</summary>
    /// <param name="holds">What it has held since; null for nothing.</param>
    public void Wake(ItemType? holds)
    {
        if (holds != awaiting.Awaited && !awaiting.EndsWithKey)
            return;
        for (var place = First; place is not null; place = IsForAll ? place.Next : null)
            place.Value.Wake();
    }

    public void WakeAll()
    {
        foreach (var place in this)
            place.Wake();
    }
}

/// <summary>A place in a line.</summary>
/// <param name="Key">Which of the waiter's keys it is.</param>
internal readonly record struct Place(Waiter Waiter, int Key)
{
    public void Wake() => Waiter.Wake(Key);
}

/// <summary>A client that waits.</summary>
internal sealed class Waiter(ClientSession session, IAwaiting awaiting, int database, byte[][] keys)
{
    private const int NoKey = -1;
    private const int AnyKey = -2;

    /// <summary>The key that changed since the last look: to look at all of them after each change would take long.</summary>
    private int _hint = AnyKey;

    public IAwaiting Awaiting { get; } = awaiting;

    public int Database { get; } = database;

    public byte[][] Keys { get; } = keys;

    public LinkedListNode<Place>[] Places { get; } = new LinkedListNode<Place>[keys.Length];

    /// <summary>The key for which it tries.</summary>
    public int Tries { get; set; }

    /// <summary>It has only come: a key that holds another type is an error now, and later it is not.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>The last write to one of its keys that was in the log when it came.</summary>
    public LogIndex UntoldUpTo { get; set; }

    public void Wake(int key)
    {
        var hint = Interlocked.CompareExchange(ref _hint, key, NoKey);
        if (hint != NoKey && hint != key)
            Interlocked.Exchange(ref _hint, AnyKey);
        session.Wake();
    }

    /// <summary>The keys to look at.</summary>
    public (int Start, int End) TakeHint() => Interlocked.Exchange(ref _hint, NoKey) switch
    {
        NoKey => (0, 0),
        AnyKey => (0, Keys.Length),
        var key => (key, key + 1),
    };
}
