namespace AkkaKv.Core.Search;

/// <summary>Collects the union of sorted lists of ids, in at most a few times the memory of the result.</summary>
internal struct IdUnion
{
    private List<long>? _ids;

    /// <summary>The number of ids at the start of the list that are in order.</summary>
    private int _sorted;
    private bool _isOwned;

    /// <summary>Adds a list, which is not changed.</summary>
    public void Add(List<long> ids)
    {
        if (ids.Count == 0) return;
        if (_ids is null)
        {
            (_ids, _sorted) = (ids, ids.Count);
            return;
        }

        if (!_isOwned) (_ids, _isOwned) = ([.. _ids], true);
        _ids.AddRange(ids);
        if (_ids.Count > 2L * _sorted) _sorted = IdLists.Normalize(_ids).Count;
    }

    public readonly List<long> ToList() => _ids is null ? [] : _sorted == _ids.Count ? _ids : IdLists.Normalize(_ids);
}
