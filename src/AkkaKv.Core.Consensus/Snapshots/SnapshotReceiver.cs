namespace AkkaKv.Core.Replication;

/// <summary>Receives one snapshot at a time, in order, into a temporary file of the host.</summary>
internal sealed class SnapshotReceiver(ConsensusSettings settings, ProtocolRules rules, Ready ready)
{
    private SnapshotTransfer _transfer;
    private LogPosition _position;
    private long _length;
    private long _submitted;
    private long _written;
    private bool _installing;
    private Instant _lastProgressAt;

    /// <summary>The transfer in progress; null if there is none.</summary>
    public SnapshotTransfer? Transfer => _length > 0 ? _transfer : null;

    /// <summary>The uninitialized storage that the incoming snapshot makes a voter, and its cluster.</summary>
    public (StoreId Storage, ClusterId Cluster) Seed { get; private set; }

    /// <summary>
    /// Returns when the transfer is abandoned unless another chunk arrives. That is sooner while the log waits for the file's space.
    /// </summary>
    public Instant StallsAt(bool isLogBlocked) => Transfer is null || _installing
        ? Instant.Never
        : _lastProgressAt + (isLogBlocked ? settings.TakeoverTimeout : settings.TransferTimeout);

    /// <summary>Processes a chunk of a snapshot that the replica needs.</summary>
    public void OnChunk(ReplicaId from, Message.SnapshotChunk chunk, Instant now)
    {
        var transfer = new SnapshotTransfer(chunk.Epoch, chunk.Transfer, from);
        if (Transfer != transfer || chunk.Position != _position || chunk.Length != _length)
        {
            if (chunk.Length <= 0) return;
            if (!MayBegin(transfer, now))
            {
                ready.ToReplica(from, new Message.SnapshotAcknowledged(chunk.Epoch, chunk.Transfer, 0, Done: true));
                return;
            }

            _transfer = transfer;
            _position = chunk.Position;
            _length = chunk.Length;
            _submitted = _written = 0;
            _lastProgressAt = now;
            Seed = (chunk.Seed, chunk.Cluster);
        }

        if (chunk.Offset == _submitted && !_installing && chunk.Bytes.Length > 0 && chunk.Bytes.Length <= _length - _submitted)
        {
            ready.Effects.Add(new Effect.WriteSnapshot(_transfer, Seed.Cluster, _position, chunk.Offset, chunk.Bytes));
            _submitted += chunk.Bytes.Length;
            _lastProgressAt = now;
        }
        else
        {
            Acknowledge(done: false);
        }
    }

    /// <summary>Acknowledges the bytes that the host has written, and installs the snapshot when it is complete.</summary>
    public void OnWritten(SnapshotTransfer transfer, long written)
    {
        if (Transfer != transfer || written <= _written || _submitted < written) return;
        _written = written;
        Acknowledge(done: false);
        if (_written < _length) return;
        _installing = true;
        ready.Effects.Add(new Effect.InstallSnapshot(_transfer, _position));
    }

    /// <summary>Ends a transfer that was installed or has failed, so that another can begin.</summary>
    /// <returns>False if it is not the current transfer.</returns>
    public bool Finish(SnapshotTransfer transfer, bool done)
    {
        if (Transfer != transfer || (done && !_installing)) return false;
        if (done) Acknowledge(done: true);
        else ready.Effects.Add(new Effect.DiscardSnapshot());
        _installing = false;
        _length = 0;
        return true;
    }

    /// <summary>Abandons a stalled transfer.</summary>
    public void Tick(Instant now, bool isLogBlocked)
    {
        if (rules.EndsTransfer(StallsAt(isLogBlocked) <= now)) Finish(_transfer, done: false);
    }

    /// <summary>
    /// Returns true if a new transfer may replace the current one. The leader may order a second sender while the first is still active. If
    /// they displaced each other neither would finish, so the second waits until the first has timed out.
    /// </summary>
    private bool MayBegin(SnapshotTransfer transfer, Instant now) =>
        !_installing && (Transfer is not { } current || transfer.Peer == current.Peer || transfer.Epoch > current.Epoch
            || _lastProgressAt + settings.TakeoverTimeout <= now);

    private void Acknowledge(bool done) =>
        ready.ToReplica(_transfer.Peer, new Message.SnapshotAcknowledged(_transfer.Epoch, _transfer.Number, _written, done));
}
