using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Receives the changes of a <see cref="DocumentUpdate"/>. Each method returns its work, in elements.</summary>
internal interface IIndexWriter
{
    long Put(IndexTree tree, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    long Remove(IndexTree tree, ReadOnlySpan<byte> key);

    /// <summary>Adds or changes a posting, or removes it if its frequency is 0.</summary>
    long Set(IndexTree tree, ReadOnlySpan<byte> term, Posting posting);
}

/// <summary>Applies each change at once.</summary>
/// <param name="writer">Changes the trees in place; null to copy the changed paths.</param>
internal sealed class DirectWriter(IndexContent content, TreeWriter? writer) : IIndexWriter
{
    /// <summary>The cost of one write to a large tree, in elements.</summary>
    public const int WriteCost = 200;

    public long Put(IndexTree tree, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        content[tree] = content[tree].Put(key, value, WriterOf(tree));
        return WriteCost;
    }

    public long Remove(IndexTree tree, ReadOnlySpan<byte> key)
    {
        content[tree] = content[tree].Remove(key, WriterOf(tree));
        return WriteCost;
    }

    public long Set(IndexTree tree, ReadOnlySpan<byte> term, Posting posting) => Set(tree, term, posting, removed: null);

    /// <param name="removed">See <see cref="PostingLists.Set"/>.</param>
    public long Set(IndexTree tree, ReadOnlySpan<byte> term, Posting posting, IdSet? removed)
    {
        var (before, after) = PostingLists.Set(ref content[tree], term, posting, writer, removed);
        content.Count(term.Length, before, after);
        if (Math.Sign(before) == Math.Sign(after) || Stems.KeyOf(content, tree, term) is not { } form) return WriteCost;
        return WriteCost + (after == 0 ? Remove(IndexTree.Stems, form) : Put(IndexTree.Stems, form, []));
    }

    /// <summary>Returns null for an HNSW field. Its graph keeps references to the pages, so they must not change in place.</summary>
    private TreeWriter? WriterOf(IndexTree tree) => content.FieldOf(tree)?.Vector?.Algorithm == VectorAlgorithm.Hnsw ? null : writer;
}
