using System.Collections.Concurrent;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Takes changes of the data from the replica's thread, which has other things to do, to that of the publisher, in their order. It never
/// keeps more than a server can tell in a second or so: beyond that, the publisher learns that some were missed.
/// </summary>
/// <param name="publisher">Gives what it gets back to <see cref="Take"/>.</param>
internal abstract class ChangeRelay(IActorRef publisher) : IChangeListener
{
    private const long BytesMax = 64 * 1024 * 1024;

    /// <summary>What a change takes beside its key.</summary>
    private const int ChangeBytes = 64;

    private readonly ConcurrentQueue<ClientSession> _waiting = new();
    private long _bytes;
    private int _hasGap;

    /// <summary>Entries with changes that it wants: so many have begun to be applied, were applied, and were told of.</summary>
    private long _begun;
    private long _applied;
    private long _told;

    /// <summary>Some changes, or null for those that were missed.</summary>
    /// <param name="UpTo">How many entries are told of with them.</param>
    public sealed record Relayed(ChangeRelay Relay, KeyChange[]? Changes, long Bytes, long UpTo);

    /// <summary>Stands for all changes that anybody may know of by now, also from an answer. Readable from any thread.</summary>
    public long Mark => Volatile.Read(ref _begun);

    public abstract bool IsListening { get; }

    public abstract bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent what);

    public void OnChanging() => Interlocked.Increment(ref _begun);

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        Interlocked.Exchange(ref _applied, _begun);
        Relay(changes.ToArray(), _applied);
    }

    public void OnReplaced()
    {
        Interlocked.Exchange(ref _applied, _begun);
        RelayGap();
    }

    /// <summary>
    /// True if the messages for all changes up to a <see cref="Mark"/> are with the sessions. Otherwise the session is woken when there are
    /// more. Callable from any thread.
    /// </summary>
    public bool HasTold(long mark, ClientSession session)
    {
        if (mark <= Volatile.Read(ref _told))
            return true;
        _waiting.Enqueue(session);
        Interlocked.MemoryBarrier();
        return mark <= Volatile.Read(ref _told);
    }

    /// <summary>The publisher's thread has its turn.</summary>
    public void Take(Relayed relayed)
    {
        Interlocked.Add(ref _bytes, -relayed.Bytes);
        var upTo = relayed.UpTo;
        if (relayed.Changes is { } changes)
        {
            Tell(changes);
        }
        else
        {
            Interlocked.Exchange(ref _hasGap, 0); // What is missed from here on is a gap of its own.
            upTo = Volatile.Read(ref _applied);
            TellOfGap();
        }

        Interlocked.Exchange(ref _told, Math.Max(_told, upTo));
        for (var left = _waiting.Count; left > 0 && _waiting.TryDequeue(out var session); left--)
            session.Wake();
    }

    protected void Relay(KeyChange[] changes, long upTo = 0)
    {
        var bytes = changes.Sum(static change => (long)ChangeBytes + (change.Key?.Length ?? 0));
        if (Interlocked.Add(ref _bytes, bytes) <= BytesMax)
        {
            publisher.Tell(new Relayed(this, changes, bytes, upTo), ActorRefs.NoSender);
            return;
        }

        Interlocked.Add(ref _bytes, -bytes);
        RelayGap();
    }

    /// <summary>One is enough for all that is missed until the publisher has its turn.</summary>
    private void RelayGap()
    {
        if (Interlocked.Exchange(ref _hasGap, 1) == 0)
            publisher.Tell(new Relayed(this, null, 0, 0), ActorRefs.NoSender);
    }

    protected abstract void Tell(KeyChange[] changes);

    /// <summary>Anything may have changed.</summary>
    protected abstract void TellOfGap();
}
