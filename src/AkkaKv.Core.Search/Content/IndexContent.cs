using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>The numbers of the trees that every index has. One for each field follows, see <see cref="IndexContent.TreeOf"/>.</summary>
internal enum IndexTree
{
    /// <summary>Maps each <see cref="DocumentId"/> to its <see cref="DocumentRecord"/>.</summary>
    Documents,

    /// <summary>Has the hash of each document's key, followed by its id.</summary>
    Ids,

    /// <summary>Maps the <see cref="NameTree"/> key of each document that cannot be indexed to the reason.</summary>
    Failures,

    /// <summary>A tree of numbers with the expiries of the documents.</summary>
    Expiries,

    /// <summary>Has the earliest field expiry of each hash that has one, followed by its key. It includes the failures.</summary>
    FieldExpiries,

    /// <summary>The <see cref="Search.Stems"/> of the words.</summary>
    Stems,

    /// <summary>The <see cref="PostingLists"/> of the documents that lack a field, see <see cref="IndexContent.TermOf"/>.</summary>
    Missing,

    /// <summary>The <see cref="PostingLists"/> of the <see cref="Search.ForeignForms"/>.</summary>
    ForeignForms,
}

/// <summary>
/// The trees of one index. Only a cache stores them, so a release may change their layout. A <see cref="Clone"/> shares all nodes.
/// </summary>
internal sealed class IndexContent(IndexDefinition definition)
{
    /// <summary>A key of a tree of numbers: a number whose bytes sort like its value, and a <see cref="DocumentId"/>.</summary>
    public const int NumberKeyBytes = sizeof(ulong) + DocumentId.Bytes;

    /// <summary>The number of the first field's tree.</summary>
    private const int FirstField = (int)IndexTree.ForeignForms + 1;

    /// <summary>A block of postings repeats their term. It has between half and one and a half times this many.</summary>
    private const int PostingsPerTerm = 32;

    /// <summary>The estimate of a posting includes this many bytes of its term.</summary>
    private const int ShortTermBytes = 16;

    private Tree[] _trees = new Tree[FirstField + definition.Fields.Count];

    /// <summary>The sum, over all postings but the first of each term, of the term's length beyond <see cref="ShortTermBytes"/>.</summary>
    private long _repeatedTermBytes;

    public IndexDefinition Definition => definition;

    /// <summary>The number of words that all documents have in each field.</summary>
    public long[] WordCounts { get; private set; } = new long[definition.Fields.Count];

    public int TreeCount => _trees.Length;

    public Tree Documents => this[IndexTree.Documents];

    public long LastId { get; set; }

    /// <summary>True once a document has needed so much that another <see cref="DocumentMemory"/> might give other contents.</summary>
    public bool DependsOnMemory { get; set; }

    /// <summary>The same object in all versions of these contents, in which an id therefore means the same document.</summary>
    public object Lineage { get; } = new();

    /// <summary>The documents of a <see cref="LoadedIndex"/> that belong to no key so far; null in a complete index.</summary>
    public IdSet? Unmatched { get; set; }

    /// <summary>The <see cref="SizeOf"/> all documents, including those that a filter or a failure keeps out of the trees.</summary>
    public long DocumentBytes { get; set; }

    /// <summary>The number of terms in all <see cref="PostingLists"/>.</summary>
    public long TermCount { get; private set; }

    public long TermBytes { get; private set; }

    /// <summary>The number of pairs of a term and a document.</summary>
    public long PostingCount { get; private set; }

    /// <summary>The memory of the trees and graphs. It follows from the documents alone, so all servers with the index agree.</summary>
    public long MemoryBytes
    {
        get
        {
            var (bytes, graphBytes) = (PostingLists.BytesOf(TermCount, TermBytes, PostingCount), 0L);
            for (var i = 0; i < (int)IndexTree.Missing; i++) bytes += _trees[i].Bytes;
            for (var i = 0; i < definition.Fields.Count; i++)
            {
                var (indexed, tree) = (definition.Fields[i], _trees[FirstField + i]);
                bytes += indexed.HasTerms ? 0 : tree.Bytes;
                if (indexed.Vector is { Algorithm: VectorAlgorithm.Hnsw } format)
                    graphBytes += HnswGraph.BytesOf(format, VectorsIn(tree, format));
            }

            return Tree.HeapBytesOf(bytes) + graphBytes + definition.ParsedBytes;
        }
    }

    /// <summary>
    /// <see cref="MemoryBytes"/> with what that leaves out, but cannot include because replies depend on it: the repetitions of long terms,
    /// and the objects of the index. All servers with the index agree on it too.
    /// </summary>
    public long HeapBytes => MemoryBytes + (_repeatedTermBytes / PostingsPerTerm) + definition.ObjectBytes;

    public ref Tree this[IndexTree tree] => ref _trees[(int)tree];

    public Tree this[IndexField field] => this[TreeOf(field)];

    /// <summary>
    /// A field's tree is <see cref="PostingLists"/> for terms, a tree of numbers for numbers and points, and a map from ids for vectors.
    /// </summary>
    public static IndexTree TreeOf(IndexField field) => (IndexTree)(FirstField + field.Ordinal);

    /// <summary>Returns the size by which a document's part of <see cref="MemoryBytes"/> is estimated; 0 for null.</summary>
    public static long SizeOf(Item? document) => Math.Min(document?.MemoryBytes ?? 0, DocumentValues.BytesMax);

    /// <summary>Returns a term that stands for a field.</summary>
    public static byte[] TermOf(IndexField field) => [(byte)(0x80 | (field.Ordinal >> 7)), (byte)(0x80 | field.Ordinal)];

    /// <summary>Returns the number at the start of a key or of a value.</summary>
    public static ulong NumberIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(bytes);

    /// <summary>Fills a buffer of <see cref="NumberKeyBytes"/> bytes.</summary>
    public static Span<byte> NumberKey(Span<byte> key, ulong number, long id)
    {
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        return DocumentId.Append(key, id);
    }

    /// <summary>Returns null for a tree that belongs to no field.</summary>
    public IndexField? FieldOf(IndexTree tree) => (int)tree < FirstField ? null : definition.Fields[(int)tree - FirstField];

    public bool HasPostings(IndexTree tree) => tree is IndexTree.Missing or IndexTree.ForeignForms || FieldOf(tree)?.HasTerms == true;

    /// <summary>Adds the words of a document to the <see cref="WordCounts"/>, or subtracts them.</summary>
    public void CountWords(DocumentRecord document, int sign)
    {
        var statistics = new DocumentStatistics(definition, document.Statistics);
        for (var i = 0; i < WordCounts.Length; i++)
            if (definition.Fields[i].Kind == FieldKind.Text) WordCounts[i] += sign * statistics.TakeCount().Total;
    }

    /// <summary>Updates the counts after the length of a term's list has changed.</summary>
    public void Count(int termBytes, long before, long after)
    {
        var terms = Math.Sign(after) - Math.Sign(before);
        PostingCount = PostingCount + after - before;
        TermCount += terms;
        TermBytes = TermBytes + (terms * termBytes);
        _repeatedTermBytes += (after - before - terms) * Math.Max(0, termBytes - ShortTermBytes);
    }

    public IndexContent Clone()
    {
        var clone = (IndexContent)MemberwiseClone();
        (clone._trees, clone.WordCounts) = ([.. _trees], [.. WordCounts]);
        return clone;
    }

    /// <summary>Estimates the memory that this version keeps alive beside a later one.</summary>
    public long UnsharedBytes(IndexContent later) => _trees.Zip(later._trees, TreeDiff.UnsharedBytes).Sum();

    /// <summary>Returns the id of a key; 0 if it is not indexed.</summary>
    /// <param name="hash">The key's <see cref="KeyTable.Hash"/>.</param>
    public long IdOf(scoped ReadOnlySpan<byte> key, ulong hash, out DocumentRecord record)
    {
        record = default;
        var start = IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], hash, id: 0);
        for (var cursor = this[IndexTree.Ids].Find(start); cursor.MoveNext() && cursor.Key.StartsWith(start[..sizeof(uint)]);)
        {
            if (Unmatched?.Contains(DocumentId.In(cursor.Key)) == true) continue;
            Invariant.Holds(Documents.TryGet(cursor.Key[sizeof(uint)..], out var bytes));
            record = new DocumentRecord(bytes);
            if (record.Key.SequenceEqual(key)) return DocumentId.In(cursor.Key);
        }

        return 0;
    }

    /// <summary>Fills a buffer with a key of <see cref="IndexTree.Ids"/>.</summary>
    public static Span<byte> IdKey(Span<byte> key, ulong hash, long id)
    {
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)hash);
        return DocumentId.Append(key, id);
    }

    /// <summary>Estimates the number of vectors in a field's tree. A document may have several.</summary>
    private static long VectorsIn(Tree tree, VectorFormat format) =>
        Math.Max(tree.Count, (tree.Bytes - (tree.Count * (DocumentId.Bytes + sizeof(int)))) / format.StoredBytes);
}
