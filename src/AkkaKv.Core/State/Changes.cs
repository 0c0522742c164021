namespace AkkaKv.Core.State;

/// <summary>
/// What a transaction has changed so far, so that all of it can be taken back: every item comes back as it was, its version included.
/// Belongs to the writer.
/// </summary>
internal sealed class Changes
{
    private const int ChangesKept = 1024;

    private readonly List<Change> _changes = [];

    /// <summary>Items that were made meanwhile, and how many changes there had been: they may be changed in place.</summary>
    private readonly Dictionary<Item, int> _made = new(ReferenceEqualityComparer.Instance);

    /// <summary>Transactions that are under way, and scripts, which may be in one.</summary>
    private int _depth;

    /// <summary>Changes before the innermost of them.</summary>
    private int _before;

    /// <summary>What became of commands, of this one too.</summary>
    public Outcomes Outcomes { get; } = new();

    public RemovalHistory Removals { get; } = new();

    /// <summary>True while something may be taken back.</summary>
    public bool AreNoted { get; private set; }

    /// <returns>What <see cref="End"/> wants to know.</returns>
    public Start Begin()
    {
        var start = new Start(_before, Outcomes.Now);
        _before = _changes.Count;
        _depth++;
        AreNoted = true;
        return start;
    }

    /// <summary>True if an item may have to come back: it must be replaced and not changed.</summary>
    public bool Keep(Item item) => AreNoted && !(_made.TryGetValue(item, out var made) && made >= _before);

    /// <summary>An item took the place of another one; either may be missing.</summary>
    public void Note(ItemStore store, Item? old, Item? item)
    {
        if (store.Number != Databases.OfScripts) Outcomes.Note();
        if (item is null) Removals.RecordRemoval(store.Number, old!);
        if (!AreNoted) return;
        if (old is not null && item is not null && !Keep(old))
        {
            // Thousands of writes to one collection are one change.
            _made.Remove(old, out var made);
            (_made[item], _changes[made]) = (made, _changes[made] with { Item = item });
            return;
        }

        if (item is not null) _made[item] = _changes.Count;
        _changes.Add(new Change(store, old, item, null));
    }

    /// <summary>A store got other contents.</summary>
    public void Note(ItemStore store, StoreContents former)
    {
        Outcomes.Note();
        Removals.RecordReplacement(store.Number);
        if (AreNoted) _changes.Add(new Change(store, null, null, former));
    }

    /// <param name="start">What <see cref="Begin"/> returned.</param>
    /// <param name="takesBack">Nothing of it happened.</param>
    public void End(in Start start, bool takesBack)
    {
        AreNoted = false;
        for (var i = _changes.Count - 1; takesBack && i >= _before; i--) _changes[i].TakeBack();
        if (takesBack)
        {
            _changes.RemoveRange(_before, _changes.Count - _before);
            Outcomes.TakeBack(start.Outcomes);
        }

        _before = start.Outer;
        AreNoted = --_depth > 0;
        if (AreNoted) return;
        _changes.Clear();
        _made.Clear();
        if (_changes.Capacity <= ChangesKept) return;
        _changes.Capacity = ChangesKept;
        _made.TrimExcess();
    }

    /// <summary>What was before something that may be taken back.</summary>
    public readonly record struct Start(int Outer, Outcomes.Mark Outcomes);

    private readonly record struct Change(ItemStore Store, Item? Old, Item? Item, StoreContents? Former)
    {
        public void TakeBack()
        {
            (Old as CollectionItem)?.Claim.GiveBack();
            if (Former is not null) Store.Exchange(Former);
            else if (Old is not null) Store.Put(Item, Old);
            else Store.Remove(Item!);
        }
    }
}
