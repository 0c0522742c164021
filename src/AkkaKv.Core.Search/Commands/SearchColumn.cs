using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Commands;

/// <summary>A value that RETURN names, or that precedes the whole document. Without distances and a path, it is the key.</summary>
/// <param name="Name">What the reply calls the value.</param>
internal readonly record struct SearchColumn(byte[] Name, VectorDistances? Distances = null, DocumentPath? Path = null)
{
    /// <summary>True if the reply shows the number, instead of the text that spells it.</summary>
    public bool IsNumber { get; init; }

    /// <summary>Returns the columns of a query, in the order of its reply.</summary>
    public static List<SearchColumn> Resolve(IndexReader reader, Query query, SearchOptions options, IndexField? sortField)
    {
        var isCorrected = reader.Context.Features.HasCorrectedQueries;
        var columns = new List<SearchColumn>();
        if (options.Returned is null)
        {
            columns.AddRange(query.Distances.Select(static distances => new SearchColumn(distances.Name!, distances)));
            var isAlias = sortField is not null && !sortField.Name.AsSpan().SequenceEqual(sortField.Path.Text);
            if (sortField?.Path.Json is not null || (isCorrected && isAlias)) columns.Add(Of(sortField!.Name, sortField, isCorrected));
            return columns;
        }

        foreach (var (identifier, name) in options.Returned)
        {
            if (query.DistancesNamed(identifier) is { } distances) columns.Add(new SearchColumn(name, distances));
            else if (reader.Definition.FindField(identifier) is { } field) columns.Add(Of(name, field, isCorrected));
            else if (isCorrected && DocumentProperties.KeyName.SequenceEqual(identifier)) columns.Add(new SearchColumn(name));
            else if (PathOf(identifier, reader) is { } path) columns.Add(new SearchColumn(name, Path: path));
        }

        return isCorrected ? Arrange(columns, sortField, reader) : columns;
    }

    private static SearchColumn Of(byte[] name, IndexField field, bool showsNumbers) =>
        new(name, Path: field.Path) { IsNumber = showsNumbers && field.Kind == FieldKind.Numeric };

    /// <summary>As in Redis, the first column with a name counts. Distances come first, and the field of SORTBY next.</summary>
    private static List<SearchColumn> Arrange(List<SearchColumn> columns, IndexField? sortField, IndexReader reader)
    {
        const long ColumnBytes = 256;

        if (!reader.Budget.Visit((long)IndexReader.SeekCost * columns.Count) || !reader.Budget.Hold(ColumnBytes * columns.Count)) return [];
        return
        [
            .. columns.DistinctBy(static column => column.Name, reader.Comparer)
                .OrderByDescending(static column => column.Distances is not null)
                .ThenByDescending(column => sortField is not null && column.Name.AsSpan().SequenceEqual(sortField.Name)),
        ];
    }

    /// <summary>Returns null for a name that can be in no document. Like Redis, the reply then leaves it out.</summary>
    private static DocumentPath? PathOf(byte[] identifier, IndexReader reader)
    {
        var type = reader.Definition.KeyType;
        var isPossible = type == ItemType.Hash || identifier is [(byte)'$', ..];
        return isPossible && DocumentPath.Parse(identifier, type, reader.Budget, out var path) is null ? path : null;
    }
}
