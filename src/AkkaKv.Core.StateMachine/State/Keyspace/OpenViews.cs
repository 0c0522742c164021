namespace AkkaKv.Core.State;

/// <summary>
/// The views that may still be read. They refer to the items that are objects instead of copying them, so those must not change in place.
/// All databases share one instance, because SWAPDB and a restore can move viewed items to any of them.
/// </summary>
internal sealed class OpenViews
{
    private readonly List<PointInTimeView> _views = [];

    public bool Any => Newest is not null;

    private PointInTimeView? Newest
    {
        get
        {
            while (_views.Count > 0 && _views[^1].IsClosed) _views.RemoveAt(_views.Count - 1);
            return _views.Count > 0 ? _views[^1] : null;
        }
    }

    public void Add(PointInTimeView view)
    {
        _views.RemoveAll(static old => old.IsClosed);
        _views.Add(view);
    }

    /// <summary>Abandons the views that keep too much, in the middle of an entry.</summary>
    public void AbandonExceeded(KeyValueState state)
    {
        foreach (var view in _views)
        {
            view.Measure(state);
            view.AbandonIfExceeded();
        }
    }

    /// <summary>Abandons the views that have not read the parts of a long staged record, whose item is about to take their place.</summary>
    public void AbandonStagedParts()
    {
        foreach (var view in _views)
            if (!view.HasEnded && view.StagedBytes.Length > 0) view.Abandon("a restore or a slot move needs the memory for a long value");
    }

    /// <summary>Returns true if a view may contain the item. That is any item not written after the newest view opened.</summary>
    public bool MayContain(Item item) => Newest is { } view && item.Version <= view.Position.Index;
}
