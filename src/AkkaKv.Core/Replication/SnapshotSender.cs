namespace AkkaKv.Core.Replication;

/// <summary>
/// Streams this replica's snapshots to other replicas, in chunks of <see cref="ReplicationSettings.SnapshotChunkBytes"/> with a bounded
/// window, so that entries and heartbeats are interleaved. After a timeout it resends from the first unacknowledged chunk.
/// </summary>
internal sealed class SnapshotSender(ReplicationSettings settings, Ready ready)
{
    private readonly List<Sending> _sendings = [];

    /// <summary>The number of the last requested transfer. These are negative, to differ from those that the leader orders.</summary>
    private long _requested;

    public Instant NextWake
    {
        get
        {
            var wake = Instant.Never;
            foreach (var sending in _sendings) wake = Instant.Min(wake, sending.MovedAt + settings.RetryInterval);
            return wake;
        }
    }

    /// <summary>Starts a transfer that the leader has ordered. A repeated order changes nothing.</summary>
    public void OnOrder(Message.SendSnapshot order, ClusterId cluster, LogIndex atLeast, Instant now)
    {
        var transfer = new SnapshotTransfer(order.Epoch, order.Transfer, order.To);
        if (Find(transfer) is not null) return;
        if (_sendings.Find(sending => sending.Transfer.Peer == order.To) is { } older) Close(older);
        _sendings.Add(new Sending(transfer, order.Seed, cluster, now));
        ready.Effects.Add(new Effect.OpenSnapshot(transfer, atLeast));
    }

    /// <summary>A diverged replica requests a snapshot (rule R25). A transfer to it that is in progress finishes first.</summary>
    public void OnRequest(ReplicaId from, Epoch epoch, ClusterId cluster, LogIndex atLeast, Instant now)
    {
        if (_sendings.Exists(sending => sending.Transfer.Peer == from)) return;
        OnOrder(new Message.SendSnapshot(epoch, from, --_requested, StoreId.None), cluster, atLeast, now);
    }

    public void OnOpened(SnapshotTransfer transfer, LogPosition position, long length, Instant now)
    {
        if (Find(transfer) is not { Length: 0 } sending)
        {
            ready.Effects.Add(new Effect.CloseSnapshot(transfer)); // The transfer was cancelled.
            return;
        }

        Invariant.Holds(length > 0);
        sending.Position = position;
        sending.Length = length;
        sending.MovedAt = now;
        Pump(sending);
    }

    public void OnRead(SnapshotTransfer transfer, long offset, ReadOnlyMemory<byte> bytes)
    {
        if (Find(transfer) is not { } sending) return;
        ready.ToReplica(transfer.Peer, new Message.SnapshotChunk(
            transfer.Epoch, transfer.Number, sending.Position, sending.Length, offset, bytes, sending.Seed, sending.Cluster));
    }

    public void OnAcknowledged(ReplicaId from, Message.SnapshotAcknowledged acknowledged, Instant now)
    {
        if (Find(new SnapshotTransfer(acknowledged.Epoch, acknowledged.Transfer, from)) is not { } sending) return;
        if (acknowledged.Done)
        {
            Close(sending);
            return;
        }

        if (acknowledged.Offset > sending.Length) return;
        sending.Reported = acknowledged.Offset;
        if (acknowledged.Offset <= sending.Acknowledged) return;
        sending.Acknowledged = acknowledged.Offset;
        sending.Next = Math.Max(sending.Next, acknowledged.Offset);
        sending.MovedAt = now;
        Pump(sending);
    }

    public void Tick(Instant now)
    {
        foreach (var sending in _sendings)
        {
            if (sending.Length == 0 || now < sending.MovedAt + settings.RetryInterval) continue;
            sending.MovedAt = now;

            // A receiver that reports less than before has restarted or ran out of disk space, so the transfer goes back too.
            sending.Acknowledged = Math.Min(sending.Acknowledged, sending.Reported);

            // If the snapshot is complete but not installed yet, resending the last byte polls the receiver.
            var repeat = sending.Acknowledged == sending.Length ? Math.Max(0, sending.Length - 1) : sending.Acknowledged;
            sending.Next = repeat;
            Pump(sending);
        }
    }

    public void CloseAll()
    {
        foreach (var sending in _sendings) ready.Effects.Add(new Effect.CloseSnapshot(sending.Transfer));
        _sendings.Clear();
    }

    private void Pump(Sending sending)
    {
        var window = (long)settings.SnapshotChunkBytes * Limits.SnapshotChunksInFlightMax;
        while (sending.Next < sending.Length && sending.Next - sending.Acknowledged < window)
        {
            var length = (int)Math.Min(settings.SnapshotChunkBytes, sending.Length - sending.Next);
            ready.Effects.Add(new Effect.ReadSnapshot(sending.Transfer, sending.Next, length));
            sending.Next += length;
        }
    }

    private void Close(Sending sending)
    {
        _sendings.Remove(sending);
        ready.Effects.Add(new Effect.CloseSnapshot(sending.Transfer));
    }

    private Sending? Find(SnapshotTransfer transfer) => _sendings.Find(sending => sending.Transfer == transfer);

    private sealed class Sending(SnapshotTransfer transfer, StoreId seed, ClusterId cluster, Instant now)
    {
        public SnapshotTransfer Transfer { get; } = transfer;

        public StoreId Seed { get; } = seed;

        public ClusterId Cluster { get; } = cluster;

        public LogPosition Position { get; set; }

        /// <summary>The size of the snapshot; 0 until it is open.</summary>
        public long Length { get; set; }

        public long Acknowledged { get; set; }

        /// <summary>The offset that the receiver reported last.</summary>
        public long Reported { get; set; }

        public long Next { get; set; }

        public Instant MovedAt { get; set; } = now;
    }
}
