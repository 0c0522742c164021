using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Makes <see cref="DocumentRecord"/>s. An instance is reused for many documents, of any index.</summary>
internal sealed class RecordBuilder
{
    private readonly ArrayBufferWriter<byte> _statistics = new();
    private ArrayBufferWriter<byte> _record = new();

    /// <summary>The counts of the current document, by the ordinals of the fields. The array may be longer than the schema.</summary>
    public WordCount[] Counts { get; private set; } = [];

    public long MemoryBytes => _statistics.Capacity + _record.Capacity + ((long)sizeof(long) * Counts.Length);

    /// <summary>Begins with the counts of a document's previous version, so that its unchanged fields need not be read.</summary>
    public void Begin(IndexDefinition definition, DocumentRecord previous)
    {
        BeginNew(definition);
        var statistics = new DocumentStatistics(definition, previous.Statistics);
        for (var i = 0; i < definition.Fields.Count; i++)
            if (definition.Fields[i].Kind == FieldKind.Text) Counts[i] = statistics.TakeCount();
    }

    public void BeginNew(IndexDefinition definition)
    {
        if (Counts.Length < definition.Fields.Count) Counts = new WordCount[definition.Fields.Count];
        else Array.Clear(Counts, 0, definition.Fields.Count);
    }

    /// <summary>Frees the buffer if it has grown large.</summary>
    public void Clear()
    {
        if (_record.Capacity > Page.OnlyPageBytesMax) _record = new ArrayBufferWriter<byte>();
    }

    public ReadOnlySpan<byte> RecordOf(IndexDefinition definition, CollectionItem document, DocumentValues values)
    {
        _record.ResetWrittenCount();
        _statistics.ResetWrittenCount();
        DocumentStatistics.Write(_statistics, definition, values.Score, Counts.AsSpan(0, definition.Fields.Count));
        DocumentRecord.Begin(_record, document.Version, document.Key, _statistics.WrittenSpan);
        for (var i = 0; i < definition.Fields.Count; i++)
        {
            var field = definition.Fields[i];
            var own = values.Of(field);
            if (field.Kind is FieldKind.Numeric or FieldKind.Geo && !own.IsEmpty) DocumentRecord.WriteField(_record, field, own);
            else if (field.HasTerms && field.Is(FieldOptions.Sortable) && Varint.TryReadBytes(ref own, out var first))
                DocumentRecord.WriteField(_record, field, FieldTerms.SortKeyOf(field, first));
        }

        return _record.WrittenSpan;
    }
}
