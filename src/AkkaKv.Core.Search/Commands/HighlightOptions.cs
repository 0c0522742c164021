using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The clauses HIGHLIGHT and SUMMARIZE of FT.SEARCH. Each applies to the TEXT fields that it names, or to all.</summary>
internal sealed class HighlightOptions(IndexDefinition definition)
{
    private readonly HighlightTags?[] _tags = new HighlightTags?[definition.Fields.Count];
    private readonly SummaryFormat?[] _summaries = new SummaryFormat?[definition.Fields.Count];

    public HighlightTags? TagsOf(IndexField field) => _tags[field.Ordinal];

    public SummaryFormat? SummaryOf(IndexField field) => _summaries[field.Ordinal];

    public bool Covers(IndexField field) => field.Kind == FieldKind.Text && (TagsOf(field) is not null || SummaryOf(field) is not null);

    /// <summary>Takes what follows HIGHLIGHT.</summary>
    public void ReadHighlight(ref ArgumentReader reader)
    {
        var fields = ReadFields(ref reader);
        var tags = reader.TryTake("TAGS"u8)
            ? new HighlightTags(reader.Take().ToArray(), reader.Take().ToArray())
            : new HighlightTags("<b>"u8.ToArray(), "</b>"u8.ToArray());
        foreach (var field in fields) _tags[field.Ordinal] = tags;
    }

    /// <summary>Takes what follows SUMMARIZE.</summary>
    public void ReadSummary(ref ArgumentReader reader)
    {
        var (fields, summary) = (ReadFields(ref reader), new SummaryFormat(Fragments: 3, Words: 20, "... "u8.ToArray()));
        while (true)
        {
            if (reader.TryTake("FRAGS"u8)) summary = summary with { Fragments = (int)reader.TakeInteger(1, int.MaxValue) };
            else if (reader.TryTake("LEN"u8)) summary = summary with { Words = (int)reader.TakeInteger(1, int.MaxValue) };
            else if (reader.TryTake("SEPARATOR"u8)) summary = summary with { Separator = reader.Take().ToArray() };
            else break;
        }

        foreach (var field in fields) _summaries[field.Ordinal] = summary;
    }

    private IReadOnlyList<IndexField> ReadFields(ref ArgumentReader reader)
    {
        var fields = new List<IndexField>();
        foreach (var name in reader.TryTake("FIELDS"u8) ? SchemaParser.ToList(reader.TakeList()) : [])
        {
            if (definition.FindField(name) is { } field) fields.Add(field);
            else reader.Fail($"Property `{BoundedText.Quote(name)}` is not in schema");
        }

        return fields.Count == 0 ? definition.Fields : fields;
    }
}
