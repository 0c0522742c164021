using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Removes the <see cref="IndexContent.Unmatched"/> documents from an index. Their values are unknown, so it reads all trees. Other
/// documents may be updated between its steps.
/// </summary>
internal sealed class UnmatchedSweep(IndexContent content, DirectWriter writer)
{
    /// <summary>The cost of looking at one id, in elements.</summary>
    private const int IdCost = 2;

    /// <summary>Counts down, because the other trees refer to <see cref="IndexTree.Documents"/>.</summary>
    private IndexTree _tree = (IndexTree)(content.TreeCount - 1);

    /// <summary>
    /// The last key that has been swept; null at the start of a tree. The next key would not do: a write may split that block of postings,
    /// and so give half of them a lower key.
    /// </summary>
    private byte[]? _swept;

    /// <summary>Continues until the work is used up. At the end, <see cref="IndexContent.Unmatched"/> is null.</summary>
    public void Continue(ref long work)
    {
        var ids = content.Unmatched!;
        while (work > 0 && ids.Count > 0)
        {
            var hasIds = _tree is not (IndexTree.Failures or IndexTree.FieldExpiries or IndexTree.Stems);
            if (hasIds && TryAdvance(ids, ref work)) continue;
            Invariant.Holds(_tree != IndexTree.Documents);
            (_tree, _swept) = (_tree - 1, null);
        }

        if (ids.Count == 0) content.Unmatched = null;
    }

    /// <summary>Returns the first id of a block that is in a set; 0 if there is none.</summary>
    private static long FirstOf(PostingBlock block, IdSet ids, ref long work)
    {
        foreach (var posting in block)
        {
            work -= IdCost;
            if (ids.Contains(posting.Id)) return posting.Id;
        }

        return 0;
    }

    /// <summary>Reads the tree up to the next removal, which invalidates the cursor. Returns false at the end of the tree.</summary>
    private bool TryAdvance(IdSet ids, ref long work)
    {
        var hasPostings = content.HasPostings(_tree);
        var element = _swept is null ? content[_tree].First : content[_tree].Find(_swept);
        if (_swept is not null) element.MoveNext();
        for (; element.IsFound; element.MoveNext())
        {
            work -= IdCost;
            var id = hasPostings ? FirstOf(PostingLists.PostingsAt(element), ids, ref work) : DocumentId.In(element.Key);
            var isUnmatched = ids.Contains(id);
            if (!isUnmatched && work > 0) continue;
            _swept = element.Key.ToArray();
            if (isUnmatched && hasPostings) work -= writer.Set(_tree, PostingLists.TermIn(_swept), new Posting(id, Frequency: 0), ids);
            else if (isUnmatched) work -= Remove(element, ids);
            return true;
        }

        return false;
    }

    private long Remove(in TreeCursor element, IdSet ids)
    {
        if (_tree == IndexTree.Documents)
        {
            content.CountWords(new DocumentRecord(element.Value), sign: -1);
            ids.Remove(DocumentId.In(element.Key));
        }

        // The path to the element is in the CPU's cache.
        return writer.Remove(_tree, _swept) / 4;
    }
}
