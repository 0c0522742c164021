namespace AkkaKv.Core.Replication;

/// <summary>The servers from which a replica or a standby has recently received a message.</summary>
internal sealed class PeerContacts(ConsensusSettings settings, IClock clock)
{
    private readonly Instant[] _heardAt = [.. Enumerable.Repeat(Instant.LongAgo, Limits.ReplicasMax)];

    /// <summary>The servers that were heard within the takeover timeout, and this one.</summary>
    public ReplicaSet Recent
    {
        get
        {
            var (recent, since) = (ReplicaSet.Empty.With(settings.Self), clock.Now - settings.TakeoverTimeout);
            for (byte ordinal = 0; ordinal < _heardAt.Length; ordinal++)
            {
                if (since < _heardAt[ordinal]) recent = recent.With(new ReplicaId(ordinal));
            }

            return recent;
        }
    }

    public void OnHeard(ReplicaId from) => _heardAt[from.Ordinal] = clock.Now;
}
