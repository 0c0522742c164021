namespace AkkaKv.Core.Replication;

/// <summary>
/// A read lease from <see cref="Start"/> to <see cref="End"/> on this machine's clock. Leases with the same <see cref="Tenure"/> follow
/// each other without a gap.
/// </summary>
internal sealed record Lease(long Tenure, Instant Start, Instant End)
{
    public bool IsValid(Instant now) => now < End;
}

/// <summary>
/// The holder's side of rule R6: records when heartbeats first arrived (their anchors), and turns grants into leases that start then. Only
/// <see cref="Current"/> may be read outside the replica's thread.
/// </summary>
internal sealed class LeaseHolder(ProtocolRules rules, TimeSpan length, long incarnation)
{
    private const int AnchorCount = 256;

    private readonly (ulong Sequence, Instant Seen)[] _anchors = new (ulong, Instant)[AnchorCount];
    private ulong _highestSeen;
    private long _tenure;
    private bool _isRevokedForEpoch;
    private bool _closed;
    private volatile Lease? _current;

    /// <summary>The latest lease, which may have expired; null if there is none.</summary>
    public Lease? Current => _current;

    public bool IsValid(Instant now) => _current is { } lease && lease.IsValid(now);

    /// <summary>Forgets the lease and the heartbeats of the previous epoch (R1).</summary>
    public void Reset()
    {
        if (rules.PromiseEndsLease) _current = null;
        Array.Clear(_anchors);
        _highestSeen = 0;
        _isRevokedForEpoch = false;
    }

    /// <summary>Drops the lease and the anchors (R10).</summary>
    public void Revoke()
    {
        _current = null;
        if (rules.RevokeForgetsAnchors) Array.Clear(_anchors);
    }

    /// <summary>Drops the lease and accepts no other in this epoch, because its leader stops (R16).</summary>
    public void RevokeForEpoch()
    {
        Revoke();
        _isRevokedForEpoch = true;
    }

    /// <summary>Drops the lease and accepts no other in any epoch, because this replica stops (R16).</summary>
    public void Close()
    {
        Revoke();
        _closed = true;
    }

    /// <summary>Records the arrival of a heartbeat.</summary>
    /// <returns>False for a duplicate, or for a heartbeat that a later one has overtaken.</returns>
    public bool Observe(ulong sequence, Instant now)
    {
        if (!rules.IsNewHeartbeat(sequence, _highestSeen)) return false;
        _highestSeen = Math.Max(_highestSeen, sequence);
        _anchors[sequence % AnchorCount] = (sequence, now);
        return true;
    }

    /// <summary>Starts or extends the lease if the grant names a known anchor of this incarnation.</summary>
    public void Accept(LeaseGrant grant, Instant now)
    {
        if (_isRevokedForEpoch || _closed || grant.Sequence == 0 || !rules.IsOwnGrant(grant, incarnation)) return;
        var (sequence, seen) = _anchors[grant.Sequence % AnchorCount];
        if (sequence != grant.Sequence) return;

        var start = rules.LeaseStart(seen, now);
        var current = _current;
        if (current is not null && start <= current.Start) return;
        if (current is null || !current.IsValid(now)) _tenure++;
        _current = new Lease(_tenure, start, start + length);
    }
}
