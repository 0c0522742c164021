using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>What a stream keeps beside its entries.</summary>
/// <param name="Last">The greatest id that an entry ever had, or was said to have had: the next one is greater.</param>
/// <param name="Deleted">The greatest id of the entries that were deleted one by one, not for the length of the stream.</param>
/// <param name="Added">How many entries were ever added.</param>
/// <param name="Groups">See <see cref="StreamGroup"/>.</param>
internal sealed record StreamRecord(StreamId Last, StreamId Deleted, long Added, Tree Groups) : ICollectionIndex
{
    /// <summary>That of a key that is absent.</summary>
    public static readonly StreamRecord None = new(StreamId.Zero, StreamId.Zero, 0, default);

    private const int FigureBytes = (2 * StreamId.Bytes) + sizeof(long);

    /// <summary>The object without its groups.</summary>
    private const int HeapBytes = 80;

    /// <summary>For snapshots the figures stand in front of the groups.</summary>
    private static ReadOnlySpan<byte> KeyOfFigures => [0, 0, 0, 0];

    public Tree Kept
    {
        get
        {
            Span<byte> figures = stackalloc byte[FigureBytes];
            Last.Write(figures);
            Deleted.Write(figures[StreamId.Bytes..]);
            BinaryPrimitives.WriteInt64BigEndian(figures[(2 * StreamId.Bytes)..], Added);
            return Groups.Find(KeyOfFigures).Put(KeyOfFigures, figures);
        }
    }

    public long MemoryBytes => HeapBytes + (Groups.IsEmpty ? 0 : HeapSize.OfTree(Groups.Bytes));

    /// <summary>Makes it of what a snapshot says; false if that is impossible.</summary>
    public static bool TryRestore(Tree kept, out ICollectionIndex? index)
    {
        index = null;
        var place = kept.First;
        if (!place.IsFound || !place.Key.SequenceEqual(KeyOfFigures) || place.Value.Length != FigureBytes) return false;
        var figures = place.Value;
        var added = BinaryPrimitives.ReadInt64BigEndian(figures[(2 * StreamId.Bytes)..]);
        index = new StreamRecord(StreamId.Read(figures), StreamId.Read(figures[StreamId.Bytes..]), added, place.Remove());
        return true;
    }
}
