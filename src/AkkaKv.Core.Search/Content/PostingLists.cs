using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// A tree that lists the documents of each term. A list is cut into <see cref="PostingBlock"/>s. The key of a block is the term, a zero
/// byte, and the highest id that the block may hold, so one descent finds the block of any document. The last block of a term may hold any
/// id, and begins with the length of the whole list. A new document has the highest id, and so changes only that block.
/// </summary>
internal static class PostingLists
{
    private const int BlockPostingsMax = 48;

    /// <summary>A shorter block is merged into the next one.</summary>
    private const int BlockPostingsMin = BlockPostingsMax / 3;

    private const int SuffixBytes = 1 + DocumentId.Bytes;
    private const int StackKeyBytes = 128;
    private const int ValueBytesMax = Varint.BytesMax + (BlockPostingsMax * PostingBlock.PostingBytesMax);

    /// <summary>Estimates the bytes of lists. A posting takes one to four, depending on the ids, and a share of its block's key.</summary>
    public static long BytesOf(long terms, long termBytes, long postings) => termBytes + (terms * (SuffixBytes + 4)) + (3 * postings);

    public static ReadOnlySpan<byte> TermAt(in TreeCursor block) => TermIn(block.Key);

    public static ReadOnlySpan<byte> TermIn(ReadOnlySpan<byte> key) => key[..^SuffixBytes];

    /// <summary>Returns true if a cursor is at a block of a term.</summary>
    public static bool IsOf(in TreeCursor block, ReadOnlySpan<byte> term) => block.IsFound && TermAt(block).SequenceEqual(term);

    public static bool IsLast(in TreeCursor block) => DocumentId.In(block.Key) == DocumentId.Max;

    /// <summary>Returns the length of a list from its last block.</summary>
    public static long CountAt(in TreeCursor last)
    {
        var value = last.Value;
        Invariant.Holds(Varint.TryRead(ref value, out var count));
        return (long)count;
    }

    public static PostingBlock PostingsAt(in TreeCursor block) =>
        new(IsLast(block) ? block.Value[Varint.LengthOf((ulong)CountAt(block))..] : block.Value);

    /// <summary>Returns the block for a posting. For an unknown term, it is the first block of the next one, or none.</summary>
    public static TreeCursor Seek(Tree tree, scoped ReadOnlySpan<byte> term, long id)
    {
        var cursor = tree.Find(KeyOf(term, id, stackalloc byte[StackKeyBytes]));
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    /// <summary>Returns the number of documents that have a term.</summary>
    public static long CountOf(Tree tree, ReadOnlySpan<byte> term) =>
        Seek(tree, term, DocumentId.Max) is var last && IsOf(last, term) ? CountAt(last) : 0;

    /// <summary>Moves from any block of a term to its last one.</summary>
    public static void MoveToLast(ref TreeCursor block)
    {
        if (!IsLast(block)) block = Seek(block.Tree, TermAt(block), DocumentId.Max);
    }

    /// <summary>Adds or changes a posting, or removes it if its frequency is 0.</summary>
    /// <param name="removed">Further ids to remove, from the block of the posting only.</param>
    /// <returns>The length of the list before and after.</returns>
    public static (long Before, long After) Set(
        ref Tree tree, ReadOnlySpan<byte> term, Posting posting, TreeWriter? writer, IdSet? removed = null)
    {
        Span<Posting> postings = stackalloc Posting[BlockPostingsMax + BlockPostingsMin];
        var block = Seek(tree, term, posting.Id);
        var isKnown = IsOf(block, term);
        var read = isKnown ? Read(block, postings) : 0;
        var length = Replace(postings, read, posting);
        if (removed is not null) length = RemoveAll(postings[..length], removed);
        var growth = length - read;
        if (isKnown && !IsLast(block) && length < BlockPostingsMin)
        {
            tree = writer?.Remove(ref block) ?? block.Remove();
            block = Seek(tree, term, posting.Id);
            length += Read(block, postings[length..]);
        }

        var bound = isKnown ? DocumentId.In(block.Key) : DocumentId.Max;
        var before = !isKnown ? 0 : bound == DocumentId.Max ? CountAt(block) : CountOf(tree, term);
        var after = before + growth;

        // Appended postings leave full blocks behind.
        var front = length <= BlockPostingsMax ? 0 : postings[length - 1] == posting && bound == DocumentId.Max ? length - 1 : length / 2;
        if (after == 0) tree = !isKnown ? tree : writer?.Remove(ref block) ?? block.Remove();
        else tree = Put(tree, isKnown ? block : default, term, bound, after, postings[front..length], writer);
        if (front > 0) tree = Put(tree, default, term, postings[front - 1].Id, after, postings[..front], writer);
        if (bound == DocumentId.Max || growth == 0) return (before, after);

        block = Seek(tree, term, DocumentId.Max);
        tree = Put(tree, block, term, DocumentId.Max, after, postings[..Read(block, postings)], writer);
        return (before, after);
    }

    /// <summary>Records the edits that add postings with higher ids than any in a list, and returns its previous length.</summary>
    public static long Append(Tree tree, ReadOnlySpan<byte> term, List<Posting> added, TreeEdit edit)
    {
        var last = Seek(tree, term, DocumentId.Max);
        var before = IsOf(last, term) ? CountAt(last) : 0;
        Span<Posting> block = stackalloc Posting[BlockPostingsMax];
        Span<byte> key = stackalloc byte[StackKeyBytes];
        Span<byte> value = stackalloc byte[ValueBytesMax];
        var length = before == 0 ? 0 : Read(last, block);
        foreach (var posting in added)
        {
            if (length == block.Length)
            {
                edit.Put(KeyOf(term, block[^1].Id, key), ValueOf(block[^1].Id, count: 0, block, value));
                length = 0;
            }

            block[length++] = posting;
        }

        edit.Put(KeyOf(term, DocumentId.Max, key), ValueOf(DocumentId.Max, before + added.Count, block[..length], value));
        return before;
    }

    private static int Read(in TreeCursor block, Span<Posting> postings)
    {
        var count = 0;
        foreach (var posting in PostingsAt(block)) postings[count++] = posting;
        return count;
    }

    /// <summary>Changes the first <paramref name="length"/> postings, and returns their new number.</summary>
    private static int Replace(Span<Posting> postings, int length, Posting posting)
    {
        var at = length;
        while (at > 0 && postings[at - 1].Id >= posting.Id) at--;
        var rest = postings[(at < length && postings[at].Id == posting.Id ? at + 1 : at)..length];
        var restAt = posting.Frequency == 0 ? at : at + 1;
        rest.CopyTo(postings[restAt..]);
        if (posting.Frequency != 0) postings[at] = posting;
        return restAt + rest.Length;
    }

    /// <summary>Moves the other postings to the front, and returns their number.</summary>
    private static int RemoveAll(Span<Posting> postings, IdSet ids)
    {
        var length = 0;
        foreach (var posting in postings)
            if (!ids.Contains(posting.Id)) postings[length++] = posting;
        return length;
    }

    /// <param name="existing">The block with this bound; the default to add one.</param>
    private static Tree Put(
        Tree tree, in TreeCursor existing, ReadOnlySpan<byte> term, long bound, long count, ReadOnlySpan<Posting> postings,
        TreeWriter? writer)
    {
        var value = ValueOf(bound, count, postings, stackalloc byte[ValueBytesMax]);
        var key = KeyOf(term, bound, stackalloc byte[StackKeyBytes]);
        var cursor = existing.IsFound ? existing : tree.Find(key);
        return writer?.Put(ref cursor, key, value) ?? cursor.Put(key, value);
    }

    private static Span<byte> ValueOf(long bound, long count, scoped ReadOnlySpan<Posting> postings, Span<byte> buffer)
    {
        var length = bound == DocumentId.Max ? Varint.Write(buffer, (ulong)count) : 0;
        return buffer[..(length + PostingBlock.Write(postings, buffer[length..]))];
    }

    private static Span<byte> KeyOf(scoped ReadOnlySpan<byte> term, long bound, Span<byte> buffer)
    {
        var key = term.Length + SuffixBytes <= buffer.Length ? buffer[..(term.Length + SuffixBytes)] : new byte[term.Length + SuffixBytes];
        term.CopyTo(key);
        key[term.Length] = 0;
        return DocumentId.Append(key, bound);
    }
}
