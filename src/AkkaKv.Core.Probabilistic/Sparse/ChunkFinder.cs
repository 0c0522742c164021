using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>
/// Finds the stored chunks for one command. Once the command has searched the tree as often as a region has chunks, one pass lists these in
/// an array, and the region needs no further search. The time and memory of the pass are thus a fraction of what the searches were charged.
/// </summary>
internal struct ChunkFinder(SparseValue value)
{
    /// <summary>A command with fewer searches, such as one for a single item, allocates nothing.</summary>
    private const int SearchesMin = 256;

    /// <summary>The chunks of each listed region, by its number. A chunk that is not stored is empty.</summary>
    private ReadOnlyMemory<byte>[]?[] _listed = [];

    /// <summary>The searches that cannot pay for another list.</summary>
    private long _spent = SearchesMin;

    /// <summary>The number of times that the tree has been searched.</summary>
    public long Searches { get; private set; }

    /// <summary>Returns a chunk of a region; empty if it is not stored.</summary>
    public ReadOnlySpan<byte> Get(Region region, long index)
    {
        if (region.Number < _listed.Length && _listed[region.Number] is { } chunks)
        {
            if (index < chunks.Length) return chunks[index].Span;
        }
        else if (Searches + 1 - _spent >= region.Chunks)
        {
            List(region);
        }

        Searches++;
        return value.Get(region.KeyOf(index));
    }

    private void List(Region region)
    {
        var (chunks, end) = (new ReadOnlyMemory<byte>[region.Chunks], region.KeyOf(region.Chunks));
        var cursor = value.Find(region.KeyOf(0));
        if (!cursor.IsFound) cursor.MoveNext();
        for (; cursor.IsFound && Child.OrderOf(cursor.Key) < end; cursor.MoveNext())
            chunks[(uint)Child.OrderOf(cursor.Key)] = cursor.ValueMemory;

        if (region.Number >= _listed.Length) Array.Resize(ref _listed, region.Number + 1);
        _listed[region.Number] = chunks;
        _spent += chunks.Length;
    }
}
