using System.Text;
using AkkaKv.Core.Operations.Json;

namespace AkkaKv.Core.Search;

/// <summary>
/// Estimates the work of indexing documents with one schema, as the bytes that cause as much with a schema of a few different fields.
/// Queries in the log are charged by it, so it depends only on the definition.
/// </summary>
internal readonly struct IndexingWeight(IndexDefinition definition)
{
    /// <summary>Updating an index for one document takes as long as indexing this many bytes, apart from its fields.</summary>
    public const int UpdateBytes = 256;

    /// <summary>A write is not charged for this many indexes that have up to 32 different fields each.</summary>
    private const int FreeIndexes = 4;

    /// <summary>A filter can read a value this often in the time in which a field indexes it.</summary>
    private const int FilterReadsPerField = 2;

    /// <summary>A path with <c>..</c> or repeated selectors counts as reading a value at most this often.</summary>
    private const int ReadsMax = 1024;

    /// <summary>Looking for a field in a document takes as long as indexing this many bytes.</summary>
    private const int FieldBytes = 8;

    private readonly long _documentBytes = (FieldBytes * definition.Fields.Count) + (4 * (definition.FilterText?.Length ?? 0));

    /// <summary>How often the fields read the part of a document that they read most.</summary>
    private readonly int _overlap = definition.Fields
        .AggregateBy(static field => PartOf(field.Path), 0, static (reads, field) => reads + ReadsOf(field.Path))
        .Select(static part => part.Value).Append(1).Max() + ((definition.Filter?.Reads ?? 0) / FilterReadsPerField);

    /// <summary>Returns the elements that a write is charged for its indexes, so that a short script cannot cause hours of work.</summary>
    /// <param name="weight">The weight of the document in all its indexes, with <see cref="UpdateBytes"/> for each.</param>
    /// <param name="bytes">The size of the document.</param>
    public static long ChargeFor(long weight, long bytes) =>
        IndexReader.IndexingCost * Math.Max(0, weight - (FreeIndexes * (UpdateBytes + (32 * FieldBytes) + bytes)));

    /// <param name="bytes">The size of all the documents together.</param>
    public long Of(long documents, long bytes) => (documents * _documentBytes) + (bytes * _overlap);

    private static int ReadsOf(DocumentPath path) => path.Json?.Steps.Aggregate(
        1, static (reads, step) => (int)Math.Min(ReadsMax, (long)reads * step.Selectors.Length * (step.IsRecursive ? 2 : 1))) ?? 1;

    /// <summary>Returns the field of a hash, or the names with which a JSON path begins.</summary>
    private static string PartOf(DocumentPath path) => path.Json is null
        ? Encoding.Latin1.GetString(path.Text)
        : string.Concat(path.Json.Steps.Select(NameOf).TakeWhile(static name => name is not null));

    private static string? NameOf(JsonStep step) =>
        step is { IsRecursive: false, Selectors: [JsonName name] } ? Encoding.Latin1.GetString(name.Quoted) : null;
}
