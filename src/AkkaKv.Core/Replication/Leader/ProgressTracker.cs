namespace AkkaKv.Core.Replication;

/// <summary>
/// The <see cref="Progress"/> of all replicas in one term, and what follows from them together: quorums, liveness, shared limits, and which
/// uninitialized stores may be seeded (R12).
/// </summary>
internal sealed class ProgressTracker(ReplicationSettings settings, ProtocolRules rules, IClock clock, TermLog term, Takeover takeover)
{
    /// <summary>See <see cref="Takeover.KnownUninitialized"/>.</summary>
    private readonly bool[] _knownUninitialized = takeover.KnownUninitialized;

    /// <summary>The progress of each replica, by slot.</summary>
    public Progress[] All { get; } =
    [
        .. settings.Replicas.Select(id => new Progress(id)
        {
            Next = term.Log.Last.Index.Next,
            HasPromised = takeover.HasPromised(id),
            IsUninitialized = takeover.IsUninitialized(id),
            Store = takeover.StoreOf(id),
            AckedAt = takeover.HasPromised(id) ? clock.Now : Instant.LongAgo,
        }),
    ];

    public Progress Own => All[settings.Self.Slot];

    /// <summary>R3: whether no replica can still hold a lease of an older epoch.</summary>
    public bool HaveAllPromised => rules.AllPromised(All.Count(HasNoOldLease), settings.ReplicaCount);

    /// <summary>
    /// A store that was found uninitialized during this epoch and that a new epoch could seed, because all others respond; or null.
    /// </summary>
    public Progress? RejoinCandidate
    {
        get
        {
            if (!term.IsBarrierCommitted) return null;
            var now = clock.Now;
            Progress? candidate = null;
            foreach (var progress in All)
            {
                if (!progress.IsUninitialized && !(progress.HasPromised && IsAlive(progress, now))) return null;
                if (progress.IsUninitialized && !_knownUninitialized[progress.Id.Slot]) candidate ??= progress;
            }

            return candidate;
        }
    }

    /// <summary>The uninitialized stores, for the next epoch, which may seed them.</summary>
    public UninitializedStores UninitializedStores =>
        new(term.Epoch, [.. All.Select(static progress => progress.IsUninitialized ? progress.Store : StoreId.None)]);

    /// <summary>The last time by which both a majority and the own replica had responded.</summary>
    public Instant LastQuorumContact
    {
        get
        {
            Span<long> ackedAt = stackalloc long[All.Length];
            for (var i = 0; i < ackedAt.Length; i++) ackedAt[i] = All[i].AckedAt.Nanoseconds;
            ackedAt.Sort();
            return Instant.Min(Own.AckedAt, new Instant(ackedAt[ackedAt.Length - Quorum.Size(ackedAt.Length)]));
        }
    }

    public Progress this[ReplicaId replica] => All[replica.Slot];

    /// <summary>Returns the highest index that is durable at a majority.</summary>
    public LogIndex MatchedByMajority()
    {
        Span<LogIndex> matched = stackalloc LogIndex[All.Length];
        for (var i = 0; i < All.Length; i++) matched[i] = All[i].Match;
        return Quorum.Committed(matched);
    }

    /// <summary>Returns the highest heartbeat that a majority has acknowledged.</summary>
    public ulong AcknowledgedByMajority()
    {
        Span<ulong> sequences = stackalloc ulong[All.Length];
        for (var i = 0; i < All.Length; i++) sequences[i] = All[i].AckSequence;
        return Quorum.Acknowledged(sequences);
    }

    /// <summary>Returns the network's round trip to the nearest majority that responds; zero if there is none.</summary>
    public TimeSpan RoundTripToMajority(Instant now)
    {
        Span<TimeSpan> roundTrips = stackalloc TimeSpan[All.Length];
        for (var i = 0; i < All.Length; i++) roundTrips[i] = IsAlive(All[i], now) ? All[i].RoundTrip.Shortest : TimeSpan.MaxValue;
        roundTrips.Sort();
        var roundTrip = roundTrips[settings.Majority - 1];
        return roundTrip == TimeSpan.MaxValue ? TimeSpan.Zero : roundTrip;
    }

    /// <summary>R22: returns the highest feature level that all servers support; 0 while one is not responding.</summary>
    public int SupportedLevel(Instant now) => All.Min(progress => progress.HasPromised && IsAlive(progress, now) ? progress.Level : 0);

    /// <summary>Records that a replica's store is uninitialized. Returns false if the report cannot be trusted yet.</summary>
    public bool TryMarkUninitialized(Progress progress, StoreId store)
    {
        if (progress.HasPromised && progress.AckedAt + settings.LeaseWait > clock.Now) return false; // The old store may hold a lease.
        progress.HasPromised = false;
        progress.IsUninitialized = true;
        progress.Match = progress.Received = LogIndex.Zero; // The lost disk's entries no longer count.
        if (progress.Store != store) _knownUninitialized[progress.Id.Slot] = false;
        progress.Store = store;
        return true;
    }

    public bool MaySeed(Progress progress) =>
        progress.IsUninitialized && term.IsBarrierCommitted && rules.MaySeed(
            _knownUninitialized[progress.Id.Slot], PromisedCount(), All.Count(static other => other.IsUninitialized),
            settings.ReplicaCount);

    public bool IsAlive(Progress progress, Instant now) => !term.IsAdopted || now < progress.AckedAt + (settings.Lease * 2);

    /// <summary>Returns the last entry that counts for a lease holder: on its disk or, with option R, in its memory.</summary>
    public LogIndex Held(Progress progress) =>
        settings.CountReceived ? LogIndex.Max(progress.Match, progress.Received) : progress.Match;

    /// <summary>R19: returns true if a majority responds, but fewer than a majority have free disk space.</summary>
    public bool AreDisksFull(Instant now)
    {
        var (alive, withSpace) = (0, 0);
        foreach (var progress in All)
        {
            if (!progress.HasPromised || !IsAlive(progress, now)) continue;
            alive++;
            if (!progress.DiskFull) withSpace++;
        }

        return withSpace < settings.Majority && settings.Majority <= alive;
    }

    /// <summary>R23: all servers hold the same data, so the smallest limit among the responding servers applies to all.</summary>
    public MemoryFigures ClusterMemory(Instant now)
    {
        long max = 0;
        foreach (var progress in All)
        {
            if (progress.HasPromised && IsAlive(progress, now)) max = MemoryFigures.SmallerMax(max, progress.Memory.Max);
        }

        return Own.Memory with { Max = max };
    }

    /// <summary>R27: the smallest memory limit for one command. A server that is down counts too, because it will replay the log.</summary>
    public long CommandMemoryBytesMax =>
        All.Aggregate(0L, static (max, progress) => MemoryFigures.SmallerMax(max, progress.CommandMemoryBytesMax));

    private int PromisedCount() => All.Count(static progress => progress.HasPromised);

    private bool HasNoOldLease(Progress progress) =>
        progress.HasPromised || (progress.IsUninitialized && _knownUninitialized[progress.Id.Slot]);
}
