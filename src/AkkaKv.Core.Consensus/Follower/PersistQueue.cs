namespace AkkaKv.Core.Replication;

/// <summary>
/// Hands a replica's records to the disk under consecutive tickets, and holds back the replies that depend on them (R1, R4).
/// </summary>
internal sealed class PersistQueue(ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready)
{
    private readonly Queue<HeldReply> _held = new();

    /// <summary>The payloads that the disk may still read. The log may drop an entry earlier, if it is truncated or applied.</summary>
    private readonly Queue<(long Ticket, ReadOnlyMemory<byte> Payload)> _writing = new();

    /// <summary>The time since which the disk has had work and has completed none.</summary>
    private Instant _busySince;

    private Instant _stallEndedAt = Instant.LongAgo;

    /// <summary>The ticket of the last record that was handed to the disk.</summary>
    public long LastTicket { get; private set; }

    /// <summary>The ticket of the last record that is durable.</summary>
    public long Persisted { get; private set; }

    /// <summary>The bytes of the entries that are not durable yet.</summary>
    public long UnwrittenBytes { get; private set; }

    /// <summary>The free disk space, as last reported by the host.</summary>
    public DiskRoom Room { get; set; } = DiskRoom.Enough;

    /// <summary>How long the oldest outstanding write has waited; zero if there is none.</summary>
    public TimeSpan Wait => Persisted == LastTicket ? TimeSpan.Zero : clock.Now - _busySince;

    /// <summary>R29: whether the disk is stalled, or was so recently that the leader's heartbeats may still reflect it.</summary>
    public bool IsStalled => Wait >= settings.StallTimeout || clock.Now < _stallEndedAt + (settings.HeartbeatInterval * 4);

    /// <summary>R11: whether so much waits for the disk that further entries are ignored. The leader sends them again.</summary>
    public bool IsBacklogged => rules.LimitsUnwrittenEntries && UnwrittenBytes > settings.Log.UnwrittenBytes;

    /// <summary>R11: whether the queue has room for many entries again. Refilling it earlier would have most of them ignored.</summary>
    public bool HasDrained => UnwrittenBytes <= settings.Log.UnwrittenBytes / 2;

    public bool IsDurable(long ticket) => rules.IsDurable(ticket, Persisted);

    public void Append(Entry entry)
    {
        ready.Persist.Add(new DurableRecord { Kind = DurableRecordKind.Append, Ticket = NextTicket(), Entry = entry });
        if (!rules.RetainsUnwrittenEntries) return;
        PooledBuffer.Retain(entry.Payload);
        _writing.Enqueue((LastTicket, entry.Payload));
        UnwrittenBytes += entry.Payload.Length;
    }

    public void Truncate(LogIndex from) =>
        ready.Persist.Add(new DurableRecord { Kind = DurableRecordKind.Truncate, Ticket = NextTicket(), From = from });

    public void Restart(LogPosition position) =>
        ready.Persist.Add(new DurableRecord { Kind = DurableRecordKind.Restart, Ticket = NextTicket(), Base = position });

    public void Promise(Epoch epoch) =>
        ready.Persist.Add(new DurableRecord { Kind = DurableRecordKind.Promise, Ticket = NextTicket(), Promised = epoch });

    public void SetIdentity(StoreMode mode, ClusterId cluster) => ready.Persist.Add(
        new DurableRecord { Kind = DurableRecordKind.Identity, Ticket = NextTicket(), Mode = mode, ClusterId = cluster });

    /// <summary>Records that all records up to a ticket are durable. Returns false if that was already known.</summary>
    public bool TryAdvance(long ticket)
    {
        Invariant.Holds(ticket <= LastTicket);
        if (ticket <= Persisted) return false;
        var now = clock.Now;
        if (now - _busySince >= settings.StallTimeout) _stallEndedAt = now;
        (Persisted, _busySince) = (ticket, now);
        while (_writing.TryPeek(out var written) && written.Ticket <= ticket)
        {
            UnwrittenBytes -= written.Payload.Length;
            PooledBuffer.Release(_writing.Dequeue().Payload);
        }

        return true;
    }

    /// <summary>Holds a reply until all records written so far are durable.</summary>
    public void Hold(HeldKind kind, Epoch epoch, LogIndex upTo) => _held.Enqueue(new HeldReply(LastTicket, kind, epoch, upTo));

    /// <summary>Dequeues the oldest held reply if its records are durable.</summary>
    public bool TryRelease(out HeldReply reply) => _held.TryPeek(out reply) && IsDurable(reply.Ticket) && _held.TryDequeue(out reply);

    private long NextTicket()
    {
        if (Persisted == LastTicket) _busySince = clock.Now;
        return ++LastTicket;
    }
}

/// <summary>The message that a <see cref="HeldReply"/> stands for.</summary>
internal enum HeldKind : byte
{
    Promised,
    Nominated,
    Promoted,
    Acknowledged,
}

/// <summary>A reply to the leader of an epoch that waits for a ticket. An acknowledgement covers the entries up to an index.</summary>
internal readonly record struct HeldReply(long Ticket, HeldKind Kind, Epoch Epoch, LogIndex UpTo);
