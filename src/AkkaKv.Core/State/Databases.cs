using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The databases of a map, each with a table and expiries of its own. The first is always there; another one is made when a command of the
/// log first looks into it, so who uses one pays for one. One writer; <see cref="Find"/> and what counts may be called from any thread.
/// </summary>
internal sealed class Databases
{
    /// <summary>One more that no client can choose: it has what scripts there are (<see cref="Operations.Scripts.ScriptStore"/>).</summary>
    public const int ScriptDatabase = Limits.DatabasesMax;

    /// <summary>In captures and snapshots, the databases of the staging area have their numbers plus this one.</summary>
    public const int FirstStaged = ScriptDatabase + 1;

    private readonly ItemStore?[] _stores = new ItemStore?[ScriptDatabase + 1];
    private readonly List<PointInTimeView> _views;
    private readonly UndoLog _undoLog = new();
    private readonly ClusterId _cluster;

    public Databases(ClusterId cluster)
        : this(cluster, [], new TreeWriter())
    {
    }

    private Databases(ClusterId cluster, List<PointInTimeView> views, TreeWriter writer)
    {
        (_cluster, _views, Writer) = (cluster, views, writer);
        First = Open(0);
    }

    /// <summary>Database 0.</summary>
    public ItemStore First { get; }

    /// <summary>How much one entry may do.</summary>
    public EntryBudget Budget { get; set; } = EntryBudget.Default;

    /// <summary>Runs the scripts of the log.</summary>
    public ScriptEngine Scripts => field ??= new ScriptEngine();

    /// <summary>For those who want to know what changes.</summary>
    public ChangeNotifier Notifier { get; } = new();

    public TreeWriter Writer { get; }

    /// <summary>True while no key or field expires (rule R26).</summary>
    public bool IsExpiryHeld { get; set; }

    public Outcomes Outcomes => _undoLog.Outcomes;

    public RemovalHistory Removals => _undoLog.Removals;

    /// <summary>Keys in all that clients can choose.</summary>
    public long Count => Sum(static store => store.Table.Count) - (Find(ScriptDatabase)?.Table.Count ?? 0);

    /// <summary>The same on all replicas: which of them are empty and there all the same does not matter.</summary>
    public long MemoryBytes => Sum(static store => store.Table.Count == 0 ? 0 : store.Table.MemoryBytes);

    /// <summary>Keys that made room for others.</summary>
    public long Evicted => Sum(static store => store.Evicted);

    /// <summary>Keys whose time was over.</summary>
    public long Expired => Sum(static store => store.Expired);

    /// <summary>Fields of hashes whose time was over.</summary>
    public long ExpiredFields => Sum(static store => store.ExpiredFields);

    /// <summary>Unix milliseconds of the soonest expiry in any of them.</summary>
    public long SoonestExpiry
    {
        get
        {
            var soonest = Item.NoExpiry;
            foreach (var store in _stores) soonest = Math.Min(soonest, store?.Expiries.Soonest ?? Item.NoExpiry);
            return soonest;
        }
    }

    /// <summary>Null when nothing was ever in it.</summary>
    public ItemStore? Find(int number) => Volatile.Read(ref _stores[number]);

    public ItemStore Open(int number)
    {
        if (_stores[number] is { } store) return store;
        store = new ItemStore(number, new KeyTable(_cluster, _views), _undoLog, Notifier, Writer);
        Volatile.Write(ref _stores[number], store);
        return store;
    }

    /// <summary>Tells the present by which uses are counted.</summary>
    public void SetClock(uint clock)
    {
        foreach (var store in _stores)
            if (store is not null) store.Clock = clock;
    }

    /// <summary>Removes all keys from all of them; scripts stay.</summary>
    /// <returns>The bytes that this took, whatever there was.</returns>
    public long Clear()
    {
        var bytes = 0L;
        for (var number = 0; number < Limits.DatabasesMax; number++) bytes += Find(number)?.Clear() ?? 0;
        return bytes;
    }

    /// <summary>Has two of them change places, at a cost that does not depend on what they hold.</summary>
    public void Swap(int one, int other)
    {
        if (one == other) return;
        var (left, right) = (Open(one), Open(other));
        var contents = left.Contents;
        left.Exchange(right.Contents);
        right.Exchange(contents);
    }

    /// <summary>
    /// Creates the databases of a staging area. They share the captures and the tree writer with these, so that their contents can move
    /// here unchanged. Their changes reach no listener.
    /// </summary>
    public Databases CreateHidden() => new(_cluster, _views, Writer) { IsExpiryHeld = true, Budget = Budget };

    /// <summary>Takes over the contents of a staging area, in constant time. The change stream cannot be read across this.</summary>
    public void ReplaceWith(Databases staged)
    {
        for (var number = 0; number < _stores.Length; number++)
        {
            if (staged.Find(number) is { } store) Open(number).Exchange(store.Contents);
            else Find(number)?.Clear();
            if (number != ScriptDatabase) Notifier.AddAll(number);
        }

        Outcomes.Cut();
    }

    /// <summary>Lets a capture begin now: from here on the writer preserves for it what it is about to change.</summary>
    /// <param name="only">The database that it is about; null for all.</param>
    /// <param name="staged">The databases of the staging area, if the capture is to include them.</param>
    public void Attach(PointInTimeView view, int? only, Databases? staged)
    {
        // All tables know it: one may come to hold what another one held.
        _views.RemoveAll(static old => old.IsClosed);
        _views.Add(view);
        for (var number = 0; number < _stores.Length; number++)
        {
            if (_stores[number] is { } store && (only ?? number) == number) view.Add(number, store.Table.Contents);
        }

        for (var number = 0; number < _stores.Length; number++)
        {
            if (staged?.Find(number) is { } store) view.Add(FirstStaged + number, store.Table.Contents);
        }
    }

    private long Sum(Func<ItemStore, long> metric)
    {
        var sum = 0L;
        for (var number = 0; number < _stores.Length; number++) sum += Find(number) is { } store ? metric(store) : 0;
        return sum;
    }
}
