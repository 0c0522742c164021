namespace AkkaKv.Core.Replication;

/// <summary>
/// A replica's durable identity and promise, which decide whose messages it accepts: promises (R1), uninitialized and rolled-back storage
/// (R12), bootstrap (R15) and configuration checks (R17).
/// </summary>
internal sealed class Acceptor(ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, PersistQueue disk)
{
    private readonly ConfigurationMismatchLog _mismatches = new();

    /// <summary>The ticket of the newest promise or identity record.</summary>
    private long _settlesAt;

    public StoreId Storage { get; private set; }

    public StoreMode Mode { get; private set; }

    /// <summary>The storage's cluster or, while the storage is uninitialized, its nomination.</summary>
    public ClusterId Cluster { get; private set; }

    public Epoch Promised { get; private set; }

    public bool MayVote => rules.MayVote(Mode);

    /// <summary>Whether the current promise and identity are durable. Until then the replica does not act on them.</summary>
    public bool IsSettled => disk.IsDurable(_settlesAt);

    public void Recover(RecoveredFollower recovered)
    {
        Storage = recovered.StoreId;
        Mode = recovered.Mode;
        Cluster = recovered.ClusterId;
        Promised = recovered.Promised;
    }

    /// <summary>
    /// R4: returns true if the message's epoch is the durably promised one. A later epoch must be promised first, and an earlier one is
    /// refused.
    /// </summary>
    public bool Accepts(Message message)
    {
        if (RejectIfUninitialized(message.Epoch)) return false;
        if (message.Epoch == Promised) return IsSettled;
        if (message.Epoch < Promised) Refuse(message.Epoch);
        return false;
    }

    /// <summary>
    /// Notifies the leader of an older epoch, but only once the later promise is durable. If the disk hangs on it, its candidate never
    /// takes over, and the refusal would depose a working leader for nothing (R29).
    /// </summary>
    public void Refuse(Epoch older)
    {
        if (IsSettled) ready.ToLeader(older.Leader, new Message.Refused(older, Promised));
    }

    /// <summary>Returns true, and notifies the leader, if it has another configuration or cluster id (rule R17).</summary>
    public bool RefuseIdentity(Epoch epoch, ClusterId cluster, ulong configuration)
    {
        var otherCluster = Mode == StoreMode.Voter && cluster != ClusterId.None && cluster != Cluster;
        if (!otherCluster && (configuration == settings.Configuration || configuration == settings.SharedSettings)) return false;
        ready.ToLeader(epoch.Leader, new Message.Misconfigured(epoch, Cluster, settings.Configuration));
        _mismatches.Report(
            ready.Notices,
            new Notice.ConfigurationRefused(epoch.Leader, Cluster, cluster, settings.Configuration, configuration),
            clock.Now);
        return true;
    }

    /// <summary>Returns true, and notifies the leader, if this storage may not vote (rule R12).</summary>
    public bool RejectIfUninitialized(Epoch epoch)
    {
        if (MayVote) return false;
        if (IsSettled) ready.ToLeader(epoch.Leader, new Message.Uninitialized(epoch, Storage, Cluster));
        return true;
    }

    /// <summary>Promises a later epoch (R1).</summary>
    public void Promise(Epoch epoch)
    {
        Invariant.Holds(Promised < epoch);
        Promised = epoch;
        disk.Promise(epoch);
        _settlesAt = disk.LastTicket;
    }

    /// <summary>Processes a nomination (R15). Returns false if it does not apply to this storage.</summary>
    public bool TryNominate(Message.Nominate nominate)
    {
        if (nominate.Storage != Storage || Mode != StoreMode.Blank || nominate.Cluster == ClusterId.None) return false;

        // Two leaders may bootstrap concurrently. The greater nomination wins, and both learn of it.
        if (Cluster.Value.CompareTo(nominate.Cluster.Value) < 0) SetIdentity(Mode, nominate.Cluster);
        return true;
    }

    public void BecomeVoter(ClusterId cluster) => SetIdentity(StoreMode.Voter, cluster);

    /// <summary>
    /// R12, hazard H33: this storage has been replaced. A majority has recorded that, so no leader will count this storage again.
    /// </summary>
    public void OnReplaced(Message.Replaced replaced)
    {
        if (Mode != StoreMode.Voter || replaced.Storage != Storage || replaced.Epoch != Promised) return;
        throw new StorageRolledBackException(
            $"The storage {Storage} was replaced by {replaced.Known}, according to the leader of {replaced.Epoch}: "
            + "an older copy of its files was put back");
    }

    /// <summary>
    /// R12, hazard H33: detects storage that was restored from an older copy. Heartbeats go only to replicas that promised their epoch, and
    /// report each replica's match index. Both were durable before the leader learned of them, and nothing acknowledged is truncated within
    /// an epoch. A lost disk is uninitialized, and votes only in a later epoch. So a voter that lacks either was rolled back.
    /// </summary>
    public void ThrowIfStorageRolledBack(Message.Heartbeat heartbeat, LogPosition last)
    {
        if (Mode != StoreMode.Voter || heartbeat.Epoch < Promised) return;
        if (Promised < heartbeat.Epoch)
        {
            throw new StorageRolledBackException(
                $"The storage {Storage} promised {heartbeat.Epoch}, but its latest promise on disk is {Promised}: "
                + "an older copy of its files was put back");
        }

        foreach (var peer in heartbeat.Peers)
        {
            if (peer.Id != settings.Self) continue;
            if (peer.Match <= last.Index) continue;
            throw new StorageRolledBackException(
                $"The storage {Storage} acknowledged entries up to {peer.Match} to the leader of {heartbeat.Epoch}, but its log ends at "
                + $"{last}: an older copy of its files was put back");
        }
    }

    private void SetIdentity(StoreMode mode, ClusterId cluster)
    {
        (Mode, Cluster) = (mode, cluster);
        disk.SetIdentity(mode, cluster);
        _settlesAt = disk.LastTicket;
    }
}
