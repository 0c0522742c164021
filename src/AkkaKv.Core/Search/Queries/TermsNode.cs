using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Matches the documents that have one of some terms. Unlike Redis, it expands a pattern to all its terms, however many.</summary>
internal abstract class PostingsNode : QueryNode
{
    private const int ListBytes = 96;

    private readonly List<(Tree Lists, byte[] Term, long Count)> _lists = [];

    public sealed override void Bind(IndexReader reader)
    {
        AddLists(reader);
        Size = Math.Min(_lists.Sum(static list => list.Count), reader.Content.Documents.Count);
    }

    public sealed override long CostFor(long candidates) => _lists.Sum(list =>
        IndexReader.SeekCost + IndexReader.CostOfVisiting(candidates, list.Count)
        + (_lists.Count > 1 ? IndexReader.SortCost * Math.Min(candidates, list.Count) : 0));

    public sealed override List<long> Filter(IndexReader reader, List<long>? candidates)
    {
        var union = new IdUnion();
        foreach (var (lists, term, count) in _lists)
        {
            var isProbed = candidates is not null && (long)candidates.Count * IndexReader.SeekCost < count * IndexReader.StepCost;
            union.Add(isProbed ? candidates!.FindAll(id => Has(lists, term, id)) : IdLists.Intersect(Read(lists, term, count), candidates));
        }

        return union.ToList();
    }

    protected abstract void AddLists(IndexReader reader);

    /// <summary>Adds the lists of the terms that match a pattern.</summary>
    protected void Add(IndexReader reader, Tree lists, TermPattern pattern)
    {
        if (!reader.Budget.Visit(IndexReader.SeekCost) || !reader.Budget.Scan(pattern.Text.Length)) return;
        if (pattern.Kind == PatternKind.Exact)
        {
            if (PostingLists.CountOf(lists, pattern.Text) is > 0 and var count) _lists.Add((lists, pattern.Text, count));
            return;
        }

        var start = pattern.Start;
        for (var block = PostingLists.Seek(lists, start, id: 0); block.IsFound && block.Key.StartsWith(start); block.MoveNext())
        {
            PostingLists.MoveToLast(ref block);
            var term = PostingLists.TermAt(block);
            if (!reader.Budget.Visit(2 * IndexReader.StepCost)) return;
            if (pattern.Matches(term, reader.Budget) && reader.Budget.Allocate(ListBytes + term.Length))
                _lists.Add((lists, term.ToArray(), PostingLists.CountAt(block)));
        }
    }

    private static List<long> Read(Tree lists, byte[] term, long count)
    {
        var ids = new List<long>((int)count);
        for (var block = PostingLists.Seek(lists, term, id: 0); ids.Count < count; block.MoveNext())
            foreach (var posting in PostingLists.PostingsAt(block)) ids.Add(posting.Id);
        return ids;
    }

    private static bool Has(Tree lists, byte[] term, long id)
    {
        foreach (var posting in PostingLists.PostingsAt(PostingLists.Seek(lists, term, id)))
            if (posting.Id >= id) return posting.Id == id;
        return false;
    }
}

/// <summary>Matches words in TEXT fields, or tags in a TAG field.</summary>
internal sealed class TermsNode(IReadOnlyList<IndexField> fields, TermPattern pattern) : PostingsNode
{
    protected override void AddLists(IndexReader reader)
    {
        for (var i = 0; i < fields.Count && !reader.Budget.IsExhausted; i++) Add(reader, reader.Content[fields[i]], pattern);
    }
}

/// <summary>Matches the documents that lack a field.</summary>
internal sealed class MissingNode(IndexField field) : PostingsNode
{
    protected override void AddLists(IndexReader reader) =>
        Add(reader, reader.Content[IndexTree.Missing], new TermPattern(PatternKind.Exact, IndexContent.MissingTermOf(field)));
}
