using System.Runtime.InteropServices;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Acquires an epoch: collects promises from a majority that includes the own replica, and selects the best log (R2, R3).
/// </summary>
internal sealed class Takeover
{
    private readonly ReplicationSettings _settings;
    private readonly ProtocolRules _rules;
    private readonly Message.Promised?[] _promises;
    private readonly StoreId[] _uninitialized;
    private readonly Epoch _uninitializedIn;
    private readonly Instant[] _leasesEnd;
    private readonly Instant[] _receivedAt;
    private Instant? _majorityAt;

    /// <summary>Starts a takeover.</summary>
    /// <param name="settings">The replication settings.</param>
    /// <param name="rules">The protocol rules.</param>
    /// <param name="epoch">The epoch to acquire.</param>
    /// <param name="knownUninitialized">
    /// The stores that were known to be uninitialized before any replica could learn of this epoch.
    /// </param>
    public Takeover(ReplicationSettings settings, ProtocolRules rules, Epoch epoch, UninitializedStores knownUninitialized)
    {
        _settings = settings;
        _rules = rules;
        Epoch = epoch;
        _promises = new Message.Promised?[settings.ReplicaCount];
        _leasesEnd = new Instant[settings.ReplicaCount];
        _receivedAt = new Instant[settings.ReplicaCount];
        _uninitialized = new StoreId[settings.ReplicaCount];
        knownUninitialized.BySlot.CopyTo(_uninitialized);
        _uninitializedIn = knownUninitialized.In;
        KnownUninitialized = [.. _uninitialized.Select(static store => store != StoreId.None)];
    }

    public Epoch Epoch { get; }

    /// <summary>The end of the wait for more promises, if the majority's clocks disagree; null without a majority.</summary>
    public Instant? ClockWaitEnd => _majorityAt + _settings.RetryInterval;

    /// <summary>For each slot, whether its store was known to be uninitialized before this epoch began.</summary>
    public bool[] KnownUninitialized { get; }

    /// <summary>The time on the leader's clock by which all leases of older epochs have expired.</summary>
    public Instant LeasesEnd { get; private set; }

    /// <summary>Cluster time when the takeover completed, in Unix microseconds (R14).</summary>
    public long Time { get; private set; }

    /// <summary>A lower bound for the cluster's feature level (R22).</summary>
    public int Level => _promises.Max(static promise => promise?.Levels.Agreed ?? 1);

    /// <summary>The promise with the best log.</summary>
    public Message.Promised Best => _promises[BestReplica.Slot]!;

    public ReplicaId BestReplica { get; private set; }

    /// <summary>Whether the own replica's promise came from a store that the cluster has replaced.</summary>
    public bool IsOwnRejected { get; private set; }

    /// <summary>The store of each slot according to the best log.</summary>
    public StoreRegistry Stores => Best.Stores;

    public bool HasPromised(ReplicaId replica) => _promises[replica.Slot] is not null;

    public bool IsUninitialized(ReplicaId replica) => _uninitialized[replica.Slot] != StoreId.None && !HasPromised(replica);

    /// <summary>Returns the store that promised or reported that it is uninitialized.</summary>
    public StoreId StoreOf(ReplicaId replica) => _promises[replica.Slot]?.Store ?? _uninitialized[replica.Slot];

    public void OnPromised(ReplicaId from, Message.Promised promised, Instant now)
    {
        if (_promises[from.Slot] is not null) return;
        _promises[from.Slot] = promised;
        _receivedAt[from.Slot] = now;
        _leasesEnd[from.Slot] = _rules.LeasesEnd(now, promised.SinceAck, _settings.LeaseWait);
    }

    public void OnUninitialized(ReplicaId from, StoreId store)
    {
        if (_uninitialized[from.Slot] == store) return;
        KnownUninitialized[from.Slot] = false;
        _uninitialized[from.Slot] = store;
    }

    /// <summary>
    /// Returns true, and computes the results, once a majority that includes the own replica has promised. If their clocks disagree, it
    /// waits briefly for the other replicas.
    /// </summary>
    /// <param name="rejected">Receives a notice for each promise from a replaced store (hazard H33). Such promises do not count.</param>
    public bool IsComplete(Instant now, List<Notice> rejected)
    {
        FindBest();
        for (byte slot = 0; slot < _promises.Length; slot++)
        {
            if (_promises[slot] is not { } promise) continue;
            var known = Best.Stores[new ReplicaId(slot)];
            if (known == StoreId.None || known == promise.Store) continue;
            rejected.Add(new Notice.StoreRejected(new ReplicaId(slot), promise.Store, known));
            _promises[slot] = null;
            IsOwnRejected |= slot == _settings.Self.Slot;
            FindBest();
        }

        var count = _promises.Count(static promise => promise is not null);
        if (_promises[_settings.Self.Slot] is null || count < _settings.Majority) return false;
        _majorityAt ??= now;
        if (!FindTime(now) && count < _settings.ReplicaCount && now < ClockWaitEnd) return false;
        if (Best.Last.Epoch != _uninitializedIn) ForgetUninitialized();
        LeasesEnd = now;
        var uninitialized = KnownUninitialized.Where((isKnown, slot) => isKnown && _promises[slot] is null).Count();
        if (_rules.AllPromised(count + uninitialized, _settings.ReplicaCount)) return true;
        for (var slot = 0; slot < _promises.Length; slot++)
        {
            if (_promises[slot] is not null) LeasesEnd = Instant.Max(LeasesEnd, _leasesEnd[slot]);
        }

        return true;
    }

    private bool FindTime(Instant now)
    {
        var readings = new List<ClockReading>();
        for (var slot = 0; slot < _promises.Length; slot++)
        {
            if (_promises[slot] is { } promise) readings.Add(promise.Clocks.After(now - _receivedAt[slot]));
        }

        Time = ClusterClock.ChooseInitialTime(CollectionsMarshal.AsSpan(readings), _promises.Length, Best.LastTimestamp, out var isCertain);
        return isCertain;
    }

    /// <summary>Forgets the uninitialized stores, because another leader has led since. They may have been seeded and lost again.</summary>
    private void ForgetUninitialized()
    {
        Array.Clear(_uninitialized);
        Array.Clear(KnownUninitialized);
    }

    private void FindBest()
    {
        Message.Promised? best = null;
        for (byte slot = 0; slot < _promises.Length; slot++)
        {
            if (_promises[slot] is not { } promise || (best is not null && !_rules.IsBetter(promise, best))) continue;
            best = promise;
            BestReplica = new ReplicaId(slot);
        }

        // Among equal logs the own one wins, because nothing has to be fetched.
        if (_promises[_settings.Self.Slot] is { } own && best is not null && !_rules.IsBetter(best, own)) BestReplica = _settings.Self;
    }
}

/// <summary>The uninitialized stores that a leader found.</summary>
/// <param name="In">The epoch in which it found them.</param>
/// <param name="BySlot">The store of each slot, or <see cref="StoreId.None"/> if it is initialized. The array is empty if all are.</param>
internal sealed record UninitializedStores(Epoch In, StoreId[] BySlot)
{
    public static UninitializedStores None { get; } = new(Epoch.None, []);
}
