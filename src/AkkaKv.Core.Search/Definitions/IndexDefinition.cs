using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>Options of FT.CREATE that save memory in Redis, or its first scan. They are kept for FT.INFO, and change nothing.</summary>
[Flags]
internal enum IndexOptions
{
    None = 0,
    NoFreqs = 1 << 0,
    NoFields = 1 << 1,
    NoOffsets = 1 << 2,
    NoHl = 1 << 3,
    MaxTextFields = 1 << 4,
    SkipInitialScan = 1 << 5,
}

/// <summary>What FT.CREATE has declared. Only this is replicated; each server derives the index from it and from the keys.</summary>
internal sealed record IndexDefinition
{
    /// <summary>The most fields, and the most prefixes, of one index.</summary>
    public const int FieldsMax = 1024;

    public const string English = "english";

    /// <summary><see cref="ItemType.Hash"/> or <see cref="ItemType.Json"/>.</summary>
    public ItemType KeyType { get; init; } = ItemType.Hash;

    /// <summary>At least one prefix, which may be empty.</summary>
    public IReadOnlyList<byte[]> Prefixes { get; init; } = [[]];

    /// <summary>The expression of FILTER; null if there is none.</summary>
    public byte[]? FilterText { get; init; }

    /// <summary>See <see cref="Expressions.Evaluation.IsStrict"/>. An index keeps this, because its documents must not change.</summary>
    public bool IsFilterStrict { get; init; }

    /// <summary>The parsed <see cref="FilterText"/>, which only <see cref="DefinitionCodec.Decode"/> sets.</summary>
    public DocumentFilter? Filter { get; init; }

    /// <summary>The memory of the parsed paths and filter, which can be a hundred times that of their text.</summary>
    public long ParsedBytes { get; init; }

    /// <summary>The work of parsing the paths and the filter, in elements.</summary>
    public long ParsingWork { get; init; }

    /// <summary>The memory of this definition and of an empty index with it, apart from <see cref="ParsedBytes"/>.</summary>
    public long ObjectBytes { get; init; }

    /// <summary>The whole memory of an empty index with this definition.</summary>
    public long HeapBytes => ObjectBytes + ParsedBytes;

    public IndexOptions Options { get; init; }

    public TextRules Rules { get; init; } = TextRules.Unicode;

    /// <summary>The language of the text, in lower case.</summary>
    public string Language { get; init; } = English;

    /// <summary>The score of a document that has none of its own.</summary>
    public double Score { get; init; } = 1;

    public DocumentPath? LanguageField { get; init; }

    public DocumentPath? ScoreField { get; init; }

    public DocumentPath? PayloadField { get; init; }

    public StopWords StopWords { get; init; } = StopWords.Default;

    /// <summary>The fields, each at its <see cref="IndexField.Ordinal"/>.</summary>
    public IReadOnlyList<IndexField> Fields { get; init; } = [];

    /// <summary>The stemmer for the words of all documents; null if there is none.</summary>
    public Stemmer? Stemmer => Rules == TextRules.Ascii && LanguageField is not null ? Stemmer.English : Stemmer.Of(Language, Rules);

    /// <summary>True if a document is also stemmed in the language that its <see cref="LanguageField"/> names.</summary>
    public bool HasDocumentLanguages => Rules != TextRules.Ascii && LanguageField is not null;

    /// <summary>Returns false if a store with these features may have servers that cannot decode the definition.</summary>
    public bool IsSupportedBy(Features features) => (features.HasStrictFilters || !IsFilterStrict)
        && (features.HasExtendedDefinitions || (Rules == TextRules.Ascii && Fields.All(static field => field.Vector?.Vamana is null)));

    public IndexField? FindField(ReadOnlySpan<byte> name)
    {
        for (var i = 0; i < Fields.Count; i++)
            if (name.SequenceEqual(Fields[i].Name)) return Fields[i];
        return null;
    }

    /// <summary>Returns true if a word also matches its other forms in a field.</summary>
    public bool Stems(IndexField field) =>
        field.Kind == FieldKind.Text && !field.Is(FieldOptions.NoStem) && (HasDocumentLanguages || Stemmer is not null);

    /// <summary>Returns the prefixes that do not begin with another one, so that a key has at most one of them.</summary>
    public List<byte[]> DisjointPrefixes()
    {
        var (sorted, disjoint) = (Prefixes.ToList(), new List<byte[]>());
        sorted.Sort(KeyComparer.Order);
        foreach (var prefix in sorted)
            if (disjoint is not [.., var last] || !prefix.AsSpan().StartsWith(last)) disjoint.Add(prefix);
        return disjoint;
    }

    /// <summary>Returns true if an item is a document of the index, valid or not.</summary>
    public bool Covers(Item item)
    {
        for (var i = 0; i < Prefixes.Count && item.Type == KeyType; i++)
            if (item.Key.StartsWith(Prefixes[i])) return true;
        return false;
    }
}
