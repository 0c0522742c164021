using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Commands;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>
/// Reads the steps that follow the fusion, and puts them in the order in which Redis runs them. Every LOAD comes first. Unless a GROUPBY
/// separates them, SORTBY and LIMIT act together, where the earlier of the two is written.
/// </summary>
internal sealed class HybridSteps
{
    private static readonly RowRange DefaultPage = new(0, 10);

    private readonly List<Action<Pipeline>> _steps = [];

    /// <summary>The page since the last GROUPBY; null before its SORTBY or LIMIT.</summary>
    private Page? _page;
    private bool _isGrouped;
    private bool _hasSortBy;
    private bool _hasNoSort;

    public List<Action<Pipeline>> Loads { get; } = [];

    public IReadOnlyList<Action<Pipeline>> AfterLoads => _steps;

    /// <summary>True if a SORTBY orders the documents, instead of their combined scores.</summary>
    public bool SortsDocuments { get; private set; }

    /// <summary>Takes the next step, if one is next.</summary>
    public bool TryRead(ref ArgumentReader reader)
    {
        var start = reader;
        if (reader.TryTake("NOSORT"u8)) _hasNoSort = true;
        else if (AggregateOptions.TryReadStep(ref reader) is not { } step) return false;
        else if (start.IsNext("LOAD"u8)) Loads.Add(step);
        else if (start.IsNext("LIMIT"u8)) OpenPage().Limit = step;
        else if (start.IsNext("SORTBY"u8)) AddSort(step, ref reader);
        else if (start.IsNext("GROUPBY"u8)) AddGroup(step);
        else _steps.Add(step);

        if (_hasNoSort && _hasSortBy) reader.Fail("NOSORT is not allowed with SORTBY");
        if (_steps.Count + Loads.Count > Pipeline.StepsMax) reader.Fail($"ERR a query may have at most {Pipeline.StepsMax} steps");
        return true;
    }

    /// <summary>Adds the default LIMIT after the last argument.</summary>
    public void Complete()
    {
        if (!_hasNoSort) OpenPage().Limit ??= static pipeline => pipeline.Limit(DefaultPage);
    }

    private void AddSort(Action<Pipeline> step, ref ArgumentReader reader)
    {
        var page = OpenPage();
        if (page.Sort is not null) reader.Fail("Multiple SORTBY steps are not allowed; list all properties in one");
        page.Sort = step;
        _hasSortBy = true;
        SortsDocuments |= !_isGrouped;
    }

    private void AddGroup(Action<Pipeline> step)
    {
        _steps.Add(step);
        _page = null;
        _isGrouped = true;
    }

    private Page OpenPage()
    {
        if (_page is not null) return _page;
        _page = new Page();
        _steps.Add(_page.AddTo);
        return _page;
    }

    private sealed class Page
    {
        public Action<Pipeline>? Sort { get; set; }

        public Action<Pipeline>? Limit { get; set; }

        public void AddTo(Pipeline pipeline)
        {
            Sort?.Invoke(pipeline);
            Limit?.Invoke(pipeline);
        }
    }
}
