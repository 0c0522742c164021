using AkkaKv.Core.Json;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// Estimates the work of indexing documents with one schema, as the bytes that cause as much with a schema of a few different fields.
/// Queries in the log are charged by it, so it depends only on the definition.
/// </summary>
/// <param name="countsNestedPaths">True if a JSON path also overlaps those that continue its names, as from feature level 8.</param>
internal readonly struct IndexingWeight(IndexDefinition definition, bool countsNestedPaths)
{
    /// <summary>Text whose words are all different takes this many times as long, because each word is a write to a tree.</summary>
    public const int TextFactor = 16;

    /// <summary>A path with <c>..</c> or repeated selectors counts as reading a value at most this often.</summary>
    private const int ReadsMax = 1024;

    /// <summary>Looking for a field in a document takes as long as indexing this many bytes.</summary>
    private const int FieldBytes = 8;

    private readonly long _documentBytes = (FieldBytes * definition.Fields.Count) + (definition.Prefixes.Count / 4)
        + (((definition.Filter?.Work ?? 0) + PathsOf(definition).Sum(static path => path.Work)) / IndexReader.IndexingCost);

    /// <summary>How often the fields read the part of a document that they read most.</summary>
    private readonly int _overlap = OverlapOf(definition, countsNestedPaths && definition.KeyType == ItemType.Json);

    /// <summary>The weight, for each byte of a document, of evaluating the filter and the open-ended paths.</summary>
    private readonly long _selectingWeight =
        ((definition.Filter is null ? 0 : DocumentFilter.WorkPerByte) + PathsOf(definition).Sum(static path => path.WorkPerByte))
        / IndexReader.IndexingCost;

    /// <summary>In JSON, a field of numbers or points can have as many entries as one of words.</summary>
    private readonly int _factor =
        definition.Fields.Any(static field => field.HasTerms || field is { Path.Json: not null, Vector: null })
            ? TextFactor * definition.Fields.Max(field => StemmingFactorOf(definition, field))
            : 1;

    private long ReadingMax => _documentBytes + (DocumentValues.WorkMax / IndexReader.IndexingCost);

    /// <param name="bytes">The size of all the documents together.</param>
    public long Of(long documents, long bytes) => (documents * _documentBytes) + (bytes * (_overlap + _selectingWeight));

    /// <summary>Like <see cref="Of"/> for one version of a document, of which only so much is read.</summary>
    public long OfReading(long bytes) => Math.Min(Of(documents: 1, bytes), ReadingMax);

    /// <summary>Like <see cref="Of"/>, if all the bytes are different words.</summary>
    public long WorstOf(long documents, long bytes) => Of(documents, bytes) + (bytes * _overlap * (_factor - 1));

    /// <summary>Like <see cref="WorstOf"/> for one version of a document, of which only so much is read and indexed.</summary>
    public long WorstOfDocument(long bytes) =>
        Math.Min(WorstOf(documents: 1, bytes), ReadingMax + ((long)DocumentValues.BytesMax * _factor));

    /// <summary>Returns the most work of replacing the values that differ between two versions. A vector is one write.</summary>
    public static long WorstOfChange(IndexDefinition definition, DocumentValues before, DocumentValues after)
    {
        var weight = 0L;
        for (var i = 0; i < definition.Fields.Count; i++) weight += WorstOfChange(definition, definition.Fields[i], before, after);
        return weight;
    }

    /// <summary>The same for one field.</summary>
    public static long WorstOfChange(IndexDefinition definition, IndexField field, DocumentValues before, DocumentValues after)
    {
        if (before.HasSame(field, after)) return 0;
        var factor = field.Kind == FieldKind.Vector ? 1 : TextFactor * StemmingFactorOf(definition, field);
        return (long)(before.Of(field).Length + after.Of(field).Length) * factor;
    }

    /// <summary>A stem outside English costs about one more write. One of the <see cref="ForeignForms"/> needs two, and a write.</summary>
    private static int StemmingFactorOf(IndexDefinition definition, IndexField field) =>
        !definition.Stems(field) ? 1
        : definition.HasDocumentLanguages ? 4
        : definition.Stemmer == Stemmer.English ? 1
        : 2;

    private static IEnumerable<DocumentPath> PathsOf(IndexDefinition definition) => definition.Fields.Select(static field => field.Path)
        .Concat(definition.ScoreField is { } score ? [score] : [])
        .Concat(definition.HasDocumentLanguages ? [definition.LanguageField!] : []);

    private static int OverlapOf(IndexDefinition definition, bool arePartsNested)
    {
        var parts = definition.Fields
            .AggregateBy(static field => PartOf(field.Path), 0, static (reads, field) => reads + ReadsOf(field.Path));
        var (overlap, enclosing) = (1, new Stack<(string Part, int Reads)>());

        // In this order, a part follows those that enclose it.
        foreach (var (part, reads) in parts.OrderBy(static part => part.Key, StringComparer.Ordinal))
        {
            while (enclosing.TryPeek(out var outer) && !(arePartsNested && part.StartsWith(outer.Part, StringComparison.Ordinal)))
                enclosing.Pop();
            enclosing.Push((part, reads + (enclosing.TryPeek(out var parent) ? parent.Reads : 0)));
            overlap = Math.Max(overlap, enclosing.Peek().Reads);
        }

        return overlap;
    }

    private static int ReadsOf(DocumentPath path) => path.Json?.Steps.Aggregate(
        1, static (reads, step) => (int)Math.Min(ReadsMax, (long)reads * step.Selectors.Length * (step.IsRecursive ? 2 : 1))) ?? 1;

    /// <summary>Returns the field of a hash, or the names with which a JSON path begins.</summary>
    private static string PartOf(DocumentPath path) => path.Json is null
        ? BoundedText.KeyOf(path.Text)
        : string.Concat(path.Json.Steps.Select(NameOf).TakeWhile(static name => name is not null));

    private static string? NameOf(JsonStep step) =>
        step is { IsRecursive: false, Selectors: [JsonName name] } ? BoundedText.KeyOf(name.Quoted) : null;
}
