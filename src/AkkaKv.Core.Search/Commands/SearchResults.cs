using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Sorts the documents of FT.SEARCH, and takes the rows from them.</summary>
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
    private readonly List<SearchColumn> _columns = [];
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
            Error = $"Property `{BoundedText.Quote(conflict.Name)}` already exists in schema";
        if (options.SortBy is { } name)
        {
            _sortField = definition.FindField(name) is { Kind: not FieldKind.Vector } field ? field : null;
            SortKey = _sortField is null ? query.DistancesNamed(name) : new FieldSortKey(_sortField);
            if (SortKey is null) Error = $"Property `{BoundedText.Quote(name)}` not loaded nor in schema";
        }

        _columns = SearchColumn.Resolve(reader, query, options, _sortField);
    }

    /// <summary>The error reply if a name cannot be resolved; otherwise null.</summary>
    public string? Error { get; }

    /// <summary>Without SORTBY, the nearest documents come first.</summary>
    public ISortKey? SortKey { get; }

    private bool IsCorrected => _reader.Context.Features.HasCorrectedQueries;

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

    /// <summary>A small or cold hash is a copy, and a short slice of it would keep a whole page.</summary>
    private static ReadOnlyMemory<byte>? Detach(CollectionItem? document, ReadOnlyMemory<byte>? value) =>
        document is { Type: ItemType.Hash } && value is { Length: <= Page.OnlyPageBytesMax } slice ? slice.ToArray().AsMemory() : value;

    /// <summary>Puts the field of SORTBY first in its hash, as Redis does. It replaces a column with the same name.</summary>
    private static void MoveForward(List<NamedValue> fields, byte[] name, int columns)
    {
        var position = fields.FindIndex(columns, field => field.Name.Span.SequenceEqual(name));
        if (position < 0) return;
        var moved = fields[position];
        fields.RemoveAt(position);
        if (columns > 0 && fields[columns - 1].Name.Span.SequenceEqual(name)) fields[columns - 1] = moved;
        else fields.Insert(columns, moved);
    }

    private SearchRow RowOf(Hit hit, double score, VectorDistances? nearest)
    {
        var budget = _reader.Budget;
        var fields = new List<NamedValue>();
        CollectionItem? document = null;
        for (var i = 0; _options.HasContent && i < _columns.Count && budget.Visit(ColumnCost); i++)
        {
            var column = _columns[i];
            if (TryGet(column, hit, ref document, out var value) && budget.Allocate(column.Name.Length) && budget.Hold(ColumnBytes))
                fields.Add(new NamedValue(column.Name, Detach(document, value)));
        }

        if (_options.HasContent && _options.Returned is null) AddAll(document ??= _reader.Load(hit.Key), fields);

        ReadOnlyMemory<byte>? payload = null;
        if (_options.WithPayloads && _reader.Definition.PayloadField is { } payloadField)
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

    /// <summary>Returns false if a document has no value for a column.</summary>
    /// <param name="document">Null until a column needs it.</param>
    private bool TryGet(SearchColumn column, Hit hit, ref CollectionItem? document, out ReadOnlyMemory<byte>? value)
    {
        var query = _options.Query;
        value = null;
        if (column.Distances is { } distances)
        {
            if (distances.Of(_reader, hit.Id) is not { } distance) return false;
            value = query.IsExpanded ? ExactNumber.Format(distance) : Value.FormatRounded(distance);
            return true;
        }

        if (column.Path is not { } path)
        {
            value = query.IsExpanded ? ExpandedValue.OfText(hit.Key) : hit.Key.ToArray();
            return _reader.Budget.Allocate(hit.Key.Length);
        }

        if (!DocumentParts.TryGet(document ??= _reader.Load(hit.Key), path, query.ListsMatches, _reader.Budget, out value)) return false;
        if (path.Json is not null && query.ListsMatches) return true;
        value = column.IsNumber && value is { } text ? ExactNumber.Normalize(text, _reader.Budget) : Highlight(path.Text, value);
        return true;
    }

    /// <summary>Adds a whole document after the columns.</summary>
    private void AddAll(CollectionItem document, List<NamedValue> fields)
    {
        var columns = fields.Count;
        DocumentParts.AddAll(document, _options.Query.ListsMatches, _reader.Budget, fields);
        for (var i = columns; i < fields.Count && document.Type == ItemType.Hash; i++)
            fields[i] = fields[i] with { Value = Highlight(fields[i].Name.Span, fields[i].Value) };
        if (IsCorrected && _sortField is { Path.Json: null }) MoveForward(fields, _sortField.Name, columns);
        if (_reader.Definition.PayloadField is { } payload) fields.RemoveAll(field => field.Name.Span.SequenceEqual(payload.Text));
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
        if (value.Text is { } text)
        {
            if (_reader.Context.Features.ChargesAllWork) _reader.Budget.Allocate(text.Length);
            return (byte[])[(byte)'$', .. text.Span];
        }

        var isWhole = _options.Returned is null && (_options.HasContent || !IsCorrected);
        var isString = isWhole && _sortField is { Path.Json: null } field && !field.Is(FieldOptions.Sortable);
        var digits = IsCorrected ? ExactNumber.Format(value.Number) : Value.FormatRounded(value.Number);
        return (byte[])[(byte)(isString ? '$' : '#'), .. digits];
    }
}
