using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The trees of one index. They are never stored, so a release may change their layout. A <see cref="Clone"/> shares all nodes.
/// </summary>
internal sealed class IndexContent(IndexDefinition definition)
{
    /// <summary>A key of a tree of numbers: a number whose bytes sort like its value, and a <see cref="DocumentId"/>.</summary>
    public const int NumberKeyBytes = sizeof(ulong) + DocumentId.Bytes;

    /// <summary>Maps each <see cref="DocumentId"/> to its <see cref="DocumentRecord"/>.</summary>
    public Tree Documents;

    /// <summary>Has the hash of each document's key, followed by its id.</summary>
    public Tree Ids;

    /// <summary>Maps the keys that cannot be indexed to the reason.</summary>
    public Tree Failures;

    /// <summary>A tree of numbers with the expiries of the documents.</summary>
    public Tree Expiries;

    /// <summary>Has the earliest field expiry of each hash that has one, followed by its key. It includes the failures.</summary>
    public Tree FieldExpiries;

    /// <summary>The <see cref="PostingLists"/> of the documents that lack a field, see <see cref="MissingTermOf"/>.</summary>
    public Tree Missing;

    public IndexDefinition Definition => definition;

    /// <summary>
    /// One tree for each field: <see cref="PostingLists"/> for terms, a tree of numbers for numbers and points, and a map from ids for
    /// vectors.
    /// </summary>
    public Tree[] Fields { get; private set; } = new Tree[definition.Fields.Count];

    public long LastId { get; set; }

    /// <summary>The number of terms in all <see cref="PostingLists"/>.</summary>
    public long TermCount { get; set; }

    public long TermBytes { get; set; }

    /// <summary>The number of pairs of a term and a document.</summary>
    public long PostingCount { get; set; }

    /// <summary>The memory of the trees. It follows from the documents alone, so all servers agree once they have built the index.</summary>
    public long MemoryBytes
    {
        get
        {
            var bytes = Documents.Bytes + Ids.Bytes + Failures.Bytes + Expiries.Bytes + FieldExpiries.Bytes
                + PostingLists.BytesOf(TermCount, TermBytes, PostingCount);
            for (var i = 0; i < Fields.Length; i++) bytes += definition.Fields[i].HasTerms ? 0 : Fields[i].Bytes;
            return HeapSize.OfTree(bytes);
        }
    }

    public static byte[] MissingTermOf(IndexField field) => [(byte)(0x80 | (field.Ordinal >> 7)), (byte)(0x80 | field.Ordinal)];

    /// <summary>Returns the number at the start of a key or of a value.</summary>
    public static ulong NumberIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(bytes);

    /// <summary>Fills a buffer of <see cref="NumberKeyBytes"/> bytes.</summary>
    public static Span<byte> NumberKey(Span<byte> key, ulong number, long id)
    {
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        return DocumentId.Append(key, id);
    }

    public IndexContent Clone()
    {
        var clone = (IndexContent)MemberwiseClone();
        clone.Fields = [.. Fields];
        return clone;
    }

    /// <summary>Returns the id of a key; 0 if it is not indexed.</summary>
    /// <param name="hash">The key's <see cref="KeyTable.Hash"/>.</param>
    public long IdOf(ReadOnlySpan<byte> key, ulong hash)
    {
        var start = IdKey(stackalloc byte[sizeof(uint) + DocumentId.Bytes], hash, id: 0);
        for (var cursor = Ids.Find(start); cursor.MoveNext() && cursor.Key.StartsWith(start[..sizeof(uint)]);)
        {
            Invariant.Holds(Documents.TryGet(cursor.Key[sizeof(uint)..], out var record));
            if (new DocumentRecord(record).Key.SequenceEqual(key)) return DocumentId.In(cursor.Key);
        }

        return 0;
    }

    /// <summary>Fills a buffer with a key of <see cref="Ids"/>.</summary>
    public static Span<byte> IdKey(Span<byte> key, ulong hash, long id)
    {
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)hash);
        return DocumentId.Append(key, id);
    }
}
