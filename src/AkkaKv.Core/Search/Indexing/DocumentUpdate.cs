using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Brings an index from one version of a document to the next. A document can have a million words, so the work can be interrupted; the
/// index is inconsistent meanwhile. An instance is reused for many documents.
/// </summary>
internal sealed class DocumentUpdate(IndexContent content, KeyHash hash, IIndexWriter writer, ReadingLimit limit)
{
    /// <summary>The cost of a document apart from its values, in elements.</summary>
    private const int DocumentCost = 100;

    private readonly DocumentValues _before = new();
    private readonly DocumentValues _after = new();
    private readonly TermChanges _changes = new(hash);
    private readonly RecordBuilder _record = new(content.Definition);
    private long _id;

    /// <summary>The versions that exceeded the <see cref="ReadingLimit"/>. The update has changed nothing yet.</summary>
    private (CollectionItem? Before, CollectionItem? After)? _unread;

    /// <summary>The document whose record is written at the end, when its words have been counted.</summary>
    private CollectionItem? _unrecorded;

    /// <summary>The field whose <see cref="_changes"/> are being applied, and the next of those.</summary>
    private int _field = content.Definition.Fields.Count;
    private int _change;

    public bool IsDone => _unread is null && _field == content.Definition.Fields.Count;

    /// <summary>Begins an update, and subtracts its work. The previous one must be done.</summary>
    /// <param name="before">The document as the index has it; null if it has not seen the key.</param>
    /// <param name="after">The current document; null if there is none.</param>
    public void Begin(CollectionItem? before, CollectionItem? after, ref long work)
    {
        if ((after ?? before) is not { } document) return;
        DocumentRecord previous = default;
        _id = before is null ? 0 : content.IdOf(document.Key, document.Hash, out previous);
        if (_id != 0) Invariant.Holds(_before.Read(content.Definition, before!, limit.Work) is null || _before.IsCutShort);
        var failure = after is null || _before.IsCutShort ? null : _after.Read(content.Definition, after, limit.Work);
        _unread = _before.IsCutShort || _after.IsCutShort ? (before, after) : null;
        if (_unread is not null)
        {
            _before.Clear();
            _after.Clear();
            Block(ref work);
            return;
        }

        if (_id != 0) _record.Begin(previous);
        else _record.BeginNew();
        if (_id == 0 && before is not null) work -= writer.Remove(IndexTree.Failures, NameTree.KeyOf(document.Key, []));
        if (failure is not null) work -= writer.Put(IndexTree.Failures, NameTree.KeyOf(document.Key, []), Encoding.UTF8.GetBytes(failure));
        work -= UpdateFieldExpiry(document.Key, before?.Times?.Soonest, after?.Times?.Soonest);
        work -= UpdateDocument(_id == 0 ? null : before, failure is null && !_after.IsFilteredOut ? after : null);
        work -= _before.Work + _after.Work + DocumentCost;
        (_field, _change) = (-1, 0);
    }

    /// <summary>Continues until the update is done or the work is used up.</summary>
    public void Continue(ref long work)
    {
        if (_unread is var (before, after))
        {
            if (limit.Work < DocumentValues.WorkMax) Block(ref work);
            else if (work > 0) Begin(before, after, ref work);
        }

        while (!IsDone && work > 0)
        {
            if (_change < _changes.Count)
            {
                work -= Apply(content.Definition.Fields[_field], _change++);
                continue;
            }

            if (_field + 1 < content.Definition.Fields.Count && ExceedsLimit(content.Definition.Fields[_field + 1]))
            {
                Block(ref work);
                break;
            }

            _changes.Clear();
            (_field, _change) = (_field + 1, 0);
            if (!IsDone) work -= Compare(content.Definition.Fields[_field]);
        }

        if (!IsDone) return;
        if (_unrecorded is not null)
        {
            var id = DocumentId.Append(stackalloc byte[DocumentId.Bytes], _id);
            work -= writer.Put(IndexTree.Documents, id, _record.RecordOf(_unrecorded, _after));
        }

        _unrecorded = null;
        _before.Clear();
        _after.Clear();
    }

    /// <summary>Returns true if a field has changed so much that comparing its versions must wait for a higher limit.</summary>
    private bool ExceedsLimit(IndexField field) =>
        limit.Work < DocumentValues.WorkMax && IndexingWeight.WorstOfChange(field, _before, _after) > limit.Work;

    private void Block(ref long work) => (limit.IsBlocking, work) = (true, Math.Min(work, 0));

    // The following methods return their work.
    private long UpdateFieldExpiry(ReadOnlySpan<byte> key, long? before, long? after)
    {
        if (before == after) return 0;
        byte[] entry = [.. new byte[sizeof(long)], .. key];
        BinaryPrimitives.WriteInt64BigEndian(entry, before ?? 0);
        var work = before is null ? 0 : writer.Remove(IndexTree.FieldExpiries, entry);
        BinaryPrimitives.WriteInt64BigEndian(entry, after ?? 0);
        return work + (after is null ? 0 : writer.Put(IndexTree.FieldExpiries, entry, []));
    }

    /// <summary>Updates the id and the expiry. Each version is null unless it is indexed.</summary>
    private long UpdateDocument(CollectionItem? before, CollectionItem? after)
    {
        if ((after ?? before) is not { } document) return 0;
        if (before is null) _id = ++content.LastId;
        var idKey = IndexContent.IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], document.Hash, _id);
        var id = idKey[sizeof(uint)..];
        var work = after is null
            ? writer.Remove(IndexTree.Ids, idKey) + writer.Remove(IndexTree.Documents, id)
            : before is null ? writer.Put(IndexTree.Ids, idKey, []) : 0;
        _unrecorded = after;

        var (old, next) = (before?.ExpireAt ?? Item.NoExpiry, after?.ExpireAt ?? Item.NoExpiry);
        if (old != next && old != Item.NoExpiry) work += SetNumber(IndexTree.Expiries, (ulong)old, isPresent: false);
        if (old != next && next != Item.NoExpiry) work += SetNumber(IndexTree.Expiries, (ulong)next, isPresent: true);
        return work;
    }

    /// <summary>Finds the changes of a field.</summary>
    private long Compare(IndexField field)
    {
        var work = field.Is(FieldOptions.IndexMissing) && _before.IsMissing(field) != _after.IsMissing(field)
            ? writer.Set(IndexTree.Missing, IndexContent.TermOf(field), new Posting(_id, _after.IsMissing(field) ? 1 : 0))
            : 1;
        var before = _before.Of(field);
        var after = _after.Of(field);
        if (field.Is(FieldOptions.NoIndex) || before.SequenceEqual(after)) return work;
        if (field.Kind == FieldKind.Vector)
        {
            var id = DocumentId.Append(stackalloc byte[DocumentId.Bytes], _id);
            var tree = IndexContent.TreeOf(field);
            return work + (after.IsEmpty ? writer.Remove(tree, id) : writer.Put(tree, id, after));
        }

        FieldTerms.Count(content.Definition, field, before, _changes, isAfter: false);
        FieldTerms.Count(content.Definition, field, after, _changes, isAfter: true);
        if (field.Kind == FieldKind.Text)
        {
            var count = _changes.CountAfter();
            content.WordCounts[field.Ordinal] += count.Total - _record.Counts[field.Ordinal].Total;
            _record.Counts[field.Ordinal] = count;
        }

        return work + (2L * (before.Length + after.Length));
    }

    /// <summary>Writes one change of a field.</summary>
    private long Apply(IndexField field, int change)
    {
        var (before, after) = _changes.CountsAt(change);
        if (field.Kind != FieldKind.Text) (before, after) = (Math.Min(before, 1), Math.Min(after, 1));
        return before == after ? 1
            : field.HasTerms ? writer.Set(IndexContent.TreeOf(field), _changes.TermAt(change), new Posting(_id, after))
            : SetNumber(IndexContent.TreeOf(field), IndexContent.NumberIn(_changes.TermAt(change)), isPresent: after > 0);
    }

    private long SetNumber(IndexTree tree, ulong number, bool isPresent)
    {
        var key = IndexContent.NumberKey(stackalloc byte[IndexContent.NumberKeyBytes], number, _id);
        return isPresent ? writer.Put(tree, key, []) : writer.Remove(tree, key);
    }
}
