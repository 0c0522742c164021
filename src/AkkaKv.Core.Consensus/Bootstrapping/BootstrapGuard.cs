namespace AkkaKv.Core.Replication;

/// <summary>
/// Prevents servers that have lost their data from bootstrapping a second store (R15). An emptied data directory looks like a new one, so
/// the decision depends on the operator's <c>init</c>, and on <see cref="Claim"/>s: messages in which an existing store lists this server's
/// address. Every configured server must agree to a bootstrap, so one refusal prevents it.
/// </summary>
/// <remarks>
/// A claim may arrive only after a mistaken bootstrap. The new store then <em>yields</em>, which means that it stops serving, unless an
/// operator has <em>confirmed</em> it by running <c>init</c>, changing its members or adding it to a deployment.
/// </remarks>
/// <param name="origin">Whether the store is confirmed or has yielded, as the host has stored it.</param>
/// <param name="hasDiscardedData">See <see cref="RecoveredFollower.HasDiscardedData"/>.</param>
internal sealed class BootstrapGuard(
    ConsensusSettings settings, ProtocolRules rules, IClock clock, Ready ready, Acceptor acceptor, RosterView rosters, StoreOrigin origin,
    bool hasDiscardedData)
{
    /// <summary>How long one request of <c>init</c> permits a bootstrap. The subcommand repeats it for as long as it runs.</summary>
    public static readonly TimeSpan PermitDuration = TimeSpan.FromSeconds(3);

    /// <summary>For this long after a message from its cluster, an empty server expects to be seeded, and refuses a bootstrap.</summary>
    private static readonly TimeSpan SeedingTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The minimum interval between notices of ignored claims. The sender repeats a claim every second.</summary>
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromMinutes(1);

    private readonly Instant _awaitsClaimsUntil = (settings.ListeningSince ?? clock.Now) + settings.BootstrapDelay;

    /// <summary>The claim on an empty server. It does not expire, because its sender may merely have become unreachable.</summary>
    private Claim? _claim;

    private Instant _permittedUntil = Instant.LongAgo;
    private Instant _forcedUntil = Instant.LongAgo;
    private Instant _expectsSeedingUntil = Instant.LongAgo;
    private Instant _nextNoticeAt = Instant.LongAgo;
    private string? _reportedReason;

    public bool HasYielded => YieldedTo is not null;

    public Claim? YieldedTo => origin.YieldedTo;

    /// <summary>Why the host cannot join a cluster that has answered it, and what to do; otherwise null.</summary>
    public string? JoinProblem { get; set; } = settings.JoinProblem;

    public bool IsConfirmed => origin.IsConfirmed;

    /// <summary>True while the server is empty because it has discarded damaged data. That proves that its store has existed.</summary>
    public bool HasDiscardedData => hasDiscardedData && rules.RemembersDiscardedData && acceptor.Mode != StoreMode.Voter;

    /// <summary>Whether this server now agrees to the bootstrap of a new cluster.</summary>
    public bool Consents
    {
        get
        {
            var now = clock.Now;
            var isAllowed = rules.BootstrapsWithoutInit(settings.Bootstrap) || rules.IsPermitted(now, _permittedUntil);
            var isClaimed = rules.PreventsBootstrap(_claim) || HasDiscardedData || now < _expectsSeedingUntil;
            return now < _forcedUntil || (isAllowed && rules.HasListened(now, _awaitsClaimsUntil) && !isClaimed);
        }
    }

    public StoreStage Stage => HasYielded ? StoreStage.Yielded
        : acceptor.Mode == StoreMode.Voter || rosters.Committed.IsLogged ? StoreStage.Initialized
        : (_claim is not null || HasDiscardedData) && _forcedUntil <= clock.Now ? StoreStage.Claimed
        : clock.Now < _permittedUntil ? StoreStage.Initializing
        : StoreStage.Empty;

    /// <summary>Why the server will not serve until an operator acts, and what to run; null if it needs no operator.</summary>
    public string? Reason => Stage switch
    {
        StoreStage.Yielded => BootstrapReasons.Yielded(origin.YieldedTo!),
        _ when clock.Now < _expectsSeedingUntil => null,
        StoreStage.Claimed or StoreStage.Empty when JoinProblem is { } problem => BootstrapReasons.CannotJoin(problem, _claim),
        StoreStage.Claimed => InitRefusal,
        StoreStage.Empty => BootstrapReasons.Empty(settings.Bootstrap),
        _ => null,
    };

    /// <summary>Why only <c>init --force</c> lets this empty server bootstrap; null if nothing shows that a store exists.</summary>
    private string? InitRefusal => _claim is not null ? BootstrapReasons.Claimed(_claim, settings.Bootstrap)
        : HasDiscardedData ? BootstrapReasons.Discarded(hasPeers: rosters.Committed.Members.Length > 1)
        : null;

    /// <returns>True if the store has just yielded.</returns>
    public bool OnClaim(Claim claim)
    {
        if (acceptor.Mode != StoreMode.Voter)
        {
            // Keep the claim from which the operator gets the most specific instructions.
            if (_claim is null || Rank(claim) < Rank(_claim)) _claim = claim;
            return false;
        }

        if (HasYielded || claim.Cluster == acceptor.Cluster || claim.Kind == ClaimKind.Join) return false;
        if (rules.Yields(origin, claim))
        {
            SetOrigin(origin with { YieldedTo = claim });
            return true;
        }

        // A claim without a cluster id may come from a member that this server has not heard of yet.
        if (clock.Now < _nextNoticeAt || (claim.Cluster == ClusterId.None && origin.IsConfirmed)) return false;
        _nextNoticeAt = clock.Now + NoticeInterval;
        ready.Notices.Add(new Notice.ClaimIgnored(claim));
        return false;
    }

    /// <summary>Processes a claim that has arrived on an accepted stream.</summary>
    /// <returns>True if the store has just yielded.</returns>
    public bool OnClaim(Message.ClaimMember message)
    {
        if (!rules.HeedsAcceptedStreams) return false;
        var hasSameServers = message.Configuration == settings.Configuration;
        if (acceptor.Mode != StoreMode.Voter && hasSameServers)
        {
            // The sender is a configured server, and itself prevents a bootstrap while it has data. Its claim may therefore expire,
            // which allows an interrupted bootstrap to be retried.
            OnLeader();
            return false;
        }

        // Of two unconfirmed stores with the same servers, either may be the older. Only one can have a majority, so neither stops.
        var isProven = message.IsProven && (message.IsConfirmed || !hasSameServers);
        return OnClaim(new Claim(ClaimKind.Member, message.Claimant, message.Cluster, isProven));
    }

    /// <summary>On an empty server, treats any message with a cluster id as an unproven claim. Older releases send no claims.</summary>
    public void OnContact(ClusterId cluster, ulong configuration)
    {
        if (acceptor.Mode == StoreMode.Voter || cluster == ClusterId.None) return;
        OnClaim(new Message.ClaimMember(Epoch.None, Claimant: "", cluster, IsProven: false, configuration, IsConfirmed: false));
    }

    /// <summary>Processes an operator's <c>init</c>. Returns the reason for a refusal; null if there is none.</summary>
    public string? Init(bool isForced)
    {
        if (Stage is StoreStage.Initialized or StoreStage.Yielded)
        {
            if (isForced) Confirm();
            return Reason;
        }

        if (!isForced && InitRefusal is { } refusal) return refusal;
        _permittedUntil = clock.Now + PermitDuration;
        if (isForced) _forcedUntil = _permittedUntil;
        return null;
    }

    /// <summary>Records that the storage has been nominated for a new cluster.</summary>
    public void OnNominated()
    {
        if (clock.Now < _permittedUntil) Confirm();
    }

    /// <summary>Records that the leader of an existing cluster has reached this server.</summary>
    public void OnLeader()
    {
        if (acceptor.Mode != StoreMode.Voter) _expectsSeedingUntil = clock.Now + SeedingTimeout;
    }

    /// <summary>Records that an operator has intended this store, so that it never yields.</summary>
    public void Confirm()
    {
        if (!origin.IsConfirmed) SetOrigin(StoreOrigin.Confirmed);
    }

    /// <summary>Confirms a store that an operator has changed, and reports a new <see cref="Reason"/>.</summary>
    /// <param name="isShard">Whether the store has been added to a deployment.</param>
    public void Observe(bool isShard)
    {
        if (!HasYielded && (isShard || rosters.Committed.IsLogged)) Confirm();

        // Report nothing during the bootstrap delay: the leader of an existing cluster may still contact this server.
        if (!HasYielded && clock.Now < _awaitsClaimsUntil) return;
        if (Reason is not { } reason || reason == _reportedReason) return;
        _reportedReason = reason;
        ready.Notices.Add(new Notice.OperatorNeeded(reason));
    }

    private static int Rank(Claim claim) => claim.Kind switch
    {
        ClaimKind.Join => 0,
        ClaimKind.Member => claim.NamesMember ? 1 : 2,
        _ => 3,
    };

    private void SetOrigin(StoreOrigin changed)
    {
        (origin, _reportedReason) = (changed, null);
        ready.Notices.Add(new Notice.OriginChanged(changed));
    }
}
