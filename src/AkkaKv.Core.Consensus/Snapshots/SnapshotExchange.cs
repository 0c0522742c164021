namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides which snapshots a replica sends and accepts: to catch up beyond the log (R4), to seed uninitialized storage (R12), or to repair
/// a diverged state (R25).
/// </summary>
internal sealed class SnapshotExchange(
    ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, Acceptor acceptor, FollowerLog log,
    StateRepair repair)
{
    public SnapshotSender Sender { get; } = new(settings, rules, ready);

    public SnapshotReceiver Receiver { get; } = new(settings, rules, ready);

    /// <summary>The last entry in the storage's newest snapshot.</summary>
    public LogIndex Latest { get; private set; }

    public Instant NextWake(DiskRoom room) => Instant.Min(Sender.NextWake, Receiver.StallsAt(isLogBlocked: room == DiskRoom.None));

    /// <param name="isApplyingBlocked">True while committed entries wait for disk space.</param>
    public void Tick(DiskRoom room, bool isApplyingBlocked)
    {
        var isLogBlocked = room == DiskRoom.None;

        // Cleaning a disk that is short of space replaces a snapshot without changing its index, so any may be outdated then.
        if (room == DiskRoom.Short) Sender.Tick(clock.Now, LogIndex.End, isApplyingBlocked);
        else Sender.Tick(clock.Now, Latest, isLogBlocked);
        Receiver.Tick(clock.Now, isLogBlocked);
    }

    public void OnTaken(LogPosition position) => Latest = LogIndex.Max(Latest, position.Index);

    public void OnSendSnapshot(Message.SendSnapshot order)
    {
        if (acceptor.Accepts(order) && !repair.IsDiverged) Sender.OnOrder(order, acceptor.Cluster, Latest);
    }

    public void OnRequestSnapshot(ReplicaId from, Message.RequestSnapshot request)
    {
        if (request.Epoch != acceptor.Promised || acceptor.Mode != StoreMode.Voter) return;
        if (repair.IsDiverged || log.Applied < request.AtLeast) return;
        Sender.OnRequest(from, acceptor.Promised, acceptor.Cluster, LogIndex.Max(Latest, request.AtLeast));
    }

    /// <summary>
    /// Processes a chunk. Returns true if the log already has the snapshot's entries, which the caller then acknowledges.
    /// </summary>
    public bool OnChunk(ReplicaId from, Message.SnapshotChunk chunk)
    {
        var wanted = acceptor.Mode == StoreMode.Blank
            ? chunk.Seed == acceptor.Storage && acceptor.Storage != StoreId.None && acceptor.IsSettled
            : chunk.Epoch == acceptor.Promised && acceptor.IsSettled;
        if (!wanted) return false;
        if (acceptor.Mode == StoreMode.Voter && !Needs(chunk.Position))
        {
            ready.ToReplica(from, new Message.SnapshotAcknowledged(chunk.Epoch, chunk.Transfer, 0, Done: true));
            return true;
        }

        repair.OnChunk(clock.Now);
        Receiver.OnChunk(from, chunk, clock.Now);
        return false;
    }

    /// <summary>Ends a transfer whose snapshot is durable, and moves the log to it. The caller replaces the state.</summary>
    /// <param name="transfer">The transfer.</param>
    /// <param name="position">The last position that the snapshot covers.</param>
    /// <param name="seeded">The cluster that uninitialized storage joins with this snapshot; null for a voter.</param>
    /// <returns>False if the snapshot is no longer wanted.</returns>
    public bool TryInstall(SnapshotTransfer transfer, LogPosition position, out ClusterId? seeded)
    {
        var seed = Receiver.Seed;
        seeded = acceptor.Mode == StoreMode.Blank ? seed.Cluster : null;
        if (!Receiver.Finish(transfer, done: true) || !Needs(position)) return false;
        if (seeded is not null && (seed.Storage != acceptor.Storage || transfer.Epoch <= acceptor.Promised)) return false;

        // R25: a repair replaces only the state. The entries after the snapshot may have been acknowledged, so they stay.
        if (log.HasPosition(position))
        {
            ready.Effects.Add(new Effect.CheckpointSnapshot(position));
            return true;
        }

        Latest = position.Index;
        log.Restart(position);
        return true;
    }

    /// <summary>
    /// A snapshot is needed if the log lacks its position, or if it can replace a diverged state (R25). It must then be newer than all
    /// snapshots of that state.
    /// </summary>
    private bool Needs(LogPosition snapshot) => !log.HasPosition(snapshot) || (repair.IsFetching && log.Applied < snapshot.Index);
}
