using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Brings an index from one version of a document to the next. A document can have a million words, so the work can be interrupted; the
/// index is inconsistent meanwhile. An instance is reused for many documents.
/// </summary>
/// <param name="writer">Changes the trees in place; null to copy the changed paths.</param>
internal sealed class DocumentUpdate(IndexContent content, KeyHash hash, TreeWriter? writer)
{
    /// <summary>The cost of one write to a large tree, in elements.</summary>
    private const int WriteCost = 100;

    private readonly DocumentValues _before = new();
    private readonly DocumentValues _after = new();
    private readonly TermChanges _changes = new(hash);
    private ArrayBufferWriter<byte> _record = new();
    private long _id;

    /// <summary>The field whose <see cref="_changes"/> are being applied, and the next of those.</summary>
    private int _field = content.Fields.Length;
    private int _change;

    public bool IsDone => _field == content.Fields.Length;

    /// <summary>Begins an update, and subtracts its work. The previous one must be done.</summary>
    /// <param name="before">The document as the index has it; null if it has not seen the key.</param>
    /// <param name="after">The current document; null if there is none.</param>
    public void Begin(CollectionItem? before, CollectionItem? after, ref long work)
    {
        if ((after ?? before) is not { } document) return;
        _id = before is null ? 0 : content.IdOf(document.Key, document.Hash);
        if (_id == 0) content.Failures = content.Failures.Remove(document.Key, writer);
        else Invariant.Holds(_before.Read(content.Definition, before!) is null);
        var failure = after is null ? null : _after.Read(content.Definition, after);
        if (failure is not null) content.Failures = content.Failures.Put(document.Key, Encoding.UTF8.GetBytes(failure), writer);
        UpdateFieldExpiry(document.Key, before?.Times?.Soonest, after?.Times?.Soonest);
        UpdateDocument(_id == 0 ? null : before, failure is null ? after : null);
        work -= _before.Work + _after.Work + (2 * WriteCost);
        (_field, _change) = (-1, 0);
    }

    /// <summary>Continues until the update is done or the work is used up.</summary>
    public void Continue(ref long work)
    {
        while (!IsDone && work > 0)
        {
            if (_change < _changes.Count)
            {
                work -= Apply(content.Definition.Fields[_field], _change++);
                continue;
            }

            _changes.Clear();
            (_field, _change) = (_field + 1, 0);
            if (!IsDone) work -= Compare(content.Definition.Fields[_field]);
        }

        if (!IsDone) return;
        _before.Clear();
        _after.Clear();
    }

    private void UpdateFieldExpiry(ReadOnlySpan<byte> key, long? before, long? after)
    {
        if (before == after) return;
        byte[] entry = [.. new byte[sizeof(long)], .. key];
        BinaryPrimitives.WriteInt64BigEndian(entry, before ?? 0);
        if (before is not null) content.FieldExpiries = content.FieldExpiries.Remove(entry, writer);
        BinaryPrimitives.WriteInt64BigEndian(entry, after ?? 0);
        if (after is not null) content.FieldExpiries = content.FieldExpiries.Put(entry, [], writer);
    }

    /// <summary>Updates the id, the record and the expiry. Each version is null unless it is indexed.</summary>
    private void UpdateDocument(CollectionItem? before, CollectionItem? after)
    {
        if ((after ?? before) is not { } document) return;
        if (before is null) _id = ++content.LastId;
        var idKey = IndexContent.IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], document.Hash, _id);
        var id = idKey[sizeof(uint)..];
        if (before is null) content.Ids = content.Ids.Put(idKey, [], writer);
        if (after is null) content.Ids = content.Ids.Remove(idKey, writer);
        content.Documents = after is null ? content.Documents.Remove(id, writer) : content.Documents.Put(id, RecordOf(after), writer);

        var (old, next) = (before?.ExpireAt ?? Item.NoExpiry, after?.ExpireAt ?? Item.NoExpiry);
        if (old != next && old != Item.NoExpiry) SetNumber(ref content.Expiries, (ulong)old, isPresent: false);
        if (old != next && next != Item.NoExpiry) SetNumber(ref content.Expiries, (ulong)next, isPresent: true);
    }

    private ReadOnlySpan<byte> RecordOf(CollectionItem document)
    {
        if (_record.Capacity > Page.OnlyPageBytesMax) _record = new ArrayBufferWriter<byte>();
        _record.ResetWrittenCount();
        DocumentRecord.Begin(_record, document.Version, document.Key);
        for (var i = 0; i < content.Fields.Length; i++)
        {
            var field = content.Definition.Fields[i];
            var values = _after.Of(field);
            if (field.Kind is FieldKind.Numeric or FieldKind.Geo && !values.IsEmpty) DocumentRecord.WriteField(_record, field, values);
            else if (field.HasTerms && field.Is(FieldOptions.Sortable) && Varint.TryReadBytes(ref values, out var first))
                DocumentRecord.WriteField(_record, field, FieldTerms.SortKeyOf(field, first));
        }

        return _record.WrittenSpan;
    }

    /// <summary>Finds the changes of a field, and returns the work.</summary>
    private long Compare(IndexField field)
    {
        if (field.Is(FieldOptions.IndexMissing) && _before.IsMissing(field) != _after.IsMissing(field))
            SetPosting(ref content.Missing, IndexContent.MissingTermOf(field), _after.IsMissing(field) ? 1 : 0);
        var before = _before.Of(field);
        var after = _after.Of(field);
        if (field.Is(FieldOptions.NoIndex) || before.SequenceEqual(after)) return 1;
        if (field.Kind == FieldKind.Vector)
        {
            ref var vectors = ref content.Fields[field.Ordinal];
            var id = DocumentId.Append(stackalloc byte[DocumentId.Bytes], _id);
            vectors = after.IsEmpty ? vectors.Remove(id, writer) : vectors.Put(id, after, writer);
            return WriteCost;
        }

        FieldTerms.Count(content.Definition, field, before, _changes, isAfter: false);
        FieldTerms.Count(content.Definition, field, after, _changes, isAfter: true);
        return before.Length + after.Length;
    }

    /// <summary>Writes one change of a field, and returns the work.</summary>
    private long Apply(IndexField field, int change)
    {
        var (before, after) = _changes.CountsAt(change);
        if (field.Kind != FieldKind.Text) (before, after) = (Math.Min(before, 1), Math.Min(after, 1));
        if (before == after) return 1;
        if (field.HasTerms) SetPosting(ref content.Fields[field.Ordinal], _changes.TermAt(change), after);
        else SetNumber(ref content.Fields[field.Ordinal], IndexContent.NumberIn(_changes.TermAt(change)), isPresent: after > 0);
        return WriteCost;
    }

    private void SetPosting(ref Tree lists, ReadOnlySpan<byte> term, int frequency)
    {
        var (before, after) = PostingLists.Set(ref lists, term, new Posting(_id, frequency), writer);
        var terms = Math.Sign(after) - Math.Sign(before);
        content.PostingCount += after - before;
        content.TermCount += terms;
        content.TermBytes += terms * term.Length;
    }

    private void SetNumber(ref Tree numbers, ulong number, bool isPresent)
    {
        var key = IndexContent.NumberKey(stackalloc byte[IndexContent.NumberKeyBytes], number, _id);
        numbers = isPresent ? numbers.Put(key, [], writer) : numbers.Remove(key, writer);
    }
}
