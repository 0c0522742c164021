using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Makes the <see cref="DocumentRecord"/>s of an index. An instance is reused for many documents.</summary>
internal sealed class RecordBuilder(IndexDefinition definition)
{
    private readonly ArrayBufferWriter<byte> _statistics = new();
    private ArrayBufferWriter<byte> _record = new();

    /// <summary>The counts of the current document, by the ordinals of the fields.</summary>
    public WordCount[] Counts { get; } = new WordCount[definition.Fields.Count];

    /// <summary>Begins with the counts of a document's previous version, so that its unchanged fields need not be read.</summary>
    public void Begin(DocumentRecord previous)
    {
        var statistics = new DocumentStatistics(definition, previous.Statistics);
        for (var i = 0; i < Counts.Length; i++)
            if (definition.Fields[i].Kind == FieldKind.Text) Counts[i] = statistics.TakeCount();
    }

    public void BeginNew() => Array.Clear(Counts);

    public ReadOnlySpan<byte> RecordOf(CollectionItem document, DocumentValues values)
    {
        if (_record.Capacity > Page.OnlyPageBytesMax) _record = new ArrayBufferWriter<byte>();
        _record.ResetWrittenCount();
        _statistics.ResetWrittenCount();
        DocumentStatistics.Write(_statistics, definition, values.Score, Counts);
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
