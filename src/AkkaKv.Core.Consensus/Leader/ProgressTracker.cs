namespace AkkaKv.Core.Replication;

/// <summary>
/// The <see cref="Progress"/> of all members in one term, and what follows from them together: quorums, liveness, and which
/// uninitialized storage may be seeded (R12, M8).
/// </summary>
internal sealed class ProgressTracker
{
    private readonly ConsensusSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly IClock _clock;
    private readonly TermLog _term;
    private readonly Instant _startedAt;
    private readonly Progress?[] _byOrdinal;

    /// <summary>See <see cref="Takeover.KnownUninitialized"/>.</summary>
    private ReplicaSet _knownUninitialized;

    /// <summary>The members that have promised this epoch with any storage.</summary>
    private ReplicaSet _everPromised;

    public ProgressTracker(ConsensusSettings settings, ProtocolRules rules, IClock clock, TermLog term, Takeover takeover)
    {
        _settings = settings;
        _rules = rules;
        _clock = clock;
        _term = term;
        _startedAt = clock.Now;
        (Roster, _knownUninitialized) = (takeover.Roster, takeover.KnownUninitialized);
        All =
        [
            .. Roster.Members.Select(static member => member.Ordinal).Select(id => new Progress(id)
            {
                Next = term.Log.Last.Index.Next,
                HasPromised = takeover.HasPromised(id),
                IsUninitialized = takeover.IsUninitialized(id),
                Storage = takeover.StorageOf(id),
                AckedAt = takeover.HasPromised(id) ? _startedAt : Instant.LongAgo,
            }),
        ];
        _byOrdinal = new Progress?[All[^1].Id.Ordinal + 1];
        foreach (var progress in All) _byOrdinal[progress.Id.Ordinal] = progress;
    }

    public Roster Roster { get; }

    /// <summary>The progress of each member, sorted by ordinal.</summary>
    public Progress[] All { get; }

    /// <summary>The length of an array that has an element for each member's ordinal.</summary>
    public int OrdinalCount => _byOrdinal.Length;

    public Progress Own => this[_settings.Self];

    /// <summary>R3: the members that cannot hold a lease of an older epoch.</summary>
    public ReplicaSet WithoutOldLease => Promised | (Uninitialized & _knownUninitialized);

    /// <summary>
    /// Storage that was found uninitialized during this epoch and that only a new epoch can seed; or null. For a voter's storage, all other
    /// voters must respond.
    /// </summary>
    public Progress? RejoinCandidate
    {
        get
        {
            var uninitialized = Uninitialized;
            if (uninitialized.IsEmpty || !_term.IsBarrierCommitted) return null;
            var candidates = (uninitialized & _everPromised) - Roster.Voters;
            if ((Responding(_clock.Now) | uninitialized).Contains(Roster.Voters))
                candidates |= (uninitialized & Roster.Voters) - _knownUninitialized;
            return Array.Find(All, progress => candidates.Contains(progress.Id));
        }
    }

    /// <summary>The last time by which both a majority and the own replica had responded, or the start of the term.</summary>
    public Instant LastQuorumContact => Instant.Max(
        _startedAt,
        Instant.Min(Own.AckedAt, new Instant(Reached(Roster.Quorum, static progress => progress.AckedAt.Nanoseconds))));

    private ReplicaSet Promised => Where(static progress => progress.HasPromised);

    private ReplicaSet Uninitialized => Where(static progress => progress.IsUninitialized);

    /// <summary>Returns the progress of a member.</summary>
    public Progress this[ReplicaId member] => _byOrdinal[member.Ordinal]!;

    /// <summary>Returns the progress of a replica; null if it is not a member.</summary>
    public Progress? Find(ReplicaId replica) => replica.Ordinal < _byOrdinal.Length ? _byOrdinal[replica.Ordinal] : null;

    public ReplicaSet Where(Func<Progress, bool> condition)
    {
        var set = ReplicaSet.Empty;
        foreach (var progress in All)
        {
            if (condition(progress)) set = set.With(progress.Id);
        }

        return set;
    }

    /// <summary>Returns the highest index that is durable at a majority.</summary>
    public LogIndex MatchedByMajority() =>
        new(Reached(_rules.QuorumOf(Roster, QuorumPurpose.Commits), static progress => progress.Match.Value));

    /// <summary>Returns the highest index that is durable at every member, with or without a vote.</summary>
    public LogIndex MatchedByAll() => All.Aggregate(LogIndex.End, static (all, progress) => LogIndex.Min(all, progress.Match));

    /// <summary>Returns the highest heartbeat that a majority has acknowledged.</summary>
    public ulong AcknowledgedByMajority() =>
        (ulong)Reached(_rules.QuorumOf(Roster, QuorumPurpose.Heartbeats), static progress => (long)progress.AckSequence);

    /// <summary>Returns the network's round trip to the nearest majority that responds; zero if there is none.</summary>
    public TimeSpan RoundTripToMajority(Instant now)
    {
        Span<long> negated = stackalloc long[OrdinalCount];
        foreach (var progress in All)
            negated[progress.Id.Ordinal] = IsAlive(progress, now) ? -progress.RoundTrip.Shortest.Ticks : -long.MaxValue;
        return -Roster.Quorum.Reached(negated) is var ticks and not long.MaxValue ? new TimeSpan(ticks) : TimeSpan.Zero;
    }

    /// <summary>
    /// R22: returns the highest feature level that all servers support; 0 while one is not responding. For the first level a majority is
    /// enough, once the other servers have had time to respond.
    /// </summary>
    public int SupportedLevel(bool isFirstLevel, Instant now)
    {
        var responding = Responding(now);
        var isMajorityEnough = _rules.RaisesLevelWithoutAll(isFirstLevel) && _startedAt + _settings.LeaderSilence <= now;
        if (isMajorityEnough ? !Roster.Quorum.IsMetBy(responding) : responding.Count < All.Length) return 0;

        var level = int.MaxValue;
        foreach (var member in responding) level = Math.Min(level, this[member].Level);
        return level;
    }

    /// <summary>Records that a replica's storage is uninitialized. Returns false if the report cannot be trusted yet.</summary>
    public bool TryMarkUninitialized(Progress progress, StoreId storage)
    {
        if (progress.HasPromised && progress.AckedAt + _settings.LeaseWait > _clock.Now) return false; // The old storage may hold a lease.
        if (progress.HasPromised) _everPromised = _everPromised.With(progress.Id);
        progress.HasPromised = false;
        progress.IsUninitialized = true;
        progress.Match = progress.Received = LogIndex.Zero; // The lost disk's entries no longer count.
        if (progress.Storage != storage) _knownUninitialized = _knownUninitialized.Without(progress.Id);
        progress.Storage = storage;
        return true;
    }

    /// <summary>
    /// Returns true if uninitialized storage may be filled in this epoch. Nothing depends on what a member without a vote has forgotten
    /// (M8), unless late acknowledgements of its previous storage could be taken for the new one's.
    /// </summary>
    public bool MaySeed(Progress progress)
    {
        if (!progress.IsUninitialized || !_term.IsBarrierCommitted) return false;
        var voters = Roster.Voters;
        if (!voters.Contains(progress.Id)) return !_everPromised.Contains(progress.Id);
        var (promised, uninitialized) = ((Promised & voters).Count, (Uninitialized & voters).Count);
        return _rules.MaySeed(_knownUninitialized.Contains(progress.Id), promised, uninitialized, voters.Count);
    }

    public bool IsAlive(Progress progress, Instant now) => !_term.IsAdopted || now < progress.AckedAt + (_settings.Lease * 2);

    /// <summary>Returns the last entry that counts for a lease holder: on its disk or, with option R, in its memory.</summary>
    public LogIndex Held(Progress progress) =>
        _settings.CountReceived ? LogIndex.Max(progress.Match, progress.Received) : progress.Match;

    /// <summary>R19: returns true if a majority responds, but no majority has free disk space.</summary>
    public bool AreDisksFull(Instant now) =>
        Responding(now) is var responding && Roster.Quorum.IsMetBy(responding)
        && !Roster.Quorum.IsMetBy(responding - Where(static progress => progress.DiskFull));

    /// <summary>Returns the members that have promised this epoch, and respond.</summary>
    public ReplicaSet Responding(Instant now) => Where(progress => progress.HasPromised && IsAlive(progress, now));

    private long Reached(Quorum quorum, Func<Progress, long> valueOf)
    {
        Span<long> values = stackalloc long[OrdinalCount];
        foreach (var progress in All) values[progress.Id.Ordinal] = valueOf(progress);
        return quorum.Reached(values);
    }
}
