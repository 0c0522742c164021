using AkkaKv.Core;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Transactions;

/// <summary>
/// Detects the creation of keys that were absent at WATCH (rule R21). Such a key has no version, and may be absent again at EXEC. The
/// monitor covers the entries that this server has applied, so the replicas' removal history only has to cover the time that EXEC is in
/// flight. Clients register keys on any thread; the listener methods run on the replica's thread.
/// </summary>
internal sealed class AbsentKeyMonitor(IReplicaView view) : IChangeListener
{
    /// <summary>
    /// Each swap looks up every watched name, and nothing charges for that. Beyond this many in one entry, all of the database's names
    /// count as created, which at worst makes a client repeat its transaction.
    /// </summary>
    private const int ExactSwapsMax = 4;

    private readonly SubscriberTable<WatchedKey> _keys = new();

    /// <summary>The names that the current entry has created, with their databases. A script can create one any number of times.</summary>
    private readonly HashSet<(SubscriberSet<WatchedKey> Name, int Database)> _created = [];

    /// <summary>Like <see cref="_created"/>, for names that a swap has made present, unless that is rolled back.</summary>
    private readonly HashSet<(SubscriberSet<WatchedKey> Name, int Database)> _swappedIn = [];

    /// <summary>How often the entry after the given one has swapped keys into each database.</summary>
    private readonly (LogIndex Applied, int Count)[] _swaps = new (LogIndex, int)[Limits.DatabasesMax];

    /// <summary>True from an entry's first relevant change until <see cref="OnApplied"/> has recorded all of them.</summary>
    private volatile bool _isChanging;

    /// <summary>The last entry that made changes which were not reported.</summary>
    private long _missedAt;

    public bool IsListening => _keys.Names > 0;

    /// <summary>Registers a key. The caller reads the key afterwards, so that no creation is missed.</summary>
    public void Add(WatchedKey key)
    {
        key.Registration = _keys.Join(key.Key, key);
        Interlocked.MemoryBarrier(); // Pairs with the barrier before the replica reads IsListening.
    }

    public void Remove(WatchedKey key)
    {
        if (key.Registration is { } registration)
            _keys.Leave(registration, key);
        key.Registration = null;
    }

    /// <summary>Returns the condition that remains to be checked for a registered key when its transaction is applied.</summary>
    public WatchCondition ConditionOf(WatchedKey key)
    {
        var state = view.State;
        var watchedAt = key.Seen.UnchangedUpTo!.Value;

        // An entry counts as applied before its listeners are notified, so the order of these three reads matters.
        var applied = state.AppliedIndex;
        var recorded = _isChanging ? new LogIndex(applied.Value - 1) : applied;
        if (key.CreatedAt > watchedAt)
            return WatchCondition.Violated;

        // The monitor has seen neither the entries that a snapshot has skipped, nor those of a shard that had the slot meanwhile.
        return state.RestoredIndex > watchedAt || Volatile.Read(ref _missedAt) > watchedAt.Value || state.Shard?.SlotsChangedAt > watchedAt
            ? key.Seen
            : key.Seen with { UnchangedUpTo = LogIndex.Max(watchedAt, recorded) };
    }

    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) =>
        keyEvent.Kind == KeyEvents.New && _keys.Find(key) is not null;

    public void OnChanging() => _isChanging = true;

    public void OnChangeMissed() => Volatile.Write(ref _missedAt, view.State.AppliedIndex.Next.Value);

    public void OnDatabaseReplacing(int database)
    {
        var state = view.State;
        var earlier = _swaps[database].Applied == state.AppliedIndex ? _swaps[database].Count : 0;
        if (state.CountOf(database).Keys == 0 || earlier > ExactSwapsMax)
            return;
        _swaps[database] = (state.AppliedIndex, earlier + 1);
        foreach (var registration in _keys.All)
        {
            if (earlier == ExactSwapsMax || state.Peek(registration.Name, database, ItemAccess.View) is not null)
                _swappedIn.Add((registration, database));
        }
    }

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
    {
        Span<bool> isReplaced = stackalloc bool[Limits.DatabasesMax];
        foreach (ref readonly var change in changes)
        {
            if (change.Key is null)
                isReplaced[change.Database] = true;
            else if (_keys.Find(change.Key) is { } registration)
                _created.Add((registration, change.Database));
        }

        foreach (var swapped in _swappedIn)
        {
            if (isReplaced[swapped.Database]) // Otherwise the swap was rolled back.
                _created.Add(swapped);
        }

        foreach (var (name, database) in _created)
        {
            foreach (var key in name.Members)
            {
                if (key.Database == database)
                    key.CreatedAt = index;
            }
        }

        Forget(_created);
        Forget(_swappedIn);
        _isChanging = false;
    }

    /// <summary>Comes too late for <see cref="ConditionOf"/>, which detects a snapshot by the state itself.</summary>
    public void OnReplaced()
    {
    }

    /// <summary>Clearing a set takes time in proportion to its capacity, so a large one is not kept.</summary>
    private static void Forget<T>(HashSet<T> set)
    {
        const int RetainedMax = 256;
        set.Clear();
        if (set.Capacity > RetainedMax)
            set.TrimExcess();
    }
}
