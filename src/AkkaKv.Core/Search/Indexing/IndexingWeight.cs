using System.Text;
using AkkaKv.Core.Operations.Json;

namespace AkkaKv.Core.Search;

/// <summary>
/// Estimates the work of indexing documents with one schema, as the bytes that cause as much with a schema of a few different fields.
/// Queries in the log are charged by it, so it depends only on the definition.
/// </summary>
internal readonly struct IndexingWeight(IndexDefinition definition)
{
    /// <summary>Looking for a field in a document takes as long as indexing this many bytes.</summary>
    private const int FieldBytes = 8;

    private readonly long _documentBytes = FieldBytes * definition.Fields.Count;

    /// <summary>The most fields that read the same part of a document.</summary>
    private readonly int _overlap =
        definition.Fields.CountBy(static field => PartOf(field.Path)).Select(static part => part.Value).Append(1).Max();

    /// <param name="bytes">The size of all the documents together.</param>
    public long Of(long documents, long bytes) => (documents * _documentBytes) + (bytes * _overlap);

    /// <summary>Returns the field of a hash, or the names with which a JSON path begins.</summary>
    private static string PartOf(DocumentPath path) => path.Json is null
        ? Encoding.Latin1.GetString(path.Text)
        : string.Concat(path.Json.Steps.Select(NameOf).TakeWhile(static name => name is not null));

    private static string? NameOf(JsonStep step) =>
        step is { IsRecursive: false, Selectors: [JsonName name] } ? Encoding.Latin1.GetString(name.Quoted) : null;
}
