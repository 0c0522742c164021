namespace AkkaKv.Core.Replication;

/// <summary>The leases of older epochs, which a new leader waits out (R3). A replica gives up its own with its promise.</summary>
/// <param name="rules">The protocol rules.</param>
/// <param name="holders">The replicas that may hold such a lease.</param>
/// <param name="until">For each ordinal, the time on the leader's clock by which its lease has expired.</param>
internal sealed class OldLeases(ProtocolRules rules, ReplicaSet holders, Instant[] until)
{
    /// <summary>Nothing commits before this time.</summary>
    public Instant End { get; private set; } = Instant.Never;

    /// <summary>Records which replicas have promised, or were known to be uninitialized before the epoch.</summary>
    public void OnReleased(ReplicaSet released)
    {
        var end = Instant.LongAgo;
        if (!rules.AllPromised((released & holders).Count, holders.Count))
            foreach (var holder in holders - released) end = Instant.Max(end, until[holder.Ordinal]);
        End = Instant.Min(End, end);
    }
}
