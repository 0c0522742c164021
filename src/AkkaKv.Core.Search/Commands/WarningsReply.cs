using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// The member of FT.INFO's reply that names what FT.CREATE has accepted without effect. Redis lacks it, so it comes last, and only if it is
/// not empty.
/// </summary>
internal sealed class WarningsReply(IndexDefinition definition, Features features)
{
    private const IndexOptions Omissions = IndexOptions.NoFreqs | IndexOptions.NoFields | IndexOptions.NoOffsets | IndexOptions.NoHl;

    private readonly List<string> _warnings = features.HasCorrectedQueries ? [.. WarningsOf(definition)] : [];

    public int Members => _warnings.Count > 0 ? 1 : 0;

    public void Write(ReplyWriter reply)
    {
        if (_warnings.Count == 0) return;
        reply.Bulk("warnings"u8);
        reply.Array(_warnings.Count);
        foreach (var warning in _warnings) reply.Bulk(warning);
    }

    private static IEnumerable<string> WarningsOf(IndexDefinition definition)
    {
        var fields = definition.Fields;
        if (definition.Rules == TextRules.Ascii && fields.Any(static field => field.Kind == FieldKind.Text))
            yield return "The index has the text rules of 0.3.0: create it again to split at Unicode punctuation and stem other languages";
        if (Stemmer.Of(definition.Language, definition.Rules) is null)
            yield return $"LANGUAGE {definition.Language} has no stemmer: words match only as they are written";
        if (fields.Any(static field => field.Phonetic != ""))
            yield return "PHONETIC has no effect: words do not match by their sound";
        if (fields.Any(static field => field.Is(FieldOptions.WithSuffixTrie)))
            yield return "WITHSUFFIXTRIE has no effect: a query for a suffix reads all terms of the field";
        if (fields.Any(static field => field.Vector?.Vamana?.IsCompressed == true))
            yield return "COMPRESSION, REDUCE and TRAINING_THRESHOLD have no effect: vectors are kept in full";
        if (definition.Options.HasFlag(IndexOptions.SkipInitialScan))
            yield return "SKIPINITIALSCAN has no effect: existing keys are indexed too";
        foreach (var option in Keywords<IndexOptions>.NamesIn(definition.Options & Omissions))
            yield return $"{BoundedText.Name(option)} has no effect: it saves no memory, and disables nothing";
    }
}
