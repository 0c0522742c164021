namespace AkkaKv.Core.Replication;

/// <summary>
/// Bootstraps a new cluster (R15). When two inspections of all configured servers find the same uninitialized storage, and all consent,
/// they are nominated for one cluster. When every nomination is durable, the leader's own storage becomes the first voter. Others follow.
/// <para>
/// The second inspection is needed because the first replies arrive at different times. Between them another leader may have bootstrapped
/// the cluster, and storage that voted there may have been lost. The other servers then report as voters the second time.
/// </para>
/// <para>
/// Bootstrap may stop at any point, and another leader may continue it. Nominated storage has never voted, so it may become a voter as soon
/// as the cluster is decided. Nominations only increase, and the first voter needs the nomination of every server, so no other cluster can
/// collect them all afterwards. Storage that replaces a lost disk is not nominated.
/// </para>
/// </summary>
/// <param name="settings">The replication settings.</param>
/// <param name="epoch">Identifies this inspection. Replies to an earlier one carry another epoch.</param>
/// <param name="proposal">The cluster id to use if no storage is nominated yet.</param>
/// <param name="ready">Receives the outgoing messages.</param>
/// <param name="seen">The storage ids that the previous inspection found; empty for the first.</param>
internal sealed class Bootstrap(ConsensusSettings settings, Epoch epoch, ClusterId proposal, Ready ready, StoreId[] seen)
{
    private readonly Message.Inspected?[] _inspected = new Message.Inspected?[settings.Roster.Members[^1].Ordinal.Ordinal + 1];
    private bool _hasReportedExclusion;

    /// <summary>
    /// The storage ids, if all are uninitialized but differ from the previous inspection, which must then be repeated; otherwise null.
    /// </summary>
    public StoreId[]? Unconfirmed { get; private set; }

    /// <summary>The reply of a replica that is already a voter; null if there is none.</summary>
    private Message.Inspected? Voter => Array.Find(_inspected, static inspected => inspected is { Mode: StoreMode.Voter });

    private bool HaveAllReplied => Replies.Count() == settings.Roster.Members.Length;

    private IEnumerable<Message.Inspected> Replies => _inspected.OfType<Message.Inspected>();

    /// <summary>
    /// Inspects the replicas that have not replied, and continues with what is known. If all have replied or a voter exists, all are
    /// inspected again, because another leader may have made progress.
    /// </summary>
    public void Tick()
    {
        var mayBeOld = Voter is not null || HaveAllReplied;
        foreach (var replica in settings.Roster.Ordinals)
        {
            if (mayBeOld || _inspected[replica.Ordinal] is null) SendInspect(replica);
        }

        Advance();
    }

    public void OnInspected(ReplicaId from, Message.Inspected inspected)
    {
        if (settings.Roster.Find(from) is null) return;
        var isFirstVoter = inspected.Mode == StoreMode.Voter && Voter is null;
        _inspected[from.Ordinal] = inspected;
        if (isFirstVoter)
        {
            // Another leader has bootstrapped the cluster, and may have nominated the own storage since it was inspected.
            _inspected[settings.Self.Ordinal] = null;
            SendInspect(settings.Self);
        }

        Advance();
    }

    public void OnNominated(ReplicaId from, Message.Nominated nominated)
    {
        if (settings.Roster.Find(from) is null) return;
        if (_inspected[from.Ordinal] is not { Mode: StoreMode.Blank } known || known.Storage != nominated.Storage) return;
        _inspected[from.Ordinal] = known with { Cluster = nominated.Cluster };
        Advance();
    }

    private void SendInspect(ReplicaId replica) =>
        ready.ToReplica(replica, new Message.Inspect(epoch, ClusterId.None, settings.Configuration));

    private void Advance()
    {
        if (_inspected[settings.Self.Ordinal] is not { Mode: StoreMode.Blank } own) return;
        if (Voter is { } voter)
        {
            // The cluster exists. The own storage may join it if it was nominated during the bootstrap; otherwise a leader must seed it.
            if (own.Cluster != ClusterId.None)
            {
                ready.ToReplica(settings.Self, new Message.Promote(epoch, own.Storage, voter.Cluster, Proven: true));
            }
            else if (!_hasReportedExclusion)
            {
                _hasReportedExclusion = true;
                ready.Notices.Add(new Notice.OwnStorageUninitialized(own.Storage));
            }

            return;
        }

        // Nobody is nominated unless all consent, because nominated storage would later vote in the existing cluster without being seeded.
        if (!HaveAllReplied || Replies.Any(static inspected => inspected.DeclinesBootstrap)) return;
        StoreId[] found = [.. Replies.Select(static inspected => inspected.Storage)];
        Unconfirmed = found.AsSpan().SequenceEqual(seen) ? null : found;
        if (Unconfirmed is not null) return;
        var cluster = Replies.Max(static inspected => inspected.Cluster.Value) is var greatest && greatest != Guid.Empty
            ? new ClusterId(greatest)
            : proposal;
        var nominated = 0;
        foreach (var replica in settings.Roster.Ordinals)
        {
            var inspected = _inspected[replica.Ordinal]!;
            if (inspected.Cluster == cluster) nominated++;
            else ready.ToReplica(replica, new Message.Nominate(epoch, inspected.Storage, cluster));
        }

        if (nominated == settings.Roster.Members.Length)
            ready.ToReplica(settings.Self, new Message.Promote(epoch, own.Storage, cluster, Proven: false));
    }
}
