using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Names a part of a document: a field of a hash, or a path in a JSON document.</summary>
/// <param name="Text">The identifier as the client wrote it.</param>
/// <param name="Json">The parsed path; null for a hash.</param>
internal sealed record DocumentPath(byte[] Text, JsonPath? Json)
{
    /// <summary>The work that an open-ended path may do in any document, and for each character of its text.</summary>
    private const int BaseWork = 256;
    private const int WorkPerCharacter = 16;

    /// <summary>An open-ended path may also do this work for each byte of the document, and more for each of its own characters.</summary>
    private const int BaseByteWork = 64;
    private const int ByteWorkPerCharacter = 4;

    /// <summary>The most work for each byte of the document, however long the path is.</summary>
    private const int ByteWorkMax = 1024;

    /// <summary>Any other path is only compared with names, which takes one element for this many of its characters.</summary>
    private const int CharactersPerElement = 8;

    /// <summary>True if nothing but a budget bounds the work of the path: it has a filter, a descent or a list of selectors.</summary>
    private readonly bool _isOpenEnded =
        Json?.Steps.Exists(static step => step is { IsRecursive: true } or { Selectors: [JsonFilter] or [_, _, ..] }) == true;

    /// <summary>The work that indexing the path may do for each document, in elements.</summary>
    public long Work => _isOpenEnded ? BaseWork + (WorkPerCharacter * Text.Length) + PatternWork : Text.Length / CharactersPerElement;

    /// <summary>The further work that it may do for each byte of the document; 0 for a path that reads it about once.</summary>
    public long WorkPerByte => _isOpenEnded ? Math.Min(ByteWorkMax, BaseByteWork + (ByteWorkPerCharacter * Text.Length) + PatternWork) : 0;

    private long PatternWork => ByteWorkPerCharacter * Json!.PatternLength;

    /// <summary>Returns the most work of indexing the path in a document.</summary>
    public long WorkMaxIn(CollectionItem document) => _isOpenEnded ? Work + (WorkPerByte * document.Elements.Bytes) : long.MaxValue;

    /// <summary>Returns the error reply, or null.</summary>
    public static string? Parse(ReadOnlySpan<byte> text, ItemType keyType, WorkBudget budget, out DocumentPath path)
    {
        JsonPath? json = null;
        var error = keyType == ItemType.Json ? JsonPathParser.Parse(text, budget, out json) : null;
        path = new DocumentPath(text.ToArray(), json);
        return error is null ? null : $"ERR Invalid JSONPath '{BoundedText.Quote(text)}': {error["ERR ".Length..]}";
    }
}
