using System.Runtime.InteropServices;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Acquires an epoch: collects promises from a majority that includes the own replica, and selects the best log (R2, R3). The majority is
/// that of the best log's roster, so it may change with each promise (M2).
/// </summary>
/// <param name="settings">The replication settings.</param>
/// <param name="rules">The protocol rules.</param>
/// <param name="epoch">The epoch to acquire.</param>
/// <param name="succession">What the leader knows from the last epoch that it ended itself; null if there is none.</param>
internal sealed class Takeover(ConsensusSettings settings, ProtocolRules rules, Epoch epoch, Succession? succession)
{
    private readonly Message.Promised?[] _promises = new Message.Promised?[Limits.ReplicasMax];
    private readonly Instant[] _receivedAt = new Instant[Limits.ReplicasMax];
    private readonly StoreId[] _uninitialized = [.. succession?.Uninitialized ?? new StoreId[Limits.ReplicasMax]];
    private ReplicaSet _promised;
    private Instant? _majorityAt;

    public Epoch Epoch => epoch;

    /// <summary>The end of the wait for more promises, if the majority's clocks disagree; null without a majority.</summary>
    public Instant? ClockWaitEnd => _majorityAt + settings.RetryInterval;

    /// <summary>The replicas whose storage was known to be uninitialized before any replica could learn of this epoch.</summary>
    public ReplicaSet KnownUninitialized { get; private set; } = ReplicaSet.Of(
        succession?.Uninitialized.Index().Where(static known => known.Item != StoreId.None)
            .Select(static known => new ReplicaId((byte)known.Index)) ?? []);

    /// <summary>Cluster time when the takeover completed, in Unix microseconds (R14).</summary>
    public long Time { get; private set; }

    /// <summary>For each ordinal, how far <see cref="Time"/> is ahead of the server's wall clock; 0 without a promise.</summary>
    public long[] ClockLeads { get; } = new long[Limits.ReplicasMax];

    /// <summary>A lower bound for the cluster's feature level (R22).</summary>
    public int Level => _promises.Max(static promise => promise?.Levels.Agreed ?? 1);

    /// <summary>The promise with the best log. There is one once the own replica has promised.</summary>
    public Message.Promised Best => _promises[BestReplica.Ordinal]!;

    public ReplicaId BestReplica { get; private set; }

    /// <summary>Whether this server must not lead: the cluster has replaced its storage (R12), or it is no voter (M7).</summary>
    public bool IsOwnRejected { get; private set; }

    /// <summary>
    /// The storage ids and the roster for the barrier. They repeat the best log's, unless the leader succeeds itself (M3).
    /// </summary>
    public StoreRegistry Registry => IsSuccession ? succession!.Registry : Best.Registry;

    /// <summary>The roster of the new epoch.</summary>
    public Roster Roster => Registry.Roster ?? settings.Roster;

    /// <summary>The voters that have not promised yet. Until the own replica has promised, no other is asked (R2).</summary>
    public ReplicaSet Awaited =>
        HasPromised(settings.Self) ? (CountingRoster.Voters | Roster.Voters) - _promised : ReplicaSet.Empty.With(settings.Self);

    private Roster CountingRoster =>
        rules.TakeoverRegistry(Best.Registry, _promises[settings.Self.Ordinal]!.Registry).Roster ?? settings.Roster;

    /// <summary>Whether the best log ends in this leader's previous epoch. Any rival that has committed since would be in it.</summary>
    private bool IsSuccession => succession is not null && rules.ContinuesPlan(Best.Last.Epoch, succession.Previous);

    public bool HasPromised(ReplicaId replica) => _promised.Contains(replica);

    public bool IsUninitialized(ReplicaId replica) => _uninitialized[replica.Ordinal] != StoreId.None && !HasPromised(replica);

    /// <summary>Returns the storage that promised or reported that it is uninitialized.</summary>
    public StoreId StorageOf(ReplicaId replica) => _promises[replica.Ordinal]?.Storage ?? _uninitialized[replica.Ordinal];

    public void OnPromised(ReplicaId from, Message.Promised promised, Instant now)
    {
        if (HasPromised(from)) return;
        _promises[from.Ordinal] = promised;
        _receivedAt[from.Ordinal] = now;
        _promised = _promised.With(from);
        FindBest();
    }

    public void OnUninitialized(ReplicaId from, StoreId storage)
    {
        if (_uninitialized[from.Ordinal] == storage) return;
        KnownUninitialized = KnownUninitialized.Without(from);
        _uninitialized[from.Ordinal] = storage;
    }

    /// <summary>
    /// Returns true, and computes the results, once a majority that includes the own replica has promised. If their clocks disagree, it
    /// waits briefly for the other voters.
    /// </summary>
    /// <param name="rejected">Receives a notice for each promise from replaced storage (hazard H33). Such promises do not count.</param>
    public bool IsComplete(Instant now, List<Notice> rejected)
    {
        RejectReplacedStorage(rejected);
        if (!HasPromised(settings.Self)) return false;
        var roster = CountingRoster;
        IsOwnRejected |= !Roster.Voters.Contains(settings.Self);
        if (IsOwnRejected || !rules.QuorumOf(roster, QuorumPurpose.Promises).IsMetBy(_promised)) return false;
        _majorityAt ??= now;
        if (!FindTime(roster.Voters, now) && !_promised.Contains(roster.Voters) && now < ClockWaitEnd) return false;

        // If another leader has led since the replicas were found uninitialized, they may have been seeded and lost again.
        if (Best.Last.Epoch == succession?.Previous) return true;
        Array.Clear(_uninitialized);
        KnownUninitialized = ReplicaSet.Empty;
        return true;
    }

    /// <summary>
    /// Returns the leases to wait out. Only voters have any (M5). A leader that succeeds itself knows which it granted (M6). Any other
    /// waits for all of them until W after the last heartbeat that a promise reports (R3).
    /// </summary>
    public OldLeases FindOldLeases()
    {
        var holders = CountingRoster.Voters;
        if (succession is not null && rules.KnowsOldLeases(Best.Last.Epoch, succession.Previous))
            return new OldLeases(rules, holders, succession.LeasesUntil);
        var end = Instant.LongAgo;
        foreach (var replica in _promised)
            end = Instant.Max(end, rules.LeasesEnd(_receivedAt[replica.Ordinal], _promises[replica.Ordinal]!.SinceAck, settings.LeaseWait));
        return new OldLeases(rules, holders, [.. Enumerable.Repeat(end, Limits.ReplicasMax)]);
    }

    private void RejectReplacedStorage(List<Notice> rejected)
    {
        foreach (var replica in _promised)
        {
            var (storage, known) = (_promises[replica.Ordinal]!.Storage, Best.Registry[replica]);
            if (known == StoreId.None || known == storage) continue;
            rejected.Add(new Notice.StorageRejected(replica, storage, known));
            (_promises[replica.Ordinal], _promised) = (null, _promised.Without(replica));
            IsOwnRejected |= replica == settings.Self;
            FindBest();
        }
    }

    private bool FindTime(ReplicaSet voters, Instant now)
    {
        var readings = new List<ClockReading>();
        foreach (var voter in _promised & voters) readings.Add(ReadingOf(voter));
        Time = ClusterClock.ChooseInitialTime(CollectionsMarshal.AsSpan(readings), voters.Count, Best.LastTimestamp, out var isCertain);
        foreach (var voter in _promised & voters)
            ClockLeads[voter.Ordinal] = (ReadingOf(voter).Cluster is > 0 and var known ? known : Time) - ReadingOf(voter).Wall;
        return isCertain;

        ClockReading ReadingOf(ReplicaId voter) => _promises[voter.Ordinal]!.Clocks.After(now - _receivedAt[voter.Ordinal]);
    }

    private void FindBest()
    {
        Message.Promised? best = null;
        foreach (var replica in _promised)
        {
            if (best is null || rules.IsBetter(_promises[replica.Ordinal]!, best))
                (best, BestReplica) = (_promises[replica.Ordinal], replica);
        }

        // Among equal logs the own one wins, because nothing has to be fetched.
        if (_promises[settings.Self.Ordinal] is { } own && !rules.IsBetter(best!, own)) BestReplica = settings.Self;
    }
}
