using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Modules;

/// <summary>
/// What a module computes from the keys on each replica, such as an index (rule R34). It is in neither the log nor a snapshot. It observes
/// writes as the <see cref="KeyTable.Observer"/> of database 0, and may lag behind them. This base class derives nothing.
/// </summary>
/// <remarks>
/// Only <see cref="TakeCharges"/> and what <see cref="EndCommands"/> writes must be the same on all replicas. The thread that applies
/// entries calls the members, apart from those that say otherwise.
/// </remarks>
internal class DerivedState
{
    /// <summary>The memory of what has been derived so far. For any thread.</summary>
    public virtual long MemoryBytes => 0;

    /// <summary>An estimate of <see cref="MemoryBytes"/> once all removals of keys have been processed. For any thread.</summary>
    public virtual long ExpectedBytes => 0;

    /// <summary>False while existing keys remain to be read, so that <see cref="MemoryBytes"/> will grow without any write.</summary>
    public virtual bool IsBuilt => true;

    /// <summary>True if a step, or the end of an entry, may read values that the entry has not written.</summary>
    public virtual bool ReadsValues => false;

    /// <summary>True if any next entry may take too long for the replica's thread.</summary>
    public virtual bool DelaysEntries => false;

    /// <summary>True if the next <see cref="Step"/> can make progress only off the replica's thread.</summary>
    public virtual bool NeedsLongStep => false;

    /// <summary>How long after a start a query in the log gains from waiting for saved files; zero once none can come.</summary>
    public virtual TimeSpan FileWaitMax => TimeSpan.Zero;

    /// <summary>Set while a key is being expired or evicted. No client waits for that, so its processing may be postponed.</summary>
    public bool IsRemoving { get; set; }

    /// <summary>True to derive only what a query in the log needs, so that a document that cannot be indexed stops nothing else.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The index that is being worked on, or that has thrown. For any thread.</summary>
    public virtual RunningStep Running => default;

    /// <summary>The damaged value at which a build has failed. None begins until it is repaired or gone.</summary>
    public ColdItem? DamagedValue { get; set; }

    /// <summary>Follows a <see cref="Step"/> or <see cref="EndEntry"/> that has stopped halfway. Neither changes any data.</summary>
    public void OnUnreadable(ColdValueException failure)
    {
        DamagedValue = failure.IsDamage ? failure.Item : null;
        Reset();
    }

    /// <summary>Estimates by how much removing a key of database 0 lowers <see cref="ExpectedBytes"/>.</summary>
    public virtual long BytesOf(Item item) => 0;

    /// <summary>Returns true if a query in the next entry would take too long for the replica's thread.</summary>
    public virtual bool DelaysQueriesIn(Entry entry) => false;

    /// <summary>Sets the <see cref="DocumentMemory"/>. It is called before each entry.</summary>
    public virtual void SetDocumentMemory(int bytes)
    {
    }

    /// <summary>Sets the memory that may be used.</summary>
    /// <param name="smallest">The smallest heap of all servers.</param>
    public virtual void SetLimits(KeyValueState state, HeapTable heap, MemoryLimit limit, HeapLimit smallest)
    {
    }

    /// <summary>Forgets what has been derived, because a key is unreadable. No command may be running.</summary>
    public virtual void Reset()
    {
    }

    /// <summary>Releases what has been counted in the heap's table, because the state is being replaced.</summary>
    public virtual void Close()
    {
    }

    /// <param name="isOffThread">True if the entry is applied off the replica's thread, and may take its time.</param>
    public virtual void BeginEntry(Entry entry, Features features, bool isOffThread)
    {
    }

    /// <summary>Returns the cost of observing the writes since the last call, in elements. The running command is charged.</summary>
    public virtual long TakeCharges() => 0;

    /// <summary>Follows the last command of an entry. It may still write to the system database.</summary>
    public virtual void EndCommands(Entry entry)
    {
    }

    /// <summary>Processes the writes of an entry, as far as the time allows.</summary>
    /// <param name="mayBuild">False while an old log is replayed, which is faster if nothing is derived.</param>
    public virtual void EndEntry(bool mayBuild)
    {
    }

    /// <summary>Does a little work between entries. Returns false if there was none.</summary>
    /// <param name="isOffThread">True if the step may take its time, see <see cref="NeedsLongStep"/>.</param>
    public virtual bool Step(bool mayBuild, bool isOffThread = false) => false;

    /// <summary>At the leader's server: takes the keys whose removal must wait for a later proposal out of the lists.</summary>
    /// <param name="expired">Keys of the database <paramref name="expiredIn"/> that have expired, or have expired fields.</param>
    /// <param name="evicted">Keys in the order in which the policy wants them evicted.</param>
    public virtual void LimitRemovals(KeyValueState state, List<Item> expired, int expiredIn, List<(Item Item, int Database)> evicted)
    {
    }

    /// <summary>At the leader's server: adds idempotent commands to a proposal, which tell all replicas its progress.</summary>
    public virtual void Announce(OperationWriter proposal)
    {
    }
}
