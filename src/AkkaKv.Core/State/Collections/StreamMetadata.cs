using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>What a stream keeps beside its entries.</summary>
/// <param name="Last">The greatest id that an entry ever had, or was said to have had: the next one is greater.</param>
/// <param name="Deleted">The greatest id of the entries that were deleted one by one, not for the length of the stream.</param>
/// <param name="Added">How many entries were ever added.</param>
/// <param name="Groups">See <see cref="StreamGroup"/>.</param>
internal sealed record StreamMetadata(StreamId Last, StreamId Deleted, long Added, Tree Groups) : ICollectionIndex
{
    /// <summary>That of a key that is absent.</summary>
    public static readonly StreamMetadata None = new(StreamId.Zero, StreamId.Zero, 0, default);

    private const int CounterBytes = (2 * StreamId.Bytes) + sizeof(long);

    /// <summary>The object without its groups.</summary>
    private const int HeapBytes = 80;

    /// <summary>For snapshots the figures stand in front of the groups.</summary>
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

    public long MemoryBytes => HeapBytes + (Groups.IsEmpty ? 0 : HeapSize.OfTree(Groups.Bytes));

    /// <summary>Makes it of what a snapshot says; false if that is impossible.</summary>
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
