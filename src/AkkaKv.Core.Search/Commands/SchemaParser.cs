using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Parses the options and the schema of FT.CREATE, and the fields that FT.ALTER adds.</summary>
internal static class SchemaParser
{
    /// <summary>The longest encoded definition, and so the most that its names and stop words can have.</summary>
    public const int BytesMax = 256 * 1024;

    /// <summary>The largest WEIGHT or EPSILON.</summary>
    public const double FactorMax = 1e12;

    /// <summary>The languages that Redis accepts, without Chinese, which needs a dictionary to find its words.</summary>
    private static readonly string[] Languages =
    [
        "arabic", "armenian", "basque", "catalan", "danish", "dutch", "english", "finnish", "french", "german", "greek", "hindi",
        "hungarian", "indonesian", "irish", "italian", "lithuanian", "malay", "nepali", "norwegian", "portuguese", "romanian", "russian",
        "serbian", "spanish", "swedish", "tagalog", "tamil", "turkish", "yiddish",
    ];

    private static readonly string[] PhoneticMatchers = ["dm:en", "dm:fr", "dm:pt", "dm:es"];

    /// <summary>Reads what follows the name of the index.</summary>
    public static IndexDefinition ReadDefinition(ref ArgumentReader reader, WorkBudget budget, Features features)
    {
        var definition = new IndexDefinition();
        byte[]? language = null, score = null, payload = null;
        while (reader.Error is null && !reader.TryTake("SCHEMA"u8))
        {
            if (reader.TryTake("LANGUAGE_FIELD"u8)) language = reader.Take().ToArray();
            else if (reader.TryTake("SCORE_FIELD"u8)) score = reader.Take().ToArray();
            else if (reader.TryTake("PAYLOAD_FIELD"u8)) payload = reader.Take().ToArray();
            else definition = ReadOption(ref reader, definition);
        }

        return ReadFields(ref reader, budget, features, definition with
        {
            LanguageField = language is null ? null : PathOf(ref reader, language, definition.KeyType, budget),
            ScoreField = score is null ? null : PathOf(ref reader, score, definition.KeyType, budget),
            PayloadField = payload is null ? null : PathOf(ref reader, payload, definition.KeyType, budget),
        });
    }

    /// <summary>Returns a definition with the fields in the remaining arguments added.</summary>
    public static IndexDefinition ReadFields(ref ArgumentReader reader, WorkBudget budget, Features features, IndexDefinition definition)
    {
        List<IndexField> fields = [.. definition.Fields];
        definition = definition with { Fields = fields };
        if (reader.Left == 0) reader.Fail("Fields arguments are missing");
        while (reader.Left > 0 && budget.Visit(fields.Count))
        {
            var field = ReadField(ref reader, fields.Count, definition.KeyType, budget, features);
            if (definition.FindField(field.Name) is not null) reader.Fail($"Duplicate field in schema - {BoundedText.Quote(field.Name)}");
            if (fields.Count == IndexDefinition.FieldsMax) reader.Fail($"Schema is limited to {IndexDefinition.FieldsMax} fields");
            fields.Add(field);
        }

        reader.Fail(DocumentFilter.Parse(definition, budget, out _));
        return definition;
    }

    /// <summary>Takes the name of a language, and returns it in lower case.</summary>
    public static string ReadLanguage(ref ArgumentReader reader)
    {
        var name = reader.Take();
        foreach (var language in Languages)
            if (Ascii.EqualsIgnoreCase(name, language)) return language;
        reader.Reject($"the language '{BoundedText.Quote(name)}' is not supported");
        return "";
    }

    public static DocumentPath PathOf(ref ArgumentReader reader, scoped ReadOnlySpan<byte> text, ItemType keyType, WorkBudget budget)
    {
        reader.Fail(DocumentPath.Parse(text, keyType, budget, out var path));
        return path;
    }

    private static IndexDefinition ReadOption(ref ArgumentReader reader, IndexDefinition definition)
    {
        if (reader.TryTake<IndexOptions>() is { } option) return definition with { Options = definition.Options | option };
        if (reader.TryTake("ON"u8))
            return definition with { KeyType = reader.Take<KeyType>() == KeyType.Json ? ItemType.Json : ItemType.Hash };
        if (reader.TryTake("PREFIX"u8)) return definition with { Prefixes = ReadPrefixes(ref reader) };
        if (reader.TryTake("FILTER"u8)) return definition with { FilterText = reader.Take().ToArray() };
        if (reader.TryTake("LANGUAGE"u8)) return definition with { Language = ReadLanguage(ref reader) };
        if (reader.TryTake("SCORE"u8)) return definition with { Score = reader.TakeNumber(0, 1) };
        if (reader.TryTake("STOPWORDS"u8))
            return definition with { StopWords = new StopWords(ToList(reader.TakeList()).Select(static word => Terms.Of(word))) };
        if (reader.TryTake("ASYNC"u8)) return definition;
        if (reader.TryTake("INDEXALL"u8)) reader.Take();
        else if (reader.TryTake("TEMPORARY"u8)) reader.RejectFeature();
        else if (reader.Left == 0) reader.Fail("No schema found");
        else reader.RejectNext();
        return definition;
    }

    private static List<byte[]> ReadPrefixes(ref ArgumentReader reader)
    {
        var prefixes = reader.TakeList();
        if (prefixes.Count > IndexDefinition.FieldsMax) reader.Reject($"an index can have {IndexDefinition.FieldsMax} prefixes");
        return prefixes.Count == 0 || reader.Error is not null ? [[]] : ToList(prefixes);
    }

    public static List<byte[]> ToList(RequestArguments arguments)
    {
        var list = new List<byte[]>(arguments.Count);
        for (var i = 0; i < arguments.Count; i++) list.Add(arguments[i].ToArray());
        return list;
    }

    private static IndexField ReadField(ref ArgumentReader reader, int ordinal, ItemType keyType, WorkBudget budget, Features features)
    {
        var path = PathOf(ref reader, reader.Take(), keyType, budget);
        var name = reader.TryTake("AS"u8) ? reader.Take().ToArray() : path.Text;
        if (reader.TryTake("GEOSHAPE"u8)) reader.RejectFeature();
        var kind = reader.TryTake<FieldKind>();
        if (kind is null) reader.Fail($"Invalid field type for field `{BoundedText.Quote(name)}`");
        var field = new IndexField(ordinal, path, name, kind ?? FieldKind.Text)
        {
            Separator = (byte)(kind == FieldKind.Tag && keyType == ItemType.Hash ? ',' : 0),
            Vector = kind == FieldKind.Vector ? VectorFieldParser.Read(ref reader, features) : null,
        };
        while (TryReadOption(ref reader, field) is { } changed) field = changed;

        // Redis does not normalize the sort keys of JSON documents, and reports numbers in the same way.
        var keepsCase = field.Is(FieldOptions.Sortable) && (keyType == ItemType.Json || kind == FieldKind.Numeric);
        return keepsCase ? field with { Options = field.Options | FieldOptions.Unf } : field;
    }

    /// <summary>Returns null if no option of the field's type is next. The next field may have the name of another type's option.</summary>
    public static IndexField? TryReadOption(ref ArgumentReader reader, IndexField field)
    {
        const FieldOptions Sorting = FieldOptions.Sortable | FieldOptions.Unf | FieldOptions.NoIndex | FieldOptions.IndexMissing;
        var allowed = field.Kind switch
        {
            FieldKind.Text => Sorting | FieldOptions.WithSuffixTrie | FieldOptions.IndexEmpty | FieldOptions.NoStem,
            FieldKind.Tag => Sorting | FieldOptions.WithSuffixTrie | FieldOptions.IndexEmpty | FieldOptions.CaseSensitive,
            FieldKind.Vector => FieldOptions.IndexMissing,
            _ => Sorting,
        };
        foreach (var (keyword, option) in Keywords<FieldOptions>.All)
            if ((allowed & option) != 0 && reader.TryTake(keyword)) return field with { Options = field.Options | option };

        // No option has these values, so they follow the name of a field, such as "weight".
        foreach (var (keyword, _) in Keywords<FieldKind>.All)
            if (reader.IsSecond(keyword) || reader.IsSecond("AS"u8)) return null;

        if (field.Kind == FieldKind.Tag && reader.TryTake("SEPARATOR"u8))
        {
            var separator = reader.Take();
            if (separator.Length != 1) reader.Fail($"Tag separator must be a single character. Got `{BoundedText.Quote(separator)}`");
            return field with { Separator = separator.IsEmpty ? default : separator[0] };
        }

        if (field.Kind != FieldKind.Text) return null;
        if (reader.TryTake("WEIGHT"u8)) return field with { Weight = reader.TakeNumber(0, FactorMax) };
        if (!reader.TryTake("PHONETIC"u8)) return null;
        var matcher = BoundedText.Quote(reader.Take());
        if (!PhoneticMatchers.Contains(matcher)) reader.Reject($"expected one of {string.Join(", ", PhoneticMatchers)}");
        return field with { Phonetic = matcher };
    }

    private enum KeyType
    {
        Hash,
        Json,
    }
}
