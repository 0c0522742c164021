using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Geo;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// The values that one document has for the fields of an index, checked and converted. As in Redis, a document with one invalid value is
/// not indexed at all. An instance is reused for many documents.
/// </summary>
internal sealed class DocumentValues
{
    /// <summary>The most bytes of one document's values. Finding the words of that much text takes about 100 ms, in one piece.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <summary>The most work of reading one document, in elements. It suffices for <see cref="BytesMax"/> of vectors in JSON.</summary>
    public const int WorkMax = 12 * Limits.CommandElementsMax;

    private const string TooMuchWork = "reading its values takes too much work";
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>For each field, where its values end and whether the document has it.</summary>
    private readonly List<(int End, bool IsPresent)> _fields = [];

    private ArrayBufferWriter<byte> _values = new();

    /// <summary>The work of the last read, in elements.</summary>
    public long Work { get; private set; }

    /// <summary>The temporary memory of the last read.</summary>
    public long PeakBytes { get; private set; }

    /// <summary>True if the last read has stopped at a limit below <see cref="WorkMax"/>, so that its result means nothing.</summary>
    public bool IsCutShort { get; private set; }

    /// <summary>True if the index's FILTER has left the last document out. That is no failure, but no field has values.</summary>
    public bool IsFilteredOut { get; private set; }

    /// <summary>The number in the index's SCORE_FIELD; the index's own score if the document has none.</summary>
    public double Score { get; private set; }

    /// <summary>The stemmer that the document's LANGUAGE_FIELD names; null if there is none, or it is that of the index.</summary>
    public Stemmer? ForeignStemmer { get; private set; }

    public long MemoryBytes => _values.Capacity + ((long)sizeof(long) * _fields.Capacity);

    /// <summary>
    /// Returns the values of a field. Strings have their lengths before them. Numbers and points are 8 bytes that sort like their values,
    /// and vectors are as <see cref="VectorFormat"/> stores them.
    /// </summary>
    public ReadOnlySpan<byte> Of(IndexField field) => _fields.Count == 0
        ? []
        : _values.WrittenSpan[(field.Ordinal == 0 ? 0 : _fields[field.Ordinal - 1].End).._fields[field.Ordinal].End];

    /// <summary>Returns true if there is a document, and it lacks the field.</summary>
    public bool IsMissing(IndexField field) => _fields.Count > 0 && !_fields[field.Ordinal].IsPresent;

    /// <summary>Returns true if another version of the document gives a field the same entries in the index.</summary>
    public bool HasSame(IndexField field, DocumentValues other) =>
        Of(field).SequenceEqual(other.Of(field)) && (field.Kind != FieldKind.Text || ForeignStemmer == other.ForeignStemmer);

    /// <summary>Forgets the document. No field has values then.</summary>
    public void Clear()
    {
        _fields.Clear();
        ForeignStemmer = null;
        (Work, PeakBytes, IsCutShort) = (0, 0, false);
        if (_values.Capacity > RetainedBytesMax) _values = new ArrayBufferWriter<byte>();
        else _values.ResetWrittenCount();
    }

    /// <summary>Reads a document. Returns null, or the reason why it cannot be indexed; no field has values then.</summary>
    /// <param name="memoryBytesMax">The <see cref="DocumentMemory"/>.</param>
    public string? Read(IndexDefinition definition, CollectionItem document, long workMax, int memoryBytesMax)
    {
        var budget = Begin(Math.Min(workMax, WorkMax), memoryBytesMax);
        var isAccepted = definition.Filter is { } filter ? filter.Accepts(document, budget) : true;
        IsFilteredOut = isAccepted == false;
        var problem = isAccepted is null ? "the FILTER needs too much work"
            : IsFilteredOut ? null
            : AddFields(definition, document, static field => !field.Is(FieldOptions.NoIndex) || field.Is(FieldOptions.Sortable), budget);
        Score = ScoreOf(definition, document, budget);
        ForeignStemmer = ForeignStemmerOf(definition, document, budget);

        // Even a score or a language that lacks memory fails the document, so that a higher limit reads every indexed one alike.
        if (budget.PeakBytes > memoryBytesMax && memoryBytesMax < DocumentMemory.BytesMax)
            (problem, IsFilteredOut) = ($"reading it takes more than the {memoryBytesMax} bytes that the heaps allow", false);
        End(problem, budget);
        IsCutShort = budget is { IsExhausted: true, ElementsLeft: 0 } && workMax < WorkMax;
        return problem;
    }

    /// <summary>Like <see cref="Read"/>, for a document that is in the index. It takes no more memory than it did before.</summary>
    public string? ReadIndexed(IndexDefinition definition, CollectionItem document, long workMax) =>
        Read(definition, document, workMax, DocumentMemory.BytesMax);

    /// <summary>Reads some fields of an indexed document, without evaluating the filter and the score.</summary>
    public void ReadFields(IndexDefinition definition, CollectionItem document, Predicate<IndexField> isWanted)
    {
        var budget = Begin(WorkMax, DocumentMemory.BytesMax);
        End(AddFields(definition, document, isWanted, budget), budget);
    }

    private WorkBudget Begin(long workMax, int memoryBytesMax)
    {
        Clear();
        (IsFilteredOut, Score) = (false, 0);
        return new WorkBudget(workMax, memoryBytesMax);
    }

    private string? AddFields(IndexDefinition definition, CollectionItem document, Predicate<IndexField> isWanted, WorkBudget budget)
    {
        for (var i = 0; i < definition.Fields.Count; i++)
        {
            var (field, isPresent) = (definition.Fields[i], false);
            var problem = !isWanted(field) ? null
                : field.Path.Json is not null ? ReadJson(field, document, budget, out isPresent)
                : ReadHash(field, document.ValueAt<HashValue>(timestamp: 0), budget, out isPresent);
            if (budget.IsExhausted) problem = TooMuchWork;
            _fields.Add((_values.WrittenCount, isPresent));
            if (problem is not null) return $"field '{BoundedText.Quote(field.Name)}': {problem}";
        }

        return null;
    }

    private void End(string? problem, WorkBudget budget)
    {
        var work = budget.Elements + (_values.WrittenCount / 8) + (16L * _fields.Count);
        if (problem is not null) Clear();
        (Work, PeakBytes) = (work, budget.PeakBytes);
    }

    private static double ScoreOf(IndexDefinition definition, CollectionItem document, WorkBudget budget) =>
        definition.ScoreField is { } path && TryGetText(document, path, budget, out var text)
        && FloatText.TryParse(text, budget, out var score) && double.IsFinite(score)
            ? score
            : definition.Score;

    private static Stemmer? ForeignStemmerOf(IndexDefinition definition, CollectionItem document, WorkBudget budget)
    {
        if (!definition.HasDocumentLanguages || !TryGetText(document, definition.LanguageField!, budget, out var language)) return null;
        var stemmer = Stemmer.Of(language, definition.Rules);
        return stemmer == definition.Stemmer ? null : stemmer;
    }

    private static bool TryGetText(CollectionItem document, DocumentPath path, WorkBudget budget, out ReadOnlySpan<byte> text)
    {
        var step = budget.NewStep(path.WorkMaxIn(document));
        var isFound = DocumentParts.TryGet(document, path, listsMatches: false, step, out var part);
        text = part.GetValueOrDefault().Span;
        return budget.Absorb(step) && isFound && !step.IsExhausted;
    }

    /// <summary>Parses a longitude and a latitude, with a comma or a space between them.</summary>
    public static bool TryParsePoint(ReadOnlySpan<byte> text, out Coordinates point)
    {
        point = default;
        var end = text.IndexOfAny(", "u8);
        if (end < 0 || !FloatText.TryParse(text[..end], out var longitude)) return false;
        if (!FloatText.TryParse(text[(end + 1)..].Trim((byte)' '), out var latitude)) return false;
        point = new Coordinates(longitude, latitude);
        return point.IsValid;
    }

    private string? ReadHash(IndexField field, HashValue hash, WorkBudget budget, out bool isPresent)
    {
        budget.Scan(field.Path.Text.Length);
        var cursor = hash.Find(field.Path.Text);
        isPresent = cursor.IsFound;
        if (!isPresent) return null;
        if (field.Kind == FieldKind.Numeric)
            return FloatText.TryParse(cursor.Value, budget, out var number) ? Add(number) : "Invalid numeric value";
        if (field.Vector is not { } format) return AddString(field, cursor.Value, budget);
        if (cursor.Value.Length != format.BlobBytes) return $"the vector has {cursor.Value.Length} bytes instead of {format.BlobBytes}";
        return EndVector(format, format.TryConvert(cursor.Value, _values.GetSpan(format.StoredBytes)[..format.StoredBytes]));
    }

    private string? ReadJson(IndexField field, CollectionItem document, WorkBudget budget, out bool isPresent)
    {
        if (field.Path.WorkPerByte == 0) return ReadJson(field, new JsonTree(document.Elements, budget), out isPresent);

        // The path may also match one value many times.
        var (step, start) = (budget.NewStep(field.Path.WorkMaxIn(document)), _values.WrittenCount);
        var problem = ReadJson(field, new JsonTree(document.Elements, step), out isPresent);
        var isAffordable = budget.Absorb(step) && !step.IsExhausted
            && IndexReader.IndexingCost * (long)(_values.WrittenCount - start) <= field.Path.WorkMaxIn(document);
        return isAffordable ? problem : TooMuchWork;
    }

    /// <summary>A path may match several values, and each may be an array of values. Nulls are skipped.</summary>
    private string? ReadJson(IndexField field, JsonTree document, out bool isPresent)
    {
        var matches = JsonPathEvaluator.Select(document, field.Path.Json!);
        isPresent = matches.Count > 0;
        foreach (var match in matches)
        {
            var isList = match.Kind == JsonKind.Array && (field.Vector is null || document.FindElement(match, 0)?.Kind != JsonKind.Number);
            if (!isList && AddJson(field, document, match) is { } problem) return problem;
            if (!isList) continue;
            foreach (var element in document.ChildrenOf(match))
                if (AddJson(field, document, element) is { } invalid) return invalid;
        }

        return null;
    }

    private string? AddJson(IndexField field, JsonTree document, in JsonNode node) => (field.Kind, node.Kind) switch
    {
        (_, JsonKind.Null) => null,
        (FieldKind.Numeric, JsonKind.Number) => document.Budget.Visit(JsonNumber.Cost) ? Add(node.Number.Real) : null,
        (FieldKind.Tag, JsonKind.Boolean) => AddString(field, node.Text, document.Budget),
        (FieldKind.Tag or FieldKind.Text or FieldKind.Geo, JsonKind.String) =>
            AddString(field, JsonString.ContentOf(node.Text, document.Budget), document.Budget),
        (FieldKind.Vector, JsonKind.Array) => AddVector(field.Vector!, document, node),
        _ => $"Invalid JSON type: {node.TypeName}",
    };

    private string? AddVector(VectorFormat format, JsonTree document, in JsonNode array)
    {
        // A document is charged by its size, so one that is too short for the vector must not allocate it.
        var stored = document.Elements.Bytes < format.Dimensions ? [] : _values.GetSpan(format.StoredBytes)[..format.StoredBytes];
        var count = 0;
        foreach (var element in document.ChildrenOf(array))
        {
            if (element.Kind != JsonKind.Number) return $"Invalid JSON type in a vector: {element.TypeName}";
            if (count < format.Dimensions && document.Budget.Visit(JsonNumber.Cost) && !stored.IsEmpty)
                format.Set(stored, count, element.Number.Real);
            count++;
        }

        return count == format.Dimensions
            ? EndVector(format, format.TryFinish(stored))
            : $"the vector has {count} dimensions instead of {format.Dimensions}";
    }

    private string? EndVector(VectorFormat format, bool isFinite)
    {
        if (!isFinite) return "the vector has a component that is not a finite number of its type";
        _values.Advance(format.StoredBytes);
        return CheckSize(0);
    }

    private string? AddString(IndexField field, ReadOnlySpan<byte> text, WorkBudget budget)
    {
        if (field.Kind == FieldKind.Geo)
            return budget.Visit(text.Length) && TryParsePoint(text, out var point) ? Add((ulong)point.ToScore()) : "Invalid geo string";
        if (CheckSize(text.Length) is { } problem) return problem;
        _values.WriteCounted(text);
        return null;
    }

    private string? Add(double number) => Add(SortedSetValue.NumberOf(number));

    private string? Add(ulong number)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_values.GetSpan(sizeof(ulong)), number);
        _values.Advance(sizeof(ulong));
        return CheckSize(0);
    }

    private string? CheckSize(int bytes) =>
        _values.WrittenCount + (long)bytes > BytesMax ? $"the indexed values of a document may have at most {BytesMax} bytes" : null;
}
