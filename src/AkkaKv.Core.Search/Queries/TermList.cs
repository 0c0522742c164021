using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>The documents that have one term in one field.</summary>
/// <param name="Lists">The tree of <see cref="PostingLists"/> that has the term.</param>
internal readonly record struct TermList(IndexField Field, Tree Lists, byte[] Term, long Count)
{
    /// <summary>The term as the documents have it, which differs for one of the <see cref="ForeignForms"/>.</summary>
    public byte[] Word { get; init; } = Term;

    /// <summary>Returns true if it is cheaper to look some documents up than to read the list.</summary>
    public bool IsProbedFor(long documents) => documents * IndexReader.SeekCost < Count * IndexReader.StepCost;

    public List<long> ReadIds()
    {
        var ids = new List<long>((int)Count);
        for (var block = PostingLists.Seek(Lists, Term, id: 0); ids.Count < Count; block.MoveNext())
            foreach (var posting in PostingLists.PostingsAt(block)) ids.Add(posting.Id);
        return ids;
    }

    /// <summary>Returns how often a document has the term.</summary>
    public int FrequencyIn(long id)
    {
        foreach (var posting in PostingLists.PostingsAt(PostingLists.Seek(Lists, Term, id)))
            if (posting.Id >= id) return posting.Id == id ? posting.Frequency : 0;
        return 0;
    }

    /// <summary>Visits the postings of some documents, in ascending order.</summary>
    public void Visit(List<long> ids, Action<Posting> visit)
    {
        if (IsProbedFor(ids.Count))
        {
            foreach (var id in ids)
                if (FrequencyIn(id) is > 0 and var frequency) visit(new Posting(id, frequency));
            return;
        }

        var (read, at) = (0L, 0);
        for (var block = PostingLists.Seek(Lists, Term, id: 0); read < Count; block.MoveNext())
        {
            foreach (var posting in PostingLists.PostingsAt(block))
            {
                read++;
                if (IdLists.TryAdvance(ids, ref at, posting.Id)) visit(posting);
            }
        }
    }
}
