using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// What one query reads: an index as of the snapshot's time, and its documents. Expired keys and fields stay in the index until the log
/// removes them, so the reader takes them out (rule R14). A removed document that the index has not purged yet counts as expired.
/// </summary>
/// <remarks>
/// A query in the log must cost the same on every server and in every release. All charges therefore follow from the documents and the
/// query, and never from ids or from the way in which a result was found.
/// </remarks>
internal sealed class IndexReader
{
    /// <summary>The cost of a descent through a tree, in elements.</summary>
    public const int SeekCost = 32;

    /// <summary>The cost of reading the next element of a tree.</summary>
    public const int StepCost = 2;

    /// <summary>The cost of an id that is collected, and then sorted.</summary>
    public const int SortCost = 8;

    /// <summary>The cost of indexing one byte of a document.</summary>
    public const int IndexingCost = 2;

    private const int LoadCost = 64;

    /// <summary>The room for indexing hashes without their expired fields.</summary>
    private const int ScratchBytesMax = 4 * 1024 * 1024;

    private readonly IndexSnapshot _snapshot;

    /// <summary>The ids of the documents that have expired, in ascending order.</summary>
    private readonly List<long> _expired = [];

    /// <summary>Finds the keys of documents for <see cref="Slots"/>.</summary>
    private IdCursor? _records;

    public IndexReader(IndexSnapshot snapshot, WorkBudget budget)
    {
        _snapshot = snapshot;
        Budget = budget;
        Content = snapshot.Content!;
        if (CountDue(Content[IndexTree.FieldExpiries]) is > 0 and var hashes) Content = WithoutExpiredFields(hashes);
        var keys = CountDue(Content[IndexTree.Expiries]);
        if (keys == 0 || !budget.Visit(keys * SortCost)) return;
        for (var due = Content[IndexTree.Expiries].First; _expired.Count < keys; due.MoveNext()) _expired.Add(DocumentId.In(due.Key));
        _expired.Sort();
    }

    public IndexContent Content { get; }

    public IndexDefinition Definition => Content.Definition;

    public WorkBudget Budget { get; }

    public QueryContext Context { get; set; } = QueryContext.Default;

    /// <summary>Null in the log, where all servers must find the same neighbours.</summary>
    public GraphCache? Graphs => Context.Local?.Graphs;

    public KeyComparer Comparer => _snapshot.Listed!.Index.Comparer;

    /// <summary>In a shard's part of a query, the documents of other hash slots are hidden (rule S8). Null for all slots.</summary>
    public SlotSet? Slots { get; init; }

    /// <summary>The number of documents, without the expired ones, in all slots.</summary>
    public long DocumentCount => Content.Documents.Count - _expired.Count;

    /// <summary>Returns the cost of visiting some elements of a tree in ascending order, by scanning it or by seeking each.</summary>
    public static long CostOfVisiting(long wanted, long all, int stepCost = StepCost) => Math.Min(wanted * SeekCost, all * stepCost);

    /// <summary>Returns the ids of the documents that match, in ascending order.</summary>
    public List<long> Find(QueryNode query)
    {
        query.Bind(this);
        var isAffordable = Budget.Visit(query.CostFor(Content.Documents.Count)) && Budget.Allocate(query.Size * sizeof(long))
            && Budget.Hold(sizeof(long) * Math.Max(0, query.IdsHeldFor(Content.Documents.Count) - query.Size));
        return isAffordable ? WithoutHidden(query.Filter(this, null)) : [];
    }

    /// <summary>Returns true if a document has expired, or is not in <see cref="Slots"/>.</summary>
    public bool IsHidden(long id) => _expired.BinarySearch(id) >= 0 || (Slots is not null && !IsInSlots(id));

    public List<long> WithoutHidden(List<long> ids)
    {
        var live = _expired.Count == 0 ? ids : IdLists.Except(ids, _expired);
        if (Slots is null) return live;
        return Budget.Visit(CostOfVisiting(live.Count, Content.Documents.Count)) ? live.FindAll(IsInSlots) : [];
    }

    /// <summary>Returns the ids of all documents, including the expired ones.</summary>
    public List<long> AllIds()
    {
        var ids = new List<long>((int)Content.Documents.Count);
        for (var cursor = Content.Documents.First; cursor.IsFound; cursor.MoveNext()) ids.Add(DocumentId.In(cursor.Key));
        return ids;
    }

    /// <summary>Returns the id of a key; 0 if it is not in the index.</summary>
    public long IdOf(ReadOnlySpan<byte> key) => Content.IdOf(key, _snapshot.Table.Hash(key), out _);

    /// <summary>Returns a document that the query has found, without its expired fields.</summary>
    public CollectionItem Load(ReadOnlySpan<byte> key)
    {
        var document = _snapshot.Load(key, Budget);
        Budget.Scan(key.Length);
        var copiedBytesMax = Context.MayLoadDocuments ? DataFileFormat.SeparateBytesMax : Page.OnlyPageBytesMax;
        Budget.Visit(LoadCost + (Math.Min(document.Elements.Bytes, copiedBytesMax) / Limits.ElementBytes));
        return (CollectionItem)document.AsOf(_snapshot.ExpiryTime)!;
    }

    private bool IsInSlots(long id)
    {
        var records = _records ?? new IdCursor(Content.Documents);
        var key = records.TryFind(id) ? new DocumentRecord(records.Value.Span).Key : [];
        _records = records;
        return Budget.Scan(key.Length) && Slots!.Contains(HashSlot.Of(key));
    }

    /// <summary>Counts the elements that are due, in a tree whose keys begin with a time.</summary>
    private long CountDue(Tree times)
    {
        Span<byte> later = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(later, _snapshot.ExpiryTime + 1);
        return times.IsEmpty ? 0 : times.CountBefore(later);
    }

    /// <summary>Returns a private version of the index, in which the first hashes with expiring fields are indexed without those.</summary>
    private IndexContent WithoutExpiredFields(long hashes)
    {
        // All of it is charged first, so that a query which cannot afford it is refused quickly.
        var (before, after, bytesMax) = (new DocumentValues(), new DocumentValues(), _snapshot.Listed!.Index.DocumentBytesMax);
        foreach (var (stored, live) in ExpiringHashes(hashes))
        {
            if (!Budget.Visit((16 * SeekCost) + (IndexingCost * _snapshot.Listed!.Index.Weight.OfReading(stored.Elements.Bytes)))) break;
            before.ReadIndexed(Definition, stored, DocumentValues.WorkMax);
            if (live is null) after.Clear();
            else after.Read(Definition, live, DocumentValues.WorkMax, bytesMax);
            Budget.Visit(IndexingCost * IndexingWeight.WorstOfChange(Definition, before, after));
        }

        if (Budget.IsExhausted) return Content;
        var (content, work) = (Content.Clone(), long.MaxValue);
        var workspace = new IndexWorkspace(Comparer, new PagePool()) { BytesMax = ScratchBytesMax, Reading = { MemoryBytes = bytesMax } };
        var update = new DocumentUpdate(content, new DirectWriter(content, writer: null), workspace);
        foreach (var (stored, live) in ExpiringHashes(hashes))
        {
            update.Begin(stored, live, ref work);
            update.Continue(ref work);
        }

        return content;
    }

    /// <summary>Returns the first hashes with expiring fields, each with and without the fields that have expired.</summary>
    private IEnumerable<(CollectionItem Stored, CollectionItem? Live)> ExpiringHashes(long count)
    {
        for (var due = Content[IndexTree.FieldExpiries].First; count-- > 0; due.MoveNext())
        {
            var stored = _snapshot.Load(due.Key[sizeof(long)..]);
            yield return (stored, (CollectionItem?)stored.AsOf(_snapshot.ExpiryTime));
        }
    }
}
