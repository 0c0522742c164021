namespace AkkaKv.Core.Replication;

/// <summary>
/// What a replica knows about the roster. A replica that has missed a change learns the committed roster from any server that it inspects.
/// That tells it whom to talk to and whether it was removed (M10); majorities are counted only by rosters in logs (M2).
/// </summary>
internal sealed class RosterView(ConsensusSettings settings, Ready ready, Acceptor acceptor)
{
    private readonly RosterMember _self = settings.Roster.Find(settings.Self)!;
    private bool _isRemoved;
    private bool _hasMetLoggedRoster;

    /// <summary>The newest roster that is known to be committed.</summary>
    public Roster Committed { get; private set; } = settings.Roster;

    /// <summary>The roster of the newest barrier in the log, committed or not, unless <see cref="Committed"/> is newer.</summary>
    public Roster Newest { get; private set; } = settings.Roster;

    /// <summary>
    /// Whether this empty server has only its configuration, although its leader has a logged roster (M9). It must not be seeded before it
    /// knows that roster: the snapshot may be older than its addition, and would make it believe that it was removed.
    /// </summary>
    public bool LacksRoster => _hasMetLoggedRoster && IsOrdinalAssumed;

    /// <summary>The ordinal of an empty server that has not joined is only its place in its configuration.</summary>
    private bool IsOrdinalAssumed => acceptor.Mode == StoreMode.Blank && !Committed.IsLogged;

    /// <summary>Takes in the hash with which a leader has identified its configuration (R17).</summary>
    public void OnLeader(ulong configuration) => _hasMetLoggedRoster = configuration != settings.Configuration;

    /// <summary>Takes in the rosters of the applied state and of the log. Either is null until the first change.</summary>
    public void Update(Roster? applied, Roster? logged)
    {
        var committed = applied?.Version > Committed.Version ? applied : Committed;
        var newest = logged?.Version > committed.Version ? logged : committed;
        if (ReferenceEquals(committed, Committed) && ReferenceEquals(newest, Newest)) return;
        (Committed, Newest) = (committed, newest);
        ready.Notices.Add(new Notice.RosterChanged(committed, newest));
        if (_isRemoved || !committed.Excludes(_self)) return;
        _isRemoved = true;
        ready.Notices.Add(new Notice.Removed());
    }

    /// <summary>Sends the committed roster to a server of this cluster that has an older one.</summary>
    public void OnInspect(ReplicaId from, Message.Inspect inspect)
    {
        if (inspect.RosterVersion >= Committed.Version || acceptor.Mode != StoreMode.Voter) return;
        if (inspect.Cluster != ClusterId.None && inspect.Cluster != acceptor.Cluster) return;
        ready.ToReplica(from, new Message.AnnounceRoster(Epoch.None, acceptor.Cluster, Committed));
    }

    public void OnAnnounced(Message.AnnounceRoster announced)
    {
        // The cluster may list this server under another ordinal, or not yet.
        if (IsOrdinalAssumed && announced.Roster.Excludes(_self) && !announced.Roster.HasRemoved(_self.Id)) return;
        if (acceptor.Mode == StoreMode.Blank || announced.Cluster == acceptor.Cluster) Update(announced.Roster, Newest);
    }
}
