using System.Runtime.InteropServices;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Collects the additions for the new documents of a build, and then applies them tree by tree. A page or a term is then written once for
/// thousands of documents.
/// </summary>
internal sealed class BatchWriter(IndexContent content, KeyComparer comparer) : IIndexWriter
{
    /// <summary>The work of applying a full batch, in elements. Each tree's part is done in one piece.</summary>
    private const long WorkMax = 8_000_000;

    private const int AddCost = 10;

    /// <summary>The cost of merging one element into a tree.</summary>
    private const int MergeCost = 50;

    private readonly Changes?[] _changes = new Changes?[content.TreeCount];
    private long _work;
    private int _nextTree;

    public bool IsEmpty => _work == 0;

    /// <summary>True if the batch should be applied at the next convenient point.</summary>
    public bool IsNearlyFull => _work >= WorkMax * 3 / 4 || IsFull;

    /// <summary>True if the batch takes no more changes until it has been applied.</summary>
    public bool IsFull => _work >= WorkMax || _nextTree > 0;

    public long Put(IndexTree tree, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ChangesOf(tree, MergeCost + key.Length + (value.Length / 2)).Edit.Put(key, value);
        return AddCost;
    }

    public long Remove(IndexTree tree, ReadOnlySpan<byte> key) => throw new InvariantException("A new document has nothing to remove.");

    public long Set(IndexTree tree, ReadOnlySpan<byte> term, Posting posting)
    {
        var changes = ChangesOf(tree, AddCost);
        ref var postings = ref CollectionsMarshal.GetValueRefOrAddDefault(changes.PostingsByTerm, term, out var exists);
        if (!exists) ChangesOf(tree, DirectWriter.WriteCost + term.Length).Lists.Add((term.ToArray(), postings = []));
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
            (_changes[_nextTree], _work, work) = (null, _work - changes.Work, work - changes.Work);
        }

        if (IsEmpty) _nextTree = 0;
    }

    private Changes ChangesOf(IndexTree tree, long work)
    {
        var changes = _changes[(int)tree] ??= new Changes(comparer);
        changes.Work += work;
        _work += work;
        return changes;
    }

    private sealed class Changes(KeyComparer comparer)
    {
        public TreeEdit Edit { get; } = new(changes: 16);

        public List<(byte[] Term, List<Posting> Postings)> Lists { get; } = [];

        public Dictionary<byte[], List<Posting>>.AlternateLookup<ReadOnlySpan<byte>> PostingsByTerm { get; } =
            comparer.NewMap<List<Posting>>();

        public long Work { get; set; }
    }
}
