using System.Buffers.Binary;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>
/// Counts items in a count-min sketch (Cormode and Muthukrishnan, 2005). An item has one counter in each row, and the smallest of them is
/// its estimate. Counters stop at their maximum.
/// </summary>
internal sealed class CountMinSketch(SparseDraft draft)
{
    /// <summary>The bytes of counters that are weighted and summed in the time of visiting one element.</summary>
    private const int MergedBytesPerElement = 16;

    public CountMinHeader Header { get; private set; } = CountMinHeader.Of(draft.Stored);

    /// <summary>Adds to an item's counters and returns its estimate. The caller stores the <see cref="Header"/> afterwards.</summary>
    /// <param name="increment">Not negative; 0 only reads.</param>
    public uint Add(ReadOnlySpan<byte> item, long increment)
    {
        var estimate = uint.MaxValue;
        for (var row = 0; row < Header.Depth && draft.ChargeHash(item); row++)
        {
            var index = (row * Header.Width) + (Murmur.Hash32(item, seed: (uint)row) % Header.Width);
            var (word, shift) = (draft.Read(Header.Counters, index / 2), 32 * (int)(index % 2));
            var old = (uint)(word >> shift);
            var counter = uint.CreateSaturating(old + (ulong)increment);
            if (counter != old) draft.Write(Header.Counters, index / 2, word + ((ulong)(counter - old) << shift));
            estimate = Math.Min(estimate, counter);
        }

        Header = Header with { Count = long.CreateSaturating((Int128)Header.Count + increment) };
        return estimate;
    }

    /// <summary>Replaces the sketch with a weighted sum of others of its dimensions. Returns false if a counter would overflow.</summary>
    public bool TryMerge(ReadOnlySpan<SparseValue> sources, ReadOnlySpan<long> weights)
    {
        var region = Header.Counters;
        var count = Int128.Zero;
        var storedBytes = 0L;
        for (var i = 0; i < sources.Length; i++)
        {
            var weighted = (Int128)CountMinHeader.Of(sources[i]).Count * weights[i];
            if (weighted < long.MinValue || weighted > long.MaxValue) return false;
            (count, storedBytes) = (count + weighted, storedBytes + sources[i].Elements.Bytes);
        }

        if (count < 0 || count > long.MaxValue) return false;
        var work = (sources.Length * region.Chunks * SparseDraft.LookupWork) + ((storedBytes + region.Length) / MergedBytesPerElement);
        if (!draft.Charge(work, Math.Min(storedBytes, region.Length))) return true;

        var builder = new SparseBuilder();
        var (sums, chunk) = (new Int128[SparseValue.ChunkBytes / sizeof(uint)], new byte[SparseValue.ChunkBytes]);
        for (var index = 0L; index < region.Chunks; index++)
        {
            var counters = sums.AsSpan(0, region.LengthOf(index) / sizeof(uint));
            counters.Clear();
            for (var i = 0; i < sources.Length; i++) AddTo(counters, sources[i].Get(region.KeyOf(index)), weights[i]);
            for (var i = 0; i < counters.Length; i++)
            {
                if (counters[i] < 0 || counters[i] > uint.MaxValue) return false;
                BinaryPrimitives.WriteUInt32LittleEndian(chunk.AsSpan(i * sizeof(uint)), (uint)counters[i]);
            }

            builder.Add(region, chunk.AsSpan(0, region.LengthOf(index)), index);
        }

        draft.Replace(builder.Complete((Header with { Count = (long)count }).Encode()));
        return true;
    }

    private static void AddTo(Span<Int128> sums, ReadOnlySpan<byte> chunk, long weight)
    {
        for (var i = 0; i < Math.Min(sums.Length, chunk.Length / sizeof(uint)); i++)
            sums[i] += Math.BigMul(BinaryPrimitives.ReadUInt32LittleEndian(chunk[(i * sizeof(uint))..]), weight);
    }
}
