using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The state of a stream other than its entries.</summary>
/// <param name="Last">The highest id ever added or set by XSETID. The next entry must have a higher one.</param>
/// <param name="Deleted">The highest id deleted individually, as opposed to by trimming.</param>
/// <param name="Added">The number of entries ever added.</param>
/// <param name="Groups">The consumer groups, see <see cref="StreamGroup"/>.</param>
internal sealed record StreamMetadata(StreamId Last, StreamId Deleted, long Added, Tree Groups) : ICollectionIndex
{
    /// <summary>The metadata of a stream whose key is absent.</summary>
    public static readonly StreamMetadata None = new(StreamId.Zero, StreamId.Zero, 0, default);

    private const int CounterBytes = (2 * StreamId.Bytes) + sizeof(long);

    /// <summary>The counters with their key and the lengths of both.</summary>
    private const int CountersElementBytesMax = CounterBytes + 12;

    /// <summary>The heap size of this object without its groups.</summary>
    private const int HeapBytes = 80;

    /// <summary>The key under which a snapshot stores the counters. It sorts before all groups.</summary>
    private static ReadOnlySpan<byte> CountersKey => [0, 0, 0, 0];

    public Tree AuxiliaryElements
    {
        get
        {
            Span<byte> counters = stackalloc byte[CounterBytes];
            Last.Write(counters);
            Deleted.Write(counters[StreamId.Bytes..]);
            BinaryPrimitives.WriteInt64BigEndian(counters[(2 * StreamId.Bytes)..], Added);
            return Groups.Find(CountersKey).Put(CountersKey, counters);
        }
    }

    public long AuxiliaryBytes => Groups.Bytes + CountersElementBytesMax;

    public long MemoryBytes => HeapBytes + (Groups.IsEmpty ? 0 : Tree.HeapBytesOf(Groups.Bytes));

    /// <summary>Rebuilds the metadata from the auxiliary elements in a snapshot. Returns false if they are invalid.</summary>
    public static bool TryRestore(Tree auxiliary, out ICollectionIndex? index)
    {
        index = null;
        var cursor = auxiliary.First;
        if (!cursor.IsFound || !cursor.Key.SequenceEqual(CountersKey) || cursor.Value.Length != CounterBytes) return false;
        var counters = cursor.Value;
        var added = BinaryPrimitives.ReadInt64BigEndian(counters[(2 * StreamId.Bytes)..]);
        index = new StreamMetadata(StreamId.Read(counters), StreamId.Read(counters[StreamId.Bytes..]), added, cursor.Remove());
        return true;
    }
}
