using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Passes key changes, in order, from the replica's thread to the publisher actor. The backlog is limited to about one second of work,
/// or less in a small heap. Beyond that, changes are dropped and the publisher is notified of a gap.
/// </summary>
/// <param name="publisher">The actor that passes each <see cref="Relayed"/> message to <see cref="Take"/>.</param>
internal abstract class ChangeRelay(ClientMemory memory, ICanTell publisher) : IChangeListener
{
    private const long BytesMax = 96 * 1024 * 1024;

    /// <summary>The estimated memory of a change without its key, and that of a batch without its changes.</summary>
    private const int ChangeBytes = 96;

    private readonly WaitingConnections _waiting = new();
    private readonly TableCharge _backlog = new(memory, BytesMax);
    private int _hasGap;

    /// <summary>Counts of the entries with relevant changes: those that began to be applied, those applied, and those published.</summary>
    private long _begun;
    private long _applied;
    private long _published;

    /// <summary>A batch of changes, or a gap if the changes are null.</summary>
    /// <param name="UpTo">The number of entries that are published once this batch is.</param>
    public sealed record Relayed(ChangeRelay Relay, KeyChange[]? Changes, long Bytes, long UpTo);

    /// <summary>
    /// A position that covers every change that any client may have observed so far, even through a reply. Readable from any thread.
    /// </summary>
    public long Mark => Volatile.Read(ref _begun);

    public abstract bool IsListening { get; }

    public abstract bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent);

    public void OnChanging() => Interlocked.Increment(ref _begun);

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        Interlocked.Exchange(ref _applied, _begun);
        Relay(changes.ToArray(), _applied);
    }

    public void OnReplaced()
    {
        Interlocked.Exchange(ref _applied, Interlocked.Increment(ref _begun));
        RelayGap();
    }

    /// <summary>
    /// Returns true if the messages for all changes up to a <see cref="Mark"/> are queued for their clients. Otherwise the connection is
    /// woken after the next batch. Callable from any thread.
    /// </summary>
    public bool HasPublished(long mark, IClientConnection connection)
    {
        if (mark <= Volatile.Read(ref _published))
            return true;
        _waiting.Add(connection);
        return mark <= Volatile.Read(ref _published);
    }

    /// <summary>Publishes a relayed batch. Runs in the publisher actor.</summary>
    public void Take(Relayed relayed)
    {
        var upTo = relayed.UpTo;
        if (relayed.Changes is { } changes)
        {
            Publish(changes);
        }
        else
        {
            Interlocked.Exchange(ref _hasGap, 0); // Changes dropped from now on form a new gap.
            upTo = Volatile.Read(ref _applied);
            PublishGap();
        }

        _backlog.Add(-relayed.Bytes);
        Interlocked.Exchange(ref _published, Math.Max(_published, upTo));
        _waiting.WakeAll();
    }

    protected void Relay(KeyChange[] changes, long upTo = 0)
    {
        var bytes = ChangeBytes + changes.Sum(static change => (long)ChangeBytes + (change.Key?.Length ?? 0));
        if (!_backlog.HasRoomFor(bytes))
        {
            RelayGap();
            return;
        }

        _backlog.Add(bytes);
        publisher.Tell(new Relayed(this, changes, bytes, upTo), ActorRefs.NoSender);
    }

    /// <summary>Reports a gap. One message covers all changes that are dropped until the publisher handles it.</summary>
    private void RelayGap()
    {
        if (Interlocked.Exchange(ref _hasGap, 1) == 0)
            publisher.Tell(new Relayed(this, null, 0, 0), ActorRefs.NoSender);
    }

    protected abstract void Publish(KeyChange[] changes);

    /// <summary>Handles dropped changes: any key may have changed.</summary>
    protected abstract void PublishGap();
}
