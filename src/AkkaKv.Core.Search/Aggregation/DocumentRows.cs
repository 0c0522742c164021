using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>Turns the documents of a query into rows. A document is loaded only for a value that the index does not have.</summary>
internal sealed class DocumentRows(IndexDefinition definition, PipelineRun run, QueryOptions options)
{
    private const int ValueCost = 3;

    /// <summary>How to get the value of each column that comes from the documents.</summary>
    private readonly SortedDictionary<int, Func<Hit, Value>> _sources = [];

    /// <summary>The columns that the query computes.</summary>
    private readonly SortedDictionary<int, Func<Hit, Value>> _computed = [];

    /// <summary>The columns that may have the index's lower-case form of a field of a hash.</summary>
    private readonly List<byte[]> _folded = [];

    private IndexReader? _reader;
    private CollectionItem? _document;
    private bool _hasAllFields;
    private int _fieldsMax;

    public Columns Columns { get; } = new(run);

    private bool IsJson => definition.KeyType == ItemType.Json;

    private bool IsCorrected => options.Context.Features.HasCorrectedQueries;

    /// <summary>Adds a number that the query computes, such as a distance.</summary>
    /// <param name="key">Null if the rows are not read here, but come from the shards.</param>
    public void Add(byte[] name, ISortKey? key)
    {
        if (FindField(name) is not null) run.Fail($"Property `{BoundedText.Quote(name)}` already exists in schema");
        var column = Columns.Add(name);
        _sources[column] = _computed[column] = hit =>
            run.Budget.Visit(IndexReader.SeekCost) && key!.ValueOf(_reader!, hit.Id, hit.Record) is { } value
                ? Value.Of(value.Number)
                : default;
    }

    /// <summary>Adds what LOAD names: the key, a field of the schema or of a hash, or a JSON path.</summary>
    public void Load(byte[] identifier, byte[] name)
    {
        var source = Columns.Find(identifier) is { } column ? _computed.GetValueOrDefault(column) : null;
        if (source is not null && identifier.AsSpan().SequenceEqual(name)) return;
        Columns.Hide(name);
        source ??= FindField(identifier) is { } field ? SourceOf(field, isLoaded: true) : SourceOf(identifier);
        _sources[Columns.Add(name)] = source;
    }

    public void LoadAll()
    {
        if (IsJson) Load("$"u8.ToArray(), "$"u8.ToArray());
        if (IsJson || _hasAllFields) return;
        foreach (var name in _folded) Columns.Hide(name);
        (_sources[Columns.Add(null)], _hasAllFields) = (AllFieldsOf, true);
    }

    /// <summary>Adds the column of a property that a step uses without LOAD. Returns null if the documents have no such property.</summary>
    /// <param name="mayLoad">False for an expression, which as in Redis gets only SORTABLE fields in this way.</param>
    public int? TryAdd(byte[] name, bool mayLoad)
    {
        var field = FindField(name);
        if (!_hasAllFields && !IsKey(name) && (field is null || !(mayLoad || field.Is(FieldOptions.Sortable)))) return null;
        if (field is { HasTerms: true } && field.Path.Text.AsSpan().SequenceEqual(name)) _folded.Add(name);
        var column = Columns.Add(name);
        _sources[column] = field is null ? SourceOf(name) : SourceOf(field, isLoaded: _hasAllFields);
        return column;
    }

    /// <summary>Returns the rows, in one array that is filled again and again.</summary>
    public IEnumerable<Value[]> Read(IndexReader reader, IEnumerable<Hit> hits)
    {
        _reader = reader;
        var (row, sources) = (new Value[Columns.Count], _sources.ToArray());
        foreach (var hit in hits)
        {
            _document = null;
            run.Budget.Visit(1 + (ValueCost * (long)sources.Length));
            var before = run.Budget.MemoryBytes;
            for (var i = 0; i < sources.Length && !run.IsStopped; i++) row[sources[i].Key] = sources[i].Value(hit);
            if (run.IsStopped) break;
            run.AddToRow(run.Budget.MemoryBytes - before);
            yield return row;
            run.EndRow();
        }
    }

    private static bool IsKey(byte[] name) => name.AsSpan().SequenceEqual(DocumentProperties.KeyName);

    private IndexField? FindField(byte[] name) =>
        run.Budget.Visit(definition.Fields.Count) ? definition.FindField(name) : null;

    /// <summary>As in Redis, a name that can be in no document is not an error.</summary>
    private Func<Hit, Value> SourceOf(byte[] identifier)
    {
        if (IsKey(identifier)) return hit => run.NewText(hit.Key);
        if (IsJson && identifier is not [(byte)'$', ..]) return static _ => default;
        run.Fail(DocumentPath.Parse(identifier, definition.KeyType, run.Budget, out var path));
        return WithAllDigits(hit => Get(hit, path), path);
    }

    /// <param name="isLoaded">True for the value as it is stored. The index has only the first of an array, and may fold the case.</param>
    private Func<Hit, Value> SourceOf(IndexField field, bool isLoaded) =>
        isLoaded ? WithAllDigits(CheapestSourceOf(field, isLoaded), field.Path) : CheapestSourceOf(field, isLoaded);

    private Func<Hit, Value> CheapestSourceOf(IndexField field, bool isLoaded)
    {
        var isSortable = field.Is(FieldOptions.Sortable);
        if (IsCorrected && IsJson && options.ListsMatches && !isSortable) return hit => Get(hit, field.Path);
        var isIndexed = field.Kind == FieldKind.Numeric ? isSortable || !field.Is(FieldOptions.NoIndex) : field.HasTerms && isSortable;
        var isExact = !IsJson && (field.Kind == FieldKind.Numeric || field.Is(FieldOptions.Unf));
        if (isIndexed && (isExact || !isLoaded)) return hit => GetIndexed(hit, field);
        if (IsJson || field.Kind != FieldKind.Numeric) return hit => Get(hit, field.Path);
        return hit => Get(hit, field.Path) is var text && run.NumberOf(text) is { } number ? Value.Of(number) : text;
    }

    /// <summary>Makes replies show a loaded number with all its digits, whereas they round a computed one.</summary>
    private Func<Hit, Value> WithAllDigits(Func<Hit, Value> source, DocumentPath path)
    {
        if (!IsCorrected) return source;
        return hit =>
        {
            var value = source(hit);
            return value is { Kind: ValueKind.Number, Shown: null } ? value with { Shown = DigitsOf(value.Number, hit, path) } : value;
        };
    }

    /// <summary>Returns null if a reply would not round the number.</summary>
    private byte[]? DigitsOf(double number, Hit hit, DocumentPath path)
    {
        var isLarge = Math.Abs(number) >= ExactNumber.IntegerMax;
        if ((!isLarge && double.IsInteger(number)) || !run.Budget.Visit(Evaluation.ConversionCost)) return null;
        ReadOnlyMemory<byte>? stored = null;
        if (isLarge) DocumentParts.TryGet(_document ??= _reader!.Load(hit.Key), path, listsMatches: false, run.Budget, out stored);
        var digits = stored is { } text ? ExactNumber.Normalize(text, run.Budget).ToArray() : ExactNumber.Format(number);
        return digits.Length > Value.RoundedDigits && run.Budget.Allocate(Value.Bytes + digits.Length) ? digits : null;
    }

    private Value GetIndexed(Hit hit, IndexField field)
    {
        if (!run.Budget.Visit(DocumentRecord.CostOf(field)) || !new DocumentRecord(hit.Record.Span).TryGet(field, out var value))
            return default;
        if (!field.HasTerms) return Value.Of(SortedSetValue.ScoreOf(IndexContent.NumberIn(value)));
        if (field.Is(FieldOptions.Unf) || !value.Contains((byte)0xC0)) return run.NewText(value);
        return run.Budget.Scan(value.Length) ? run.NewText(Terms.TextOf(value)) : default;
    }

    private Value Get(Hit hit, DocumentPath path) =>
        DocumentProperties.ValueOf(_document ??= _reader!.Load(hit.Key), path, options.ListsMatches, run);

    private Value AllFieldsOf(Hit hit)
    {
        var fields = new List<NamedValue>();
        DocumentParts.AddAll(_document ??= _reader!.Load(hit.Key), listsMatches: false, run.Budget, fields);

        // Most rows are dropped before the next is made. A step that keeps one pays for its fields again.
        var added = Math.Max(0, fields.Count - _fieldsMax);
        _fieldsMax += added;
        if (!run.Budget.Visit(ValueCost * (long)fields.Count) || !run.Budget.Allocate(2L * Value.ItemBytes * added)) return default;
        var pairs = new Value[2 * fields.Count];
        for (var i = 0; i < fields.Count; i++)
            (pairs[2 * i], pairs[(2 * i) + 1]) = (Value.Of(fields[i].Name.ToArray()), Value.Of(fields[i].Value!.Value.ToArray()));
        return Value.Of(ValueKind.Map, pairs);
    }
}
