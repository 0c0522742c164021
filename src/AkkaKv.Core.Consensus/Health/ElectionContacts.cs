namespace AkkaKv.Core.Replication;

/// <summary>
/// What a replica learns of its peers while there is no leader: they keep inspecting each other (R29), and only those with data name their
/// cluster. It serves the diagnosis, and no decision of the protocol.
/// </summary>
internal sealed class ElectionContacts(ConsensusSettings settings, IClock clock)
{
    private readonly PeerContacts _searching = new(settings, clock);
    private readonly PeerContacts _empty = new(settings, clock);
    private readonly PeerContacts _leading = new(settings, clock);

    /// <summary>The peers that have data, and have recently looked for a leader.</summary>
    public ReplicaSet Searching => _searching.Recent.Without(settings.Self);

    /// <summary>The peers that have recently shown that they have no data.</summary>
    public ReplicaSet Empty => _empty.Recent.Without(settings.Self);

    /// <summary>The peers that have recently acted as the leader. A replica without data learns nothing else from them.</summary>
    public ReplicaSet Leading => _leading.Recent.Without(settings.Self);

    public void OnInspect(ReplicaId from, ClusterId cluster) => (cluster == ClusterId.None ? _empty : _searching).OnHeard(from);

    public void OnLeader(ReplicaId leader) => _leading.OnHeard(leader);
}
