namespace AkkaKv.Core.Replication;

/// <summary>How the leader sends entries to a replica.</summary>
internal enum ProgressMode : byte
{
    /// <summary>One message at a time, until the leader has found where the logs match.</summary>
    Probe = 1,

    /// <summary>Pipelined, without waiting for replies.</summary>
    Stream,

    /// <summary>Not at all, while a snapshot is being transferred.</summary>
    Snapshot,
}

/// <summary>The leader's view of one replica within an epoch. The leader's own replica has one too.</summary>
internal sealed class Progress(ReplicaId id)
{
    private readonly Queue<(LogIndex Last, int Bytes)> _inFlight = new();

    public ReplicaId Id { get; } = id;

    /// <summary>Whether the replica has promised this epoch.</summary>
    public bool HasPromised { get; set; }

    public StoreId Storage { get; set; }

    /// <summary>Whether the replica reported uninitialized storage and has not promised since.</summary>
    public bool IsUninitialized { get; set; }

    /// <summary>
    /// The last entry that is durable at the replica and matches the leader's log. It decreases only if the disk is lost.
    /// </summary>
    public LogIndex Match { get; set; }

    /// <summary>The last matching entry in the memory of incarnation <see cref="Incarnation"/> (option R).</summary>
    public LogIndex Received { get; set; }

    public long Incarnation { get; set; }

    /// <summary>The time since which the replica has been short of disk space (R19); null if it is not.</summary>
    public Instant? DiskFullSince { get; set; }

    public bool DiskFull => DiskFullSince is not null;

    /// <summary>The feature level that the replica's build supports (R22); 0 until it is reported.</summary>
    public int Level { get; set; }

    /// <inheritdoc cref="Message.HeartbeatAcknowledged.AwaitsFirstLevel"/>
    public bool AwaitsFirstLevel { get; set; }

    // Log replication.

    public ProgressMode Mode { get; set; } = ProgressMode.Probe;

    /// <summary>The first index that has not been sent.</summary>
    public LogIndex Next { get; set; }

    /// <summary>In probe mode, the index before the entries whose reply is outstanding; otherwise null.</summary>
    public LogIndex? Probing { get; set; }

    /// <summary>Whether the entries from <see cref="Next"/> on are being fetched from another replica.</summary>
    public bool Fetching { get; set; }

    /// <summary>The start of the retransmission timer: the last progress, or the last send while nothing was in flight.</summary>
    public Instant LastProgressAt { get; set; }

    /// <summary>The number of retransmissions since the last progress.</summary>
    public int Retries { get; set; }

    /// <summary>The highest commit index sent to the replica.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>The number of the snapshot transfer in progress; 0 for none.</summary>
    public long Transfer { get; set; }

    /// <summary>The number of unacknowledged messages that carry entries.</summary>
    public int MessagesInFlight => _inFlight.Count;

    /// <summary>The bytes of the unacknowledged entries.</summary>
    public long BytesInFlight { get; private set; }

    /// <summary>Whether the replica gains on the log while it is far behind.</summary>
    public GainMeter Gain { get; } = new();

    // Heartbeats (R6).

    public RoundTripMeter RoundTrip { get; } = new();

    /// <summary>The highest heartbeat that the replica has acknowledged.</summary>
    public ulong AckSequence { get; set; }

    public Instant AckedAt { get; set; } = Instant.LongAgo;

    /// <inheritdoc cref="Message.HeartbeatAcknowledged.IsDraining"/>
    public bool IsDraining { get; set; }

    /// <summary>Records that the entries up to <paramref name="last"/> were sent.</summary>
    public void OnSent(LogIndex last, int bytes)
    {
        Next = last.Next;
        _inFlight.Enqueue((last, bytes));
        BytesInFlight += bytes;
        Gain.OnSent(last, bytes);
    }

    /// <summary>Records that the replica has the entries up to <paramref name="upTo"/>.</summary>
    public void OnAcknowledged(LogIndex upTo)
    {
        while (_inFlight.TryPeek(out var sent) && sent.Last <= upTo) BytesInFlight -= _inFlight.Dequeue().Bytes;
    }

    /// <summary>Returns to probe mode, and sends again from <paramref name="next"/>.</summary>
    public void Rewind(LogIndex next)
    {
        Next = next;
        Mode = ProgressMode.Probe;
        Probing = null;
        Fetching = false;
        _inFlight.Clear();
        BytesInFlight = 0;
    }
}
