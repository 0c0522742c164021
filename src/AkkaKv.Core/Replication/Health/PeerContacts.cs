namespace AkkaKv.Core.Replication;

/// <summary>The servers from which a replica or a standby has recently received a message.</summary>
internal sealed class PeerContacts(ReplicationSettings settings, IClock clock)
{
    private readonly Instant[] _heardAt = [.. Enumerable.Repeat(Instant.LongAgo, Limits.ReplicasMax)];

    /// <summary>The servers that were heard within the takeover timeout, and this one.</summary>
    public ReplicaSet Recent
    {
        get
        {
            var (recent, since) = (ReplicaSet.Empty.With(settings.Self), clock.Now - settings.TakeoverTimeout);
            for (byte slot = 0; slot < _heardAt.Length; slot++)
            {
                if (since < _heardAt[slot]) recent = recent.With(new ReplicaId(slot));
            }

            return recent;
        }
    }

    public void OnHeard(ReplicaId from) => _heardAt[from.Slot] = clock.Now;
}
