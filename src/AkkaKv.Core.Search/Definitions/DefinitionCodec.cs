using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>The stored form of an <see cref="IndexDefinition"/>: varints, and strings with their lengths.</summary>
internal ref struct DefinitionCodec
{
    /// <summary>Is stored instead of the <see cref="VectorAlgorithm"/> if the field has <see cref="VamanaOptions"/>.</summary>
    private const int VamanaCode = 2;

    /// <summary>Precedes a filter with <see cref="IndexDefinition.IsFilterStrict"/>. Any other has 1, and 0 stands for none.</summary>
    private const int StrictFilterCode = 2;

    // A definition is decoded wherever it is needed, and is charged by its length. A counted repetition in a regular expression can be
    // thousands of times as large as its text, so the paths share a budget: this much for each byte, and for some more bytes.
    private const int ElementsPerByte = 64;
    private const int MemoryPerByte = 256;
    private const int FreeBytes = 2048;

    private WorkBudget _budget;
    private ReadOnlySpan<byte> _rest;
    private bool _isMalformed;

    public static byte[] Encode(IndexDefinition definition)
    {
        var output = new ArrayBufferWriter<byte>();
        output.WriteVarint((long)definition.Rules);
        output.WriteVarint(definition.KeyType == ItemType.Json ? 1 : 0);
        Write(output, definition.Prefixes);
        output.WriteVarint(definition.FilterText is null ? 0 : definition.IsFilterStrict ? StrictFilterCode : 1);
        if (definition.FilterText is not null) output.WriteCounted(definition.FilterText);
        output.WriteVarint((long)definition.Options);
        output.WriteCounted(Encoding.ASCII.GetBytes(definition.Language));
        output.WriteVarint(BitConverter.DoubleToInt64Bits(definition.Score));
        foreach (var path in new[] { definition.LanguageField, definition.ScoreField, definition.PayloadField })
            Write(output, path is null ? [] : [path.Text]);
        output.WriteVarint(definition.StopWords == StopWords.Default ? 0 : 1);
        if (definition.StopWords != StopWords.Default) Write(output, definition.StopWords.Words);
        output.WriteVarint(definition.Fields.Count);
        foreach (var field in definition.Fields) Write(output, field);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns null if the bytes are malformed, or the regular expressions in the paths are too large.</summary>
    public static IndexDefinition? Decode(ReadOnlySpan<byte> bytes)
    {
        var length = (long)bytes.Length + FreeBytes;
        var codec = new DefinitionCodec { _rest = bytes, _budget = new WorkBudget(ElementsPerByte * length, MemoryPerByte * length) };
        var rules = (TextRules)codec.TakeNumber(int.MaxValue);
        if (!Enum.IsDefined(rules)) return null;
        var keyType = codec.TakeNumber(1) == 1 ? ItemType.Json : ItemType.Hash;
        var (prefixes, filterCode) = (codec.TakeList(), codec.TakeNumber(StrictFilterCode));
        var definition = new IndexDefinition
        {
            Rules = rules,
            KeyType = keyType,
            Prefixes = prefixes,
            FilterText = filterCode == 0 ? null : codec.TakeBytes(),
            IsFilterStrict = filterCode == StrictFilterCode,
            Options = (IndexOptions)codec.TakeNumber(((int)IndexOptions.SkipInitialScan * 2) - 1),
            Language = BoundedText.Ascii(codec.TakeBytes(), SchemaParser.BytesMax),
            Score = codec.TakeDouble(),
            LanguageField = codec.TakeOptionalPath(keyType),
            ScoreField = codec.TakeOptionalPath(keyType),
            PayloadField = codec.TakeOptionalPath(keyType),
            StopWords = codec.TakeNumber(1) == 0 ? StopWords.Default : new StopWords(codec.TakeList()),
            Fields = codec.TakeFields(keyType),
        };
        if (codec._isMalformed || !codec._rest.IsEmpty || definition.Prefixes.Count == 0) return null;
        return DocumentFilter.Parse(definition, codec._budget, out var filter) is not null || codec._budget.IsExhausted
            ? null
            : definition with
            {
                Filter = filter,
                ParsingWork = codec._budget.Elements,
                ParsedBytes = codec._budget.MemoryBytes,
                ObjectBytes = BytesOf(definition, bytes.Length),
            };
    }

    /// <summary>A definition is kept as it is stored and as it is decoded. Each prefix is also in the tree of all prefixes.</summary>
    private static long BytesOf(IndexDefinition definition, int storedBytes)
    {
        const int IndexBytes = 2000, FieldBytes = 300, PrefixBytes = 400, StopWordBytes = 40;
        var stopWords = definition.StopWords == StopWords.Default ? 0 : definition.StopWords.Words.Count;
        return IndexBytes + (FieldBytes * definition.Fields.Count) + (StopWordBytes * (long)stopWords) + (2L * storedBytes)
            + definition.Prefixes.Sum(static prefix => (long)PrefixBytes + prefix.Length);
    }

    private static void Write(ArrayBufferWriter<byte> output, IReadOnlyList<byte[]> strings)
    {
        output.WriteVarint(strings.Count);
        foreach (var text in strings) output.WriteCounted(text);
    }

    private static void Write(ArrayBufferWriter<byte> output, IndexField field)
    {
        output.WriteCounted(field.Path.Text);
        output.WriteCounted(field.Name);
        output.WriteVarint((long)field.Kind);
        output.WriteVarint((long)field.Options);
        output.WriteVarint(BitConverter.DoubleToInt64Bits(field.Weight));
        output.WriteCounted(Encoding.ASCII.GetBytes(field.Phonetic));
        output.WriteVarint(field.Separator);
        if (field.Vector is not { } vector) return;
        ReadOnlySpan<int> numbers =
        [
            vector.Vamana is null ? (int)vector.Algorithm : VamanaCode, (int)vector.Type, vector.Dimensions, (int)vector.Metric,
            vector.Links, vector.EfConstruction, vector.EfRuntime,
        ];
        foreach (var number in numbers) output.WriteVarint(number);
        output.WriteVarint(BitConverter.DoubleToInt64Bits(vector.Epsilon));
        if (vector.Vamana is not { } vamana) return;
        output.WriteVarint(vamana.MaxDegree);
        output.WriteVarint((long)vamana.Compression);
        output.WriteVarint(vamana.TrainingThreshold);
        output.WriteVarint(vamana.ReducedDimensions);
    }

    private List<IndexField> TakeFields(ItemType keyType)
    {
        var fields = new List<IndexField>();
        for (var count = TakeNumber(IndexDefinition.FieldsMax); fields.Count < count && !_isMalformed;)
        {
            var path = PathOf(TakeBytes(), keyType);
            var field = new IndexField(fields.Count, path, TakeBytes(), (FieldKind)TakeNumber((int)FieldKind.Vector))
            {
                Options = (FieldOptions)TakeNumber(((int)FieldOptions.IndexMissing * 2) - 1),
                Weight = TakeDouble(),
                Phonetic = BoundedText.Ascii(TakeBytes(), SchemaParser.BytesMax),
                Separator = (byte)TakeNumber(byte.MaxValue),
            };
            fields.Add(field.Kind == FieldKind.Vector ? field with { Vector = TakeVectorFormat() } : field);
        }

        return fields;
    }

    private VectorFormat TakeVectorFormat()
    {
        var code = TakeNumber(VamanaCode);
        var format = new VectorFormat(
            code == VamanaCode ? VectorAlgorithm.Hnsw : (VectorAlgorithm)code, (ComponentType)TakeNumber((int)ComponentType.UInt8),
            TakeNumber(VectorFormat.DimensionsMax), (DistanceMetric)TakeNumber((int)DistanceMetric.Cosine))
        {
            Links = TakeNumber(int.MaxValue),
            EfConstruction = TakeNumber(int.MaxValue),
            EfRuntime = TakeNumber(int.MaxValue),
            Epsilon = TakeDouble(),
            Vamana = code == VamanaCode ? TakeVamanaOptions() : null,
        };
        _isMalformed |= format.Dimensions == 0;
        return format;
    }

    private VamanaOptions TakeVamanaOptions() => new()
    {
        MaxDegree = TakeNumber(int.MaxValue),
        Compression = (VectorCompression)TakeNumber((int)VectorCompression.LeanVec8x8),
        TrainingThreshold = TakeNumber(int.MaxValue),
        ReducedDimensions = TakeNumber(int.MaxValue),
    };

    private DocumentPath? TakeOptionalPath(ItemType keyType) => TakeNumber(1) == 0 ? null : PathOf(TakeBytes(), keyType);

    private DocumentPath PathOf(byte[] text, ItemType keyType)
    {
        _isMalformed |= DocumentPath.Parse(text, keyType, _budget, out var path) is not null || _budget.IsExhausted;
        return path;
    }

    private List<byte[]> TakeList()
    {
        var strings = new List<byte[]>();
        for (var count = TakeNumber(_rest.Length); strings.Count < count;) strings.Add(TakeBytes());
        return strings;
    }

    private byte[] TakeBytes()
    {
        _isMalformed |= !Varint.TryReadBytes(ref _rest, out var bytes);
        return bytes.ToArray();
    }

    private double TakeDouble()
    {
        _isMalformed |= !Varint.TryRead(ref _rest, out var bits) || !double.IsFinite(BitConverter.UInt64BitsToDouble(bits));
        return BitConverter.UInt64BitsToDouble(bits);
    }

    private int TakeNumber(int max)
    {
        _isMalformed |= !Varint.TryRead(ref _rest, out var number) || number > (ulong)max;
        return _isMalformed ? 0 : (int)number;
    }
}
