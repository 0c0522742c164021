using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Resolves the names in SORTBY and RETURN, and takes the rows of FT.SEARCH from the documents.</summary>
internal sealed class SearchResults
{
    private const int RowBytes = 128;
    private const int ColumnCost = 16;

    /// <summary>The memory of a <see cref="NamedValue"/> in a list that doubles, and of its value's array.</summary>
    private const int ColumnBytes = 112;

    private readonly IndexReader _reader;
    private readonly SearchOptions _options;
    private readonly QueryNode _filter;
    private readonly IndexField? _sortField;

    /// <summary>What precedes the whole document, or what RETURN names. A column has either distances or a path.</summary>
    private readonly List<(byte[] Name, VectorDistances? Distances, DocumentPath? Path)> _columns = [];
    private Highlighter? _highlighter;

    public SearchResults(IndexReader reader, Query query, SearchOptions options)
    {
        _reader = reader;
        _options = options;
        _filter = query.Filter;
        SortKey = query.Nearest?.Distances;
        var definition = reader.Definition;
        if (!reader.Budget.Visit((long)query.Distances.Count * (definition.Fields.Count + (options.Returned?.Count ?? 0)))) return;
        if (query.Distances.FirstOrDefault(one => definition.FindField(one.Name) is not null) is { } conflict)
            Error = $"Property `{Errors.Quote(conflict.Name)}` already exists in schema";
        if (options.SortBy is { } name)
        {
            _sortField = definition.FindField(name) is { Kind: not FieldKind.Vector } field ? field : null;
            SortKey = _sortField is null ? DistancesNamed(query, name) : new FieldSortKey(_sortField);
            if (SortKey is null) Error = $"Property `{Errors.Quote(name)}` not loaded nor in schema";
        }

        foreach (var distances in options.Returned is null ? query.Distances : []) _columns.Add((distances.Name!, distances, null));
        if (options.Returned is null && _sortField?.Path.Json is not null) _columns.Add((_sortField.Name, null, _sortField.Path));
        foreach (var (identifier, shown) in options.Returned ?? [])
        {
            if (DistancesNamed(query, identifier) is { } distances) _columns.Add((shown, distances, null));
            else if (PathOf(identifier) is { } path) _columns.Add((shown, null, path));
        }
    }

    /// <summary>The error reply if a name cannot be resolved; otherwise null.</summary>
    public string? Error { get; }

    /// <summary>Without SORTBY, the nearest documents come first.</summary>
    public ISortKey? SortKey { get; }

    /// <summary>Sorts the documents that match, and returns a range of them.</summary>
    /// <param name="distances">Null unless the rows need their <see cref="SearchRow.Distance"/>.</param>
    public List<SearchRow> RowsOf(List<long> ids, RowRange range, VectorDistances? distances = null)
    {
        var first = (int)Math.Min(range.Offset, ids.Count);
        var count = Math.Min(range.Count, ids.Count - first);
        var isRanked = SortKey is null && Scores.MayDiffer(_reader.Definition, _filter);
        var scores = count > 0 && (isRanked || _options.WithScores) ? new Scores(_reader, _filter, ids, _options.Query) : null;
        var profiler = _reader.Context.Profiler;
        if (scores is not null) profiler?.EndStage("Scorer", ids.Count);

        var ties = TieOrder.At(_reader.Context.Features, _options.IsDescending);
        var ranking = isRanked ? new Ranking(scores, isDescending: true, ties) : new Ranking(SortKey, _options.IsDescending, ties);
        var hits = ranking.Top(_reader, ids, count == 0 ? 0 : first + count);
        profiler?.EndStage("Sorter", hits.Count);

        var rows = new List<SearchRow>();
        foreach (var hit in hits.Skip(first))
        {
            if (!_reader.Budget.Allocate(RowBytes)) break;
            rows.Add(RowOf(hit, scores?.Of(hit.Id) ?? 0, distances));
        }

        if (_options.HasContent) profiler?.EndStage("Loader", rows.Count);
        return rows;
    }

    /// <summary>A small hash is a copy of its record, all of which a slice of it would keep.</summary>
    private static ReadOnlyMemory<byte>? Detach(CollectionItem? document, ReadOnlyMemory<byte>? value) =>
        document is { Type: ItemType.Hash, Header.Fits: true } && value is { } slice ? slice.ToArray().AsMemory() : value;

    private static VectorDistances? DistancesNamed(Query query, byte[] name) =>
        query.Distances.FirstOrDefault(one => name.AsSpan().SequenceEqual(one.Name));

    /// <summary>Returns null for a name that can be in no document. Like Redis, the reply then leaves it out.</summary>
    private DocumentPath? PathOf(byte[] identifier)
    {
        var definition = _reader.Definition;
        if (definition.FindField(identifier) is { } field) return field.Path;
        var isPossible = definition.KeyType == ItemType.Hash || identifier is [(byte)'$', ..];
        return isPossible && DocumentPath.Parse(identifier, definition.KeyType, _reader.Budget, out var path) is null ? path : null;
    }

    private SearchRow RowOf(Hit hit, double score, VectorDistances? nearest)
    {
        var budget = _reader.Budget;
        var listsMatches = _options.Query.Dialect >= 3;
        var fields = new List<NamedValue>();
        CollectionItem? document = null;
        for (var i = 0; _options.HasContent && i < _columns.Count && budget.Visit(ColumnCost); i++)
        {
            var (name, distances, path) = _columns[i];
            ReadOnlyMemory<byte>? value = null;
            if (distances?.Of(_reader, hit.Id) is { } distance) value = Value.FormatRounded(distance);
            var exists = path is null
                ? value is not null
                : DocumentParts.TryGet(document ??= _reader.Load(hit.Key), path, listsMatches, budget, out value);
            if (path is not null && (path.Json is null || !listsMatches)) value = Highlight(path.Text, value);
            if (exists && budget.Allocate(name.Length) && budget.Hold(ColumnBytes))
                fields.Add(new NamedValue(name, Detach(document, value)));
        }

        var payloadField = _reader.Definition.PayloadField;
        if (_options.HasContent && _options.Returned is null)
        {
            var columns = fields.Count;
            DocumentParts.AddAll(document ??= _reader.Load(hit.Key), listsMatches, budget, fields);
            for (var i = columns; i < fields.Count && document.Type == ItemType.Hash; i++)
                fields[i] = fields[i] with { Value = Highlight(fields[i].Name.Span, fields[i].Value) };
            if (payloadField is not null) fields.RemoveAll(field => field.Name.Span.SequenceEqual(payloadField.Text));
        }

        ReadOnlyMemory<byte>? payload = null;
        if (_options.WithPayloads && payloadField is not null)
            DocumentParts.TryGet(document ??= _reader.Load(hit.Key), payloadField, listsMatches: false, budget, out payload);
        budget.Allocate(hit.Key.Length);
        return new SearchRow(hit.Key.ToArray(), new DocumentRecord(hit.Record.Span).Version, hit.Value, fields)
        {
            Score = score,
            Payload = Detach(document, payload),
            SortKey = _options.WithSortKeys ? SortKeyOf(hit) : null,
            Distance = nearest?.Of(_reader, hit.Id) ?? 0,
        };
    }

    /// <summary>Applies HIGHLIGHT and SUMMARIZE to the value at a path, if they cover a field with that path.</summary>
    private ReadOnlyMemory<byte>? Highlight(ReadOnlySpan<byte> path, ReadOnlyMemory<byte>? value)
    {
        var fields = _reader.Definition.Fields;
        if (_options.Highlights is not { } options || value is not { } text || !_reader.Budget.Visit(fields.Count)) return value;
        var covered = new List<IndexField>();
        foreach (var field in fields)
            if (options.Covers(field) && path.SequenceEqual(field.Path.Text)) covered.Add(field);
        if (covered is not [var first, ..]) return value;
        _highlighter ??= new Highlighter(_reader, _filter);
        return _highlighter.Format(covered, text.Span, options.TagsOf(first), options.SummaryOf(first));
    }

    /// <summary>Redis marks a number with <c>#</c> and a string with <c>$</c>. A number from a whole hash is a string to it.</summary>
    private ReadOnlyMemory<byte>? SortKeyOf(Hit hit)
    {
        if (hit.Value is not { } value || _options.SortBy is null) return null;
        var isString = value.Text is not null
            || (_sortField is { Path.Json: null } field && !field.Is(FieldOptions.Sortable) && _options.Returned is null);
        return (byte[])[(byte)(isString ? '$' : '#'), .. value.Text ?? Value.FormatRounded(value.Number)];
    }
}
