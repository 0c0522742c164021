namespace AkkaKv.Core.Replication;

/// <summary>
/// Streams this replica's snapshots to other replicas, in chunks of <see cref="ConsensusSettings.SnapshotChunkBytes"/> with a bounded
/// window, so that entries and heartbeats are interleaved. After a timeout it resends from the first unacknowledged chunk.
/// </summary>
/// <remarks>
/// A transfer keeps its snapshot and the log after it on disk, so it ends if it stalls (rule R19). If the snapshot is still needed, the
/// leader's order or the receiver's request is repeated, and the newest one is sent.
/// </remarks>
internal sealed class SnapshotSender(ConsensusSettings settings, ProtocolRules rules, Ready ready)
{
    private readonly List<OutgoingTransfer> _transfers = [];

    /// <summary>The number of the last requested transfer. These are negative, to differ from those that the leader orders.</summary>
    private long _requested;

    public Instant NextWake
    {
        get
        {
            var wake = Instant.Never;
            foreach (var outgoing in _transfers) wake = Instant.Min(wake, outgoing.RetryAt);
            return wake;
        }
    }

    /// <summary>Starts a transfer that the leader has ordered. A repeated order changes nothing.</summary>
    public void OnOrder(Message.SendSnapshot order, ClusterId cluster, LogIndex atLeast)
    {
        var transfer = new SnapshotTransfer(order.Epoch, order.Transfer, order.To);
        if (Find(transfer) is not null) return;
        if (_transfers.Find(outgoing => outgoing.Transfer.Peer == order.To) is { } older) Close(older);
        _transfers.Add(new OutgoingTransfer(transfer, order.Seed, cluster));
        ready.Effects.Add(new Effect.OpenSnapshot(transfer, atLeast));
    }

    /// <summary>A diverged replica requests a snapshot (rule R25). A transfer to it that is in progress finishes first.</summary>
    public void OnRequest(ReplicaId from, Epoch epoch, ClusterId cluster, LogIndex atLeast)
    {
        if (_transfers.Exists(outgoing => outgoing.Transfer.Peer == from)) return;
        OnOrder(new Message.SendSnapshot(epoch, from, --_requested, StoreId.None), cluster, atLeast);
    }

    public void OnOpened(SnapshotTransfer transfer, LogPosition position, long length, Instant now)
    {
        if (Find(transfer) is not { } outgoing)
        {
            ready.Effects.Add(new Effect.CloseSnapshot(transfer)); // The transfer was cancelled.
            return;
        }

        // It was cancelled and ordered again before the first result arrived, so the open file may not be the one that is being sent.
        if (outgoing.Length > 0)
        {
            Close(outgoing);
            return;
        }

        Invariant.Holds(length > 0);
        outgoing.Position = position;
        outgoing.Length = length;
        outgoing.OpenedAt = now;
        OnProgress(outgoing, now);
    }

    public void OnRead(SnapshotTransfer transfer, long offset, ReadOnlyMemory<byte> bytes)
    {
        if (Find(transfer) is not { } outgoing) return;
        ready.ToReplica(transfer.Peer, new Message.SnapshotChunk(
            transfer.Epoch, transfer.Number, outgoing.Position, outgoing.Length, offset, bytes, outgoing.Seed, outgoing.Cluster));
    }

    public void OnAcknowledged(ReplicaId from, Message.SnapshotAcknowledged acknowledged, Instant now)
    {
        if (Find(new SnapshotTransfer(acknowledged.Epoch, acknowledged.Transfer, from)) is not { } outgoing) return;
        if (acknowledged.Done)
        {
            Close(outgoing);
            return;
        }

        if (acknowledged.Offset > outgoing.Length) return;
        outgoing.Reported = acknowledged.Offset;
        if (acknowledged.Offset <= outgoing.Acknowledged) return;
        outgoing.Acknowledged = acknowledged.Offset;
        outgoing.Next = Math.Max(outgoing.Next, acknowledged.Offset);
        OnProgress(outgoing, now);
    }

    /// <summary>Resends after a timeout, and ends the transfers that should hold no more disk space.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="latest">The last entry in this replica's newest snapshot.</param>
    /// <param name="isLogBlocked">True while the log, or applying it, waits for disk space.</param>
    public void Tick(Instant now, LogIndex latest, bool isLogBlocked)
    {
        for (var i = _transfers.Count - 1; i >= 0; i--)
        {
            var outgoing = _transfers[i];
            if (outgoing.Length == 0) continue;

            // A receiver that reports less than before has restarted or ran out of disk space, and begins again.
            var isTimedOut = outgoing.RetryAt <= now;
            var beginsAgain = isTimedOut && outgoing.Reported < outgoing.Acknowledged;
            var isSuperseded = outgoing.Position.Index < latest;
            if (rules.EndsTransfer(outgoing.StallsAt <= now || (isSuperseded && (isLogBlocked || beginsAgain)))) Close(outgoing);
            else if (isTimedOut) Resend(outgoing, now);
        }
    }

    public void Cancel(SnapshotTransfer transfer)
    {
        if (Find(transfer) is { } outgoing) Close(outgoing);
    }

    public void CloseAll()
    {
        foreach (var outgoing in _transfers) ready.Effects.Add(new Effect.CloseSnapshot(outgoing.Transfer));
        _transfers.Clear();
    }

    private void OnProgress(OutgoingTransfer outgoing, Instant now)
    {
        // The receiver reads a complete file back before it confirms the installation.
        var installation = outgoing.Acknowledged == outgoing.Length ? ConsensusSettings.SlowestTransfer(outgoing.Length) : TimeSpan.Zero;

        // Repeated bytes count for twice as long as they first took. A restarted receiver catches up within that time, and one that
        // refuses each attempt is not sent the same snapshot for ever.
        if (outgoing.Acknowledged > outgoing.Furthest)
            (outgoing.Furthest, outgoing.RepeatsUntil) = (outgoing.Acknowledged, now + (2 * (now - outgoing.OpenedAt)));
        if (now <= outgoing.RepeatsUntil) outgoing.StallsAt = now + settings.TransferTimeout + installation;
        outgoing.RetryAt = now + settings.RetryInterval;
        ReadChunks(outgoing);
    }

    private void Resend(OutgoingTransfer outgoing, Instant now)
    {
        outgoing.RetryAt = now + settings.RetryInterval;
        outgoing.Acknowledged = Math.Min(outgoing.Acknowledged, outgoing.Reported);

        // If the snapshot is complete but not installed yet, resending the last byte polls the receiver.
        outgoing.Next = Math.Min(outgoing.Acknowledged, outgoing.Length - 1);
        ReadChunks(outgoing);
    }

    private void ReadChunks(OutgoingTransfer outgoing)
    {
        var window = (long)settings.SnapshotChunkBytes * Limits.SnapshotChunksInFlightMax;
        while (outgoing.Next < outgoing.Length && outgoing.Next - outgoing.Acknowledged < window)
        {
            var length = (int)Math.Min(settings.SnapshotChunkBytes, outgoing.Length - outgoing.Next);
            ready.Effects.Add(new Effect.ReadSnapshot(outgoing.Transfer, outgoing.Next, length));
            outgoing.Next += length;
        }
    }

    private void Close(OutgoingTransfer outgoing)
    {
        _transfers.Remove(outgoing);
        ready.Effects.Add(new Effect.CloseSnapshot(outgoing.Transfer));
    }

    private OutgoingTransfer? Find(SnapshotTransfer transfer) => _transfers.Find(outgoing => outgoing.Transfer == transfer);

    private sealed class OutgoingTransfer(SnapshotTransfer transfer, StoreId seed, ClusterId cluster)
    {
        public SnapshotTransfer Transfer { get; } = transfer;

        public StoreId Seed { get; } = seed;

        public ClusterId Cluster { get; } = cluster;

        public LogPosition Position { get; set; }

        /// <summary>The size of the snapshot; 0 until it is open.</summary>
        public long Length { get; set; }

        public long Acknowledged { get; set; }

        /// <summary>The highest offset that any attempt has reached; -1 until the snapshot is open.</summary>
        public long Furthest { get; set; } = -1;

        /// <summary>The offset that the receiver reported last.</summary>
        public long Reported { get; set; }

        public long Next { get; set; }

        public Instant RetryAt { get; set; } = Instant.Never;

        public Instant OpenedAt { get; set; }

        public Instant RepeatsUntil { get; set; }

        public Instant StallsAt { get; set; }
    }
}
