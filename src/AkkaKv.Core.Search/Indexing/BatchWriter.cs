using System.Runtime.InteropServices;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Collects the additions for the new documents of a build, and then applies them tree by tree. A page or a term is then written once for
/// thousands of documents.
/// </summary>
internal sealed class BatchWriter(IndexContent content, IndexWorkspace workspace) : IIndexWriter
{
    /// <summary>The share of a limit from which a batch <see cref="IsNearlyFull"/>.</summary>
    public const double NearlyFull = 0.75;

    /// <summary>The work of applying a full batch, in elements. Each tree's part is done in one piece.</summary>
    private const long WorkMax = 8_000_000;

    private const int AddCost = 10;

    /// <summary>The cost of merging one element into a tree.</summary>
    private const int MergeCost = 50;

    /// <summary>The memory of an element or a posting apart from its key and value, with the spare capacity of the buffers.</summary>
    private const int ChangeBytes = 40;

    /// <summary>The memory of a term's list, and of its places in the collections.</summary>
    private const int ListBytes = 256;

    /// <summary>The memory of one tree's empty buffers. It matters when thousands of indexes have a batch.</summary>
    private const int TreeBytes = 1024;

    private readonly Changes?[] _changes = new Changes?[content.TreeCount];
    private long _work;
    private long _bytes;
    private int _changedTrees;
    private int _nextTree;

    /// <summary>The most bytes of pages that applying one tree's changes copies. The old pages are alive until that ends.</summary>
    private long _copiedBytes;

    public long MemoryBytes => _bytes + (TreeBytes * _changedTrees);

    public bool IsEmpty => _work == 0;

    /// <summary>True if the batch should be applied at the next convenient point.</summary>
    public bool IsNearlyFull => Exceeds(NearlyFull) || IsFull;

    /// <summary>True if the batch takes no more changes until it has been applied.</summary>
    public bool IsFull => Exceeds(1) || _nextTree > 0;

    public long Put(IndexTree tree, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var changes = ChangesOf(tree, MergeCost + key.Length + (value.Length / 2), ChangeBytes + (2L * (key.Length + value.Length)));
        changes.Edit.Put(key, value);

        // A key that is only an id is higher than all others, and so changes the last page.
        if (key.Length > DocumentId.Bytes) CountPage(tree, changes);
        return AddCost;
    }

    public long Remove(IndexTree tree, ReadOnlySpan<byte> key) => throw new InvariantException("A new document has nothing to remove.");

    public long Set(IndexTree tree, ReadOnlySpan<byte> term, Posting posting)
    {
        var changes = ChangesOf(tree, AddCost, ChangeBytes);
        ref var postings = ref CollectionsMarshal.GetValueRefOrAddDefault(changes.PostingsByTerm, term, out var exists);
        if (!exists)
        {
            ChangesOf(tree, DirectWriter.WriteCost + term.Length, ListBytes + (4L * term.Length));
            changes.Lists.Add((term.ToArray(), postings = []));
            CountPage(tree, changes);
        }

        postings!.Add(posting);
        return AddCost;
    }

    /// <summary>Applies the changes, until the batch is empty or the work is used up.</summary>
    public void Apply(ref long work)
    {
        for (; !IsEmpty && work > 0; _nextTree++)
        {
            if (_changes[_nextTree] is not { } changes) continue;
            using TreeEdit edit = changes.Edit, forms = new(changes: 16);
            ref var tree = ref content[(IndexTree)_nextTree];
            foreach (var (term, postings) in changes.Lists)
            {
                var before = PostingLists.Append(tree, term, postings, edit);
                content.Count(term.Length, before, before + postings.Count);
                if (before == 0 && Stems.KeyOf(content, (IndexTree)_nextTree, term) is { } form) forms.Put(form, []);
            }

            tree = edit.ApplyTo(tree);
            content[IndexTree.Stems] = forms.ApplyTo(content[IndexTree.Stems]);
            _changes[_nextTree] = null;
            _changedTrees--;
            _work -= changes.Work;
            work -= changes.Work;
        }

        if (IsEmpty)
        {
            _nextTree = 0;
            _bytes = 0;
            _copiedBytes = 0;
        }
    }

    private bool Exceeds(double share) => _work > share * WorkMax || _bytes > share * workspace.BatchBytes
        || _copiedBytes > share * workspace.CopiedPageBytes;

    private void CountPage(IndexTree tree, Changes changes) =>
        _copiedBytes = Math.Max(_copiedBytes, Math.Min(content[tree].Bytes, ++changes.Pages * Page.BytesMax));

    private Changes ChangesOf(IndexTree tree, long work, long bytes)
    {
        Invariant.Holds(_nextTree == 0);
        if (_changes[(int)tree] is null) _changedTrees++;
        var changes = _changes[(int)tree] ??= new Changes(workspace.Comparer);
        changes.Work += work;
        (_work, _bytes) = (_work + work, _bytes + bytes);
        return changes;
    }

    private sealed class Changes(KeyComparer comparer)
    {
        public TreeEdit Edit { get; } = new(changes: 16);

        public List<(byte[] Term, List<Posting> Postings)> Lists { get; } = [];

        public Dictionary<byte[], List<Posting>>.AlternateLookup<ReadOnlySpan<byte>> PostingsByTerm { get; } =
            comparer.NewMap<List<Posting>>();

        public long Work { get; set; }

        /// <summary>The most pages that the changes replace.</summary>
        public long Pages { get; set; }
    }
}
