using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Brings an index from one version of a document to the next. A document can have a million words, so the work can be interrupted; the
/// index is inconsistent meanwhile. An instance is reused for many documents, and has buffers only while it works on one.
/// </summary>
internal sealed class DocumentUpdate(IndexContent content, IIndexWriter writer, IndexWorkspace workspace)
{
    /// <summary>The cost of a document apart from its values, in elements.</summary>
    private const int DocumentCost = 100;

    /// <summary>The expiry by which the index hides a removed document from all queries, as it does an expired one.</summary>
    private const long HiddenExpiry = 0;

    private DocumentScratch? _scratch;
    private long _id;

    /// <summary>True if the update purges a document that <see cref="Hide"/> has hidden.</summary>
    private bool _isPurge;

    /// <summary>The versions that exceeded the <see cref="ReadingLimit"/>. The update has changed nothing yet.</summary>
    private (CollectionItem? Before, CollectionItem? After)? _unread;

    /// <summary>The document whose record is written at the end, when its words have been counted.</summary>
    private CollectionItem? _unrecorded;

    /// <summary>The field whose <see cref="Changes"/> are being applied, and the next of those.</summary>
    private int _field;
    private int _change;

    public bool IsDone => _unread is null && _scratch is null;

    /// <summary>The memory of an update that is not done.</summary>
    public long MemoryBytes => _scratch?.MemoryBytes ?? 0;

    private IndexDefinition Definition => content.Definition;

    private ReadingLimit Limit => workspace.Reading;

    private DocumentValues Before => _scratch!.Before;

    private DocumentValues After => _scratch!.After;

    private TermChanges Changes => _scratch!.Changes;

    private RecordBuilder Record => _scratch!.Record;

    /// <summary>Begins an update, and subtracts its work. The previous one must be done.</summary>
    /// <param name="before">The document as the index has it; null if it has not seen the key.</param>
    /// <param name="after">The current document; null if there is none.</param>
    public void Begin(CollectionItem? before, CollectionItem? after, ref long work)
    {
        if ((after ?? before) is not { } document) return;
        DocumentRecord previous = default;
        (_id, _isPurge) = (before is null ? 0 : content.IdOf(document.Key, document.Hash, out previous), false);
        if (!TryRead(before, after, ref work, out var failure)) return;
        if (_id != 0) Record.Begin(Definition, previous);
        else Record.BeginNew(Definition);
        if (_id == 0 && before is not null) work -= writer.Remove(IndexTree.Failures, NameTree.KeyOf(document.Key, []));
        if (failure is not null) work -= writer.Put(IndexTree.Failures, NameTree.KeyOf(document.Key, []), Encoding.UTF8.GetBytes(failure));
        work -= UpdateFieldExpiry(document.Key, before?.Times?.Soonest, after?.Times?.Soonest);
        work -= UpdateDocument(_id == 0 ? null : before, failure is null && !After.IsFilteredOut ? after : null);
    }

    /// <summary>Adds what a <see cref="LoadedIndex"/> lacks of a document that it has matched, and returns the work.</summary>
    public long Keep(CollectionItem document) => UpdateFieldExpiry(document.Key, before: null, document.Times?.Soonest);

    /// <summary>
    /// Takes a removed document from its key and hides it, in a few writes however long it is. The index is consistent afterwards, and at
    /// every point of the <see cref="BeginPurge"/> that must follow.
    /// </summary>
    /// <returns>The id of the document; 0 if the index had none for it, and nothing is left to do.</returns>
    public long Hide(CollectionItem document, ref long work)
    {
        Invariant.Holds(IsDone);
        _id = content.IdOf(document.Key, document.Hash, out _);
        work -= DocumentCost + UpdateFieldExpiry(document.Key, document.Times?.Soonest, after: null);
        work -= _id == 0
            ? writer.Remove(IndexTree.Failures, NameTree.KeyOf(document.Key, []))
            : writer.Remove(IndexTree.Ids, IndexContent.IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], document.Hash, _id))
                + UpdateExpiry(document.ExpireAt, HiddenExpiry);
        return _id;
    }

    /// <summary>Begins to remove the values of a hidden document, and subtracts its work. The previous update must be done.</summary>
    public void BeginPurge(long id, CollectionItem document, ref long work)
    {
        (_id, _isPurge) = (id, true);
        if (!TryRead(document, after: null, ref work, out _)) return;
        Invariant.Holds(content.Documents.TryGet(DocumentId.Append(stackalloc byte[DocumentId.Bytes], id), out var record));
        Record.Begin(Definition, new DocumentRecord(record));
    }

    /// <summary>Continues until the update is done or the work is used up.</summary>
    public void Continue(ref long work)
    {
        if (_unread is var (before, after))
        {
            if (Limit.Work < DocumentValues.WorkMax) Block(ref work);
            else if (work > 0 && _isPurge) BeginPurge(_id, before!, ref work);
            else if (work > 0) Begin(before, after, ref work);
        }

        while (_scratch is not null && work > 0)
        {
            var next = Changes.HasMoreParts ? _field : _field + 1;
            if (_change < Changes.Count) work -= Apply(Definition.Fields[_field], _change++);
            else if (next == Definition.Fields.Count) work -= End();
            else if (ExceedsLimit(Definition.Fields[next])) Block(ref work);
            else work -= Compare(Definition.Fields[_field = next]);
        }
    }

    /// <summary>Reads the values of both versions. Returns false if that must wait for a higher <see cref="ReadingLimit"/>.</summary>
    private bool TryRead(CollectionItem? before, CollectionItem? after, ref long work, out string? failure)
    {
        Invariant.Holds(_scratch is null);
        _scratch = workspace.RentScratch();
        _field = -1;
        _change = 0;
        if (_id != 0) Invariant.Holds(Before.ReadIndexed(Definition, before!, Limit.Work) is null || Before.IsCutShort);
        failure = after is null || Before.IsCutShort ? null : After.Read(Definition, after, Limit.Work, Limit.MemoryBytes);
        content.DependsOnMemory |= After.PeakBytes > DocumentMemory.BytesMin;
        _unread = Before.IsCutShort || After.IsCutShort ? (before, after) : null;
        if (_unread is null)
        {
            work -= Before.Work + After.Work + DocumentCost;
            return true;
        }

        ReturnScratch();
        Block(ref work);
        return false;
    }

    private void ReturnScratch()
    {
        workspace.Return(_scratch!);
        (_scratch, _unrecorded) = (null, null);
    }

    /// <summary>Returns true if a field has changed so much that comparing its versions must wait for a higher limit.</summary>
    private bool ExceedsLimit(IndexField field) =>
        Limit.Work < DocumentValues.WorkMax && IndexingWeight.WorstOfChange(Definition, field, Before, After) > Limit.Work;

    private void Block(ref long work) => (Limit.IsBlocking, work) = (true, Math.Min(work, 0));

    // The following methods return their work.
    private long End()
    {
        var id = DocumentId.Append(stackalloc byte[DocumentId.Bytes], _id);
        var work = _isPurge ? writer.Remove(IndexTree.Documents, id) + UpdateExpiry(HiddenExpiry, Item.NoExpiry)
            : _unrecorded is null ? 0
            : writer.Put(IndexTree.Documents, id, Record.RecordOf(Definition, _unrecorded, After));
        ReturnScratch();
        return work;
    }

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
        return work + UpdateExpiry(before?.ExpireAt ?? Item.NoExpiry, after?.ExpireAt ?? Item.NoExpiry);
    }

    private long UpdateExpiry(long old, long next)
    {
        var work = old != next && old != Item.NoExpiry ? SetNumber(IndexTree.Expiries, (ulong)old, isPresent: false) : 0;
        return work + (old != next && next != Item.NoExpiry ? SetNumber(IndexTree.Expiries, (ulong)next, isPresent: true) : 0);
    }

    /// <summary>Finds the changes of a field, or the next part of them.</summary>
    private long Compare(IndexField field)
    {
        var isFirstPart = !Changes.HasMoreParts;
        Changes.BeginPart(workspace.TermBytes);
        _change = 0;
        var work = isFirstPart && field.Is(FieldOptions.IndexMissing) && Before.IsMissing(field) != After.IsMissing(field)
            ? writer.Set(IndexTree.Missing, IndexContent.TermOf(field), new Posting(_id, After.IsMissing(field) ? 1 : 0))
            : 1;
        var before = Before.Of(field);
        var after = After.Of(field);
        if (field.Is(FieldOptions.NoIndex) || Before.HasSame(field, After)) return work;
        if (field.Kind == FieldKind.Vector)
        {
            var id = DocumentId.Append(stackalloc byte[DocumentId.Bytes], _id);
            var tree = IndexContent.TreeOf(field);
            return work + (after.IsEmpty ? writer.Remove(tree, id) : writer.Put(tree, id, after));
        }

        while (true)
        {
            FieldTerms.Count(Definition, field, before, Changes, isAfter: false);
            FieldTerms.Count(Definition, field, after, Changes, isAfter: true);
            if (!Changes.HasOverflowed) break;
            Changes.Halve();
        }

        if (field.Kind == FieldKind.Text) CountWords(field, isFirstPart);
        return work + (2L * (before.Length + after.Length));
    }

    private void CountWords(IndexField field, bool isFirstPart)
    {
        ref var count = ref Record.Counts[field.Ordinal];
        var (earlier, part) = (isFirstPart ? default : count, Changes.CountAfter());
        content.WordCounts[field.Ordinal] += earlier.Total + part.Total - count.Total;
        count = new WordCount(earlier.Total + part.Total, Math.Max(earlier.Most, part.Most));
    }

    /// <summary>Writes one change of a field.</summary>
    private long Apply(IndexField field, int change)
    {
        var (before, after) = Changes.CountsAt(change);
        if (field.Kind != FieldKind.Text) (before, after) = (Math.Min(before, 1), Math.Min(after, 1));
        var work = before == after ? 1
            : field.HasTerms ? writer.Set(IndexContent.TreeOf(field), Changes.TermAt(change), new Posting(_id, after))
            : SetNumber(IndexContent.TreeOf(field), IndexContent.NumberIn(Changes.TermAt(change)), isPresent: after > 0);
        return Definition.HasDocumentLanguages && Definition.Stems(field) ? work + UpdateForeignForm(field, change) : work;
    }

    private long UpdateForeignForm(IndexField field, int change)
    {
        var (before, after) = Changes.CountsAt(change);
        var old = before > 0 ? Before.ForeignStemmer : null;
        var next = after > 0 ? After.ForeignStemmer : null;
        if (old == next && before == after) return 0;
        var word = Changes.TermAt(change);
        long work = (old?.ExtraCost ?? 0) + (next?.ExtraCost ?? 0);
        if (old != next && ForeignForms.TermOf(Definition, field, old, word) is { } removed)
            work += writer.Set(IndexTree.ForeignForms, removed, new Posting(_id, Frequency: 0));
        if (ForeignForms.TermOf(Definition, field, next, word) is { } added)
            work += writer.Set(IndexTree.ForeignForms, added, new Posting(_id, after));
        return work;
    }

    private long SetNumber(IndexTree tree, ulong number, bool isPresent)
    {
        var key = IndexContent.NumberKey(stackalloc byte[IndexContent.NumberKeyBytes], number, _id);
        return isPresent ? writer.Put(tree, key, []) : writer.Remove(tree, key);
    }
}
