using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Json;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>Names a part of a document: a field of a hash, or a path in a JSON document.</summary>
/// <param name="Text">The identifier as the client wrote it.</param>
/// <param name="Json">The parsed path; null for a hash.</param>
internal sealed record DocumentPath(byte[] Text, JsonPath? Json)
{
    /// <summary>Returns the error reply, or null.</summary>
    public static string? Parse(ReadOnlySpan<byte> text, ItemType keyType, WorkBudget budget, out DocumentPath path)
    {
        JsonPath? json = null;
        var error = keyType == ItemType.Json ? JsonPathParser.Parse(text, budget, out json) : null;
        path = new DocumentPath(text.ToArray(), json);
        return error is null ? null : $"ERR Invalid JSONPath '{Errors.Quote(text)}': {error["ERR ".Length..]}";
    }
}
