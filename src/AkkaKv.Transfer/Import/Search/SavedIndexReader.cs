using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Reads the search indexes that Redis saves in an RDB file, as the global state of a module. The layout is not documented, but every value
/// has a tag for its type. A record is therefore used only if all tags, and its end, are where they are expected.
/// <code>
/// record   phase, count, index...
/// index    name, flags, count, field..., rule, [count, stop word...], [count, (term, count, group...)...], timeout, count, alias...
/// field    name, [has path, [path]], type, options, sort position, the parameters of the type
/// rule     key type, count, prefix..., optional filter, language field, score field and payload field, score, language, [indexes all]
/// </code>
/// </summary>
internal ref struct SavedIndexReader
{
    public const string IndexType = "ft_index0";
    public const string DictionaryType = "scdtype00";
    public const string LosesSynonyms = "is imported without its synonyms, which AkkaKv does not support";
    public const string LosesDictionaries = "The source's spelling dictionaries (FT.DICTADD) were skipped.";

    // The versions of the encoding that changed the layout.
    private const int FirstVersion = 17;
    private const int WithPaths = 18;
    private const int WithVectors = 20;
    private const int WithMultipleVectors = 21;
    private const int WithCoordinateSystem = 23;
    private const int WithIndexAll = 24;
    private const int WithoutCapacities = 25;
    private const int WithRerank = 27;
    private const int LastVersion = 27;

    /// <summary>The versions that the reader has been checked against with files that Redis wrote.</summary>
    private static readonly int[] CheckedVersions = [17, 18, 20, 21, 23, 24];

    // These lists are in the order of the saved numbers.
    private static readonly string[] Languages =
    [
        "english", "arabic", "basque", "catalan", "chinese", "danish", "dutch", "finnish", "french", "german", "greek", "hindi",
        "hungarian", "italian", "indonesian", "irish", "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "russian", "spanish",
        "swedish", "tamil", "turkish", "armenian", "serbian", "yiddish", "tagalog", "malay",
    ];

    private static readonly ComponentType[] ComponentTypes =
    [
        ComponentType.Float32, ComponentType.Float64, ComponentType.BFloat16, ComponentType.Float16, ComponentType.Int8,
        ComponentType.UInt8,
    ];

    private static readonly DistanceMetric[] Metrics = [DistanceMetric.L2, DistanceMetric.Ip, DistanceMetric.Cosine];

    /// <summary>The options that a cleared bit of an index's flags stands for.</summary>
    private static readonly (long Bit, IndexOptions Option)[] Omissions =
        [(0x1, IndexOptions.NoOffsets), (0x2, IndexOptions.NoFields), (0x10, IndexOptions.NoFreqs), (0x40, IndexOptions.NoHl)];

    private static readonly (long Bit, FieldOptions Option)[] FieldBits =
    [
        (0x1, FieldOptions.Sortable), (0x2, FieldOptions.NoStem), (0x4, FieldOptions.NoIndex), (0x20, FieldOptions.Unf),
        (0x40, FieldOptions.WithSuffixTrie), (0x100, FieldOptions.IndexEmpty), (0x200, FieldOptions.IndexMissing),
    ];

    private readonly int _version;
    private ModuleReader _fields;

    /// <summary>A feature of the current index that AkkaKv lacks, and that its definition cannot express.</summary>
    private string? _unsupported;

    private SavedIndexReader(ReadOnlySpan<byte> fields, int version)
    {
        _fields = new ModuleReader(fields, DumpLimits.Import);
        _version = version;
        _fields.ReadInteger(); // Whether the record precedes or follows the keys.
    }

    [Flags]
    private enum SavedFlags : long
    {
        HasStopWords = 0x8,
        HasManyTextFields = 0x80,
        HasSynonyms = 0x100,
        IsTemporary = 0x200,
    }

    private enum SavedType : long
    {
        Text = 0x1,
        Numeric = 0x2,
        Geo = 0x4,
        Tag = 0x8,
        Vector = 0x10,
        Shape = 0x20,
    }

    private enum SavedAlgorithm : long
    {
        Flat,
        Hnsw,

        /// <summary>A write buffer in front of the algorithm that follows.</summary>
        Tiered,
        Vamana,
    }

    /// <summary>Reads a record of <see cref="IndexType"/>. If it cannot be used, all indexes have a problem.</summary>
    /// <param name="fields">What follows the module's id.</param>
    /// <param name="loss">A warning about indexes of which not even the name could be read; null if there are none.</param>
    public static List<SourceIndex> Read(ReadOnlySpan<byte> fields, int version, out string? loss)
    {
        var reader = new SavedIndexReader(fields, version);
        var indexes = new List<SourceIndex>();
        var unnamed = reader._fields.ReadInteger();
        while (unnamed > 0 && reader.ReadText() is var name && reader._fields.Error is null)
        {
            indexes.Add(reader.ReadIndex(name));
            unnamed--;
        }

        reader._fields.ReadEnd();
        loss = null;
        if (reader._fields.Error is null && version is >= FirstVersion and <= LastVersion)
            return indexes;

        // In an unknown layout, what was read as the count may be something else.
        var encoding = $"an unknown encoding (version {version})";
        if (reader._fields.Error is not null)
        {
            var others = indexes.Count > 0 && unnamed > 0 ? $"{unnamed} more indexes" : "All indexes";
            loss = $"{others} in {encoding} were left out. FT._LIST at the source names them.";
        }

        return indexes.ConvertAll(index => index with { Problem = $"the source saved it in {encoding}" });
    }

    /// <summary>Returns true if a record of <see cref="DictionaryType"/> is not empty. Many versions always write one.</summary>
    public static bool HasDictionaries(ReadOnlySpan<byte> fields) => new SavedIndexReader(fields, version: 0)._fields.ReadInteger() > 0;

    private SourceIndex ReadIndex(byte[] name)
    {
        var flags = (SavedFlags)_fields.ReadInteger();
        _unsupported = flags.HasFlag(SavedFlags.IsTemporary) ? "TEMPORARY" : null;
        var fields = new List<IndexField>();
        for (var count = _fields.ReadInteger(); fields.Count < count && _fields.Error is null;)
            fields.Add(ReadField(fields.Count));

        var options = flags.HasFlag(SavedFlags.HasManyTextFields) ? IndexOptions.MaxTextFields : IndexOptions.None;
        foreach (var (bit, option) in Omissions)
            options |= ((long)flags & bit) == 0 ? option : IndexOptions.None;
        var definition = ReadRule() with
        {
            Fields = fields,
            Options = options,
            StopWords = flags.HasFlag(SavedFlags.HasStopWords) ? new StopWords(ReadList(isTerminated: false)) : StopWords.Default,
        };
        var synonyms = flags.HasFlag(SavedFlags.HasSynonyms) ? _fields.ReadInteger() : 0;
        for (var i = 0; i < synonyms && _fields.Error is null; i++)
        {
            ReadText();
            ReadList(isTerminated: true);
        }

        Skip(1); // The lifetime of a temporary index.
        List<string> caveats = synonyms > 0 ? [LosesSynonyms] : [];
        if (!CheckedVersions.Contains(_version))
            caveats.Add($"has an encoding (version {_version}) that AkkaKv was not tested with; compare its FT.INFO with the source's");
        return new SourceIndex(name, definition)
        {
            Aliases = [.. ReadList(isTerminated: true).Select(static alias => new ReadOnlyMemory<byte>(alias))],
            Problem = _unsupported is null ? null : $"{_unsupported} is not supported",
            Caveat = caveats.Count == 0 ? null : string.Join(", and ", caveats),
        };
    }

    private IndexDefinition ReadRule()
    {
        var keyType = ReadText();
        if (!keyType.AsSpan().SequenceEqual("JSON"u8) && !keyType.AsSpan().SequenceEqual("HASH"u8))
            _fields.Fail();
        var prefixes = ReadList(isTerminated: true);
        var definition = new IndexDefinition
        {
            KeyType = keyType is [(byte)'J', ..] ? ItemType.Json : ItemType.Hash,
            Prefixes = prefixes,
            FilterText = ReadOptionalPath()?.Text,
            LanguageField = ReadOptionalPath(),
            ScoreField = ReadOptionalPath(),
            PayloadField = ReadOptionalPath(),
            Score = _fields.ReadDouble(),
            Language = Languages.ElementAtOrDefault(ReadCount()) ?? "unknown",
        };
        Skip(_version >= WithIndexAll ? 1 : 0);
        return definition;
    }

    private IndexField ReadField(int ordinal)
    {
        const long IsPhonetic = 0x8, IsCaseSensitive = 0x1;

        var name = ReadText();
        var path = (_version >= WithPaths ? ReadOptionalPath() : null) ?? new DocumentPath(name, null);
        var type = (SavedType)_fields.ReadInteger();
        var bits = _fields.ReadInteger();
        var options = FieldOptions.None;
        foreach (var (bit, option) in FieldBits)
            options |= (bits & bit) != 0 ? option : FieldOptions.None;
        var field = new IndexField(ordinal, path, name, FieldKind.Numeric) { Options = options };
        Skip(1); // The position among the sortable fields.
        switch (type)
        {
            case SavedType.Text:
                Skip(1); // The position among the text fields.

                // Redis does not save which phonetic matcher was named.
                var phonetic = (bits & IsPhonetic) != 0 ? "dm:en" : "";
                return field with { Kind = FieldKind.Text, Weight = _fields.ReadDouble(), Phonetic = phonetic };
            case SavedType.Tag:
                options |= (_fields.ReadInteger() & IsCaseSensitive) != 0 ? FieldOptions.CaseSensitive : FieldOptions.None;
                var separator = _fields.ReadString() is [var only] ? only : (byte)_fields.Fail();
                return field with { Kind = FieldKind.Tag, Options = options, Separator = separator };
            case SavedType.Geo:
                return field with { Kind = FieldKind.Geo };
            case SavedType.Vector when _version >= WithVectors:
                return field with { Kind = FieldKind.Vector, Vector = ReadVectorFormat() };
            case SavedType.Shape:
                _unsupported = "GEOSHAPE";
                Skip(_version >= WithCoordinateSystem ? 1 : 0);
                return field;
            case SavedType.Numeric:
                return field;
            default:
                _fields.Fail();
                return field;
        }
    }

    private VectorFormat ReadVectorFormat()
    {
        var blobBytes = _fields.ReadInteger();
        var algorithm = (SavedAlgorithm)_fields.ReadInteger();
        var threshold = 0L;
        if (algorithm == SavedAlgorithm.Tiered)
        {
            algorithm = (SavedAlgorithm)_fields.ReadInteger();
            threshold = _fields.ReadInteger();
        }

        var format = new VectorFormat(VectorAlgorithm.Flat, ReadChoice(ComponentTypes), ReadCount(), ReadChoice(Metrics));
        if (format.BlobBytes != blobBytes)
            _fields.Fail();
        Skip(_version >= WithMultipleVectors ? 1 : 0);
        var hasCapacities = _version < WithoutCapacities;
        switch (algorithm)
        {
            case SavedAlgorithm.Flat:
                Skip(hasCapacities ? 2 : 0);
                return format;
            case SavedAlgorithm.Hnsw:
                Skip(hasCapacities ? 1 : 0);
                format = format with
                {
                    Algorithm = VectorAlgorithm.Hnsw,
                    Links = ReadCount(),
                    EfConstruction = ReadCount(),
                    EfRuntime = ReadCount(),
                    Epsilon = hasCapacities ? format.Epsilon : _fields.ReadDouble(),
                };
                Skip(_version >= WithRerank ? 1 : 0); // RERANK, which affects only indexes on disk.
                return format;
            case SavedAlgorithm.Vamana:
                return ReadVamana(format, int.CreateSaturating(threshold));
            default:
                _fields.Fail();
                return format;
        }
    }

    /// <summary>Redis saves 0 for a search window or an epsilon that was not given.</summary>
    private VectorFormat ReadVamana(VectorFormat format, int trainingThreshold)
    {
        // The bytes are the bits of a component, those of its residual, and a flag for LeanVec.
        var compression = _fields.ReadInteger() switch
        {
            0 => VectorCompression.None,
            0x4 => VectorCompression.LVQ4,
            0x404 => VectorCompression.LVQ4x4,
            0x804 => VectorCompression.LVQ4x8,
            0x10804 => VectorCompression.LeanVec4x8,
            0x10808 => VectorCompression.LeanVec8x8,
            _ => VectorCompression.LVQ8,
        };
        var vamana = new VamanaOptions { Compression = compression, TrainingThreshold = trainingThreshold, MaxDegree = ReadCount() };
        return format with
        {
            Algorithm = VectorAlgorithm.Hnsw,
            EfConstruction = ReadCount(),
            Vamana = vamana with { ReducedDimensions = ReadCount() },
            EfRuntime = ReadCount() is > 0 and var window ? window : format.EfRuntime,
            Epsilon = _fields.ReadDouble() is > 0 and var epsilon ? epsilon : format.Epsilon,
        };
    }

    private List<byte[]> ReadList(bool isTerminated)
    {
        var texts = new List<byte[]>();
        for (var count = _fields.ReadInteger(); texts.Count < count && _fields.Error is null;)
            texts.Add(isTerminated ? ReadText() : _fields.ReadString().ToArray());
        return texts;
    }

    private DocumentPath? ReadOptionalPath() => _fields.ReadInteger() == 0 ? null : new DocumentPath(ReadText(), null);

    /// <summary>Reads a string that ends in a zero byte, and returns it without that.</summary>
    private byte[] ReadText()
    {
        if (_fields.ReadString() is [.. var text, 0])
            return text.ToArray();
        _fields.Fail();
        return [];
    }

    private T ReadChoice<T>(T[] choices) => choices[ReadCount() is var number && number < choices.Length ? number : _fields.Fail()];

    private int ReadCount() => _fields.ReadInteger() is >= 0 and <= int.MaxValue and var count ? (int)count : _fields.Fail();

    private void Skip(int integers)
    {
        for (; integers > 0; integers--)
            _fields.ReadInteger();
    }
}
