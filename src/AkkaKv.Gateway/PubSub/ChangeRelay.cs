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

    private long _bytes;
    private int _hasGap;

    /// <summary>Some changes, or null for those that were missed.</summary>
    public sealed record Relayed(ChangeRelay Relay, KeyChange[]? Changes, long Bytes);

    public abstract bool IsListening { get; }

    public abstract bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent what);

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes) => Relay(changes.ToArray());

    public void OnReplaced() => RelayGap();

    /// <summary>The publisher's thread has its turn.</summary>
    public void Take(Relayed relayed)
    {
        Interlocked.Add(ref _bytes, -relayed.Bytes);
        if (relayed.Changes is { } changes)
        {
            Tell(changes);
            return;
        }

        Interlocked.Exchange(ref _hasGap, 0); // What is missed from here on is a gap of its own.
        TellOfGap();
    }

    protected void Relay(KeyChange[] changes)
    {
        var bytes = changes.Sum(static change => (long)ChangeBytes + (change.Key?.Length ?? 0));
        if (Interlocked.Add(ref _bytes, bytes) <= BytesMax)
        {
            publisher.Tell(new Relayed(this, changes, bytes), ActorRefs.NoSender);
            return;
        }

        Interlocked.Add(ref _bytes, -bytes);
        RelayGap();
    }

    /// <summary>One is enough for all that is missed until the publisher has its turn.</summary>
    private void RelayGap()
    {
        if (Interlocked.Exchange(ref _hasGap, 1) == 0)
            publisher.Tell(new Relayed(this, null, 0), ActorRefs.NoSender);
    }

    protected abstract void Tell(KeyChange[] changes);

    /// <summary>Anything may have changed.</summary>
    protected abstract void TellOfGap();
}
