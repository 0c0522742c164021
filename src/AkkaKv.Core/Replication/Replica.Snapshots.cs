using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <content>Snapshots from replica to replica: catching up beyond the log, and filling a blank store (R12).</content>
public sealed partial class Replica
{
    /// <summary>Receives the result of <see cref="Effect.OpenSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="position">The last position that the snapshot covers.</param>
    /// <param name="length">The size in bytes, at least 1.</param>
    public void OnSnapshotOpened(SnapshotTransfer transfer, LogPosition position, long length) =>
        _sender.OnOpened(transfer, position, length, _clock.Now);

    /// <summary>Receives the result of <see cref="Effect.ReadSnapshot"/>. The host must not modify the bytes afterwards.</summary>
    public void OnSnapshotRead(SnapshotTransfer transfer, long offset, ReadOnlyMemory<byte> bytes) =>
        _sender.OnRead(transfer, offset, bytes);

    /// <summary>Receives the result of <see cref="Effect.WriteSnapshot"/>.</summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="written">The number of bytes now in the file.</param>
    public void OnSnapshotWritten(SnapshotTransfer transfer, long written) => _receiver.OnWritten(transfer, written);

    /// <summary>
    /// Receives the result of <see cref="Effect.InstallSnapshot"/>. A snapshot is a committed prefix of the log, so it may replace the
    /// state in any epoch. The old state is released before the new one is loaded, because memory may not hold both. Until then entries are
    /// stored and acknowledged, but nothing is applied or read.
    /// </summary>
    /// <param name="transfer">The effect's transfer.</param>
    /// <param name="position">The effect's position.</param>
    /// <param name="state">The snapshot's metadata, without its items.</param>
    public void OnSnapshotInstalled(SnapshotTransfer transfer, LogPosition position, KeyValueState state)
    {
        var seed = _receiver.Seed;
        if (_stopped || !_receiver.Finish(transfer, done: true)) return;
        Invariant.Holds(state.Applied == position && state.IsMetadataOnly);
        if (!Needs(position)) return;
        var seeded = _mode == StoreMode.Blank;
        if (seeded && (seed.Store != _store || transfer.Epoch <= _promised)) return;

        // R25: a repair replaces only the state. The entries after the snapshot may have been acknowledged, so they stay.
        if (HasPosition(position)) Ready.Effects.Add(new Effect.CheckpointSnapshot(position));
        else RestartLog(position);
        ReplaceState(state);
        _divergence.OnSnapshotInstalled(position.Index, _ticket);
        _reads.RefuseAll(ReplyStatus.Loading);
        Ready.Effects.Add(new Effect.LoadSnapshot(position));
        if (seeded) BecomeVoter(transfer.Epoch, seed.Cluster);
        _forwarder.OnOutcomesMissed();
        Verify(position.Index);
        Ready.Notices.Add(seeded ? new Notice.StoreSeeded(position) : new Notice.SnapshotInstalled(position));
    }

    /// <summary>Receives the result of <see cref="Effect.LoadSnapshot"/>.</summary>
    public void OnSnapshotLoaded(KeyValueState state)
    {
        if (_stopped || state.Applied != _state.Applied) return; // Another snapshot was installed since.
        for (var index = Applied.Next; index <= _log.Last.Index; index = index.Next) state.MarkPending(_log[index]);
        ReplaceState(state);
        StopServingIfDiverged();
        AdvanceCommit();
    }

    /// <summary>Records that an incoming snapshot is damaged or does not fit on the disk. The leader will order another.</summary>
    public void OnSnapshotFailed(SnapshotTransfer transfer) => _receiver.Finish(transfer, done: false);

    private void OnSendSnapshot(Message.SendSnapshot order)
    {
        if (Accepts(order) && !IsDiverged) _sender.OnOrder(order, _cluster, _snapshot, _clock.Now);
    }

    private void OnRequestSnapshot(ReplicaId from, Message.RequestSnapshot request)
    {
        if (request.Epoch != _promised || _mode != StoreMode.Voter || IsDiverged || Applied < request.AtLeast) return;
        _sender.OnRequest(from, _promised, _cluster, LogIndex.Max(_snapshot, request.AtLeast), _clock.Now);
    }

    private void OnSnapshotChunk(ReplicaId from, Message.SnapshotChunk chunk)
    {
        var wanted = _mode == StoreMode.Blank
            ? chunk.Seed == _store && _store != StoreId.None && IsSettled
            : chunk.Epoch == _promised && IsSettled;
        if (!wanted) return;
        if (_mode == StoreMode.Voter && !Needs(chunk.Position))
        {
            // The entries arrived first. Notify the sender and the leader.
            Ready.ToReplica(from, new Message.SnapshotAcknowledged(chunk.Epoch, chunk.Transfer, 0, Done: true));
            Verify(LogIndex.Max(chunk.Position.Index, Applied));
            return;
        }

        _divergence.Repair.OnChunk(_clock.Now);
        _receiver.OnChunk(from, chunk, _clock.Now);
    }

    private void RestartLog(LogPosition position)
    {
        _snapshot = position.Index;
        _log.Restart(position);
        Persist(new DurableRecord { Kind = DurableRecordKind.Restart, Ticket = ++_ticket, Base = position });
    }

    private void BecomeVoter(Epoch epoch, ClusterId cluster)
    {
        _mode = StoreMode.Voter;
        _cluster = cluster;
        EnterEpoch(epoch);
        Persist(new DurableRecord { Kind = DurableRecordKind.Promise, Ticket = ++_ticket, Promised = epoch });
        _settlesAt = PersistIdentity();
    }

    /// <summary>A snapshot is needed if the log lacks its position, or if it can replace a diverged state (R25).</summary>
    private bool Needs(LogPosition snapshot) => !HasPosition(snapshot) || (_divergence.Repair.IsFetching && Applied < snapshot.Index);

    private bool HasPosition(LogPosition position) =>
        position.Index <= Applied || (_log.KnowsPosition(position.Index) && _log.PositionOf(position.Index) == position);
}
