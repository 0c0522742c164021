using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Lua;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>
/// A merging t-digest (Dunning and Ertl, 2019) in memory. New observations wait in a buffer. A compression sorts all centroids and merges
/// neighbours, up to a weight that is smallest at both ends of the distribution.
/// </summary>
internal sealed class TDigest(TDigestHeader empty)
{
    /// <summary>The work of loading, sorting and merging one centroid.</summary>
    public const int CentroidWork = 12;

    /// <summary>The memory for one centroid: in a list that doubles, in its encoding, and in a tree.</summary>
    public const int CentroidMemoryBytes = 6 * TDigestHeader.CentroidBytes;

    /// <summary>The memory for one centroid that is only read: in a list that doubles, and in its encoding or a distribution.</summary>
    public const int LoadedCentroidBytes = 3 * TDigestHeader.CentroidBytes;

    private readonly List<Centroid> _centroids = [];

    public TDigestHeader Header { get; private set; } = empty;

    public ReadOnlySpan<Centroid> Centroids => CollectionsMarshal.AsSpan(_centroids);

    /// <summary>Copies a stored t-digest. Invalid centroids, which no command creates, are left out of it and its totals.</summary>
    public static TDigest Load(SparseValue value)
    {
        var stored = TDigestHeader.Of(value);
        var digest = new TDigest(new TDigestHeader(stored.Compression, stored.Min, stored.Max, Compressions: stored.Compressions));
        digest._centroids.Capacity = (int)stored.Count;
        var bytes = new byte[stored.Count * TDigestHeader.CentroidBytes];
        value.CopyTo(stored.Centroids, offset: 0, bytes);
        ReadOnlySpan<byte> rest = bytes;
        for (var i = 1; i <= stored.Count; i++)
        {
            digest.TryAppend(new Centroid(LittleEndian.TakeDouble(ref rest), LittleEndian.Take(ref rest)));
            if (i == stored.Merged) digest.MarkMerged();
        }

        return digest;
    }

    /// <summary>Adds a centroid to the buffer, without a compression. Returns false if it is invalid or there is no place for it.</summary>
    public bool TryAppend(Centroid centroid)
    {
        if (!centroid.Fits(Header.Weight) || Header.Count == Header.Capacity) return false;

        // Adding zero turns -0 into 0, which a sort cannot tell apart.
        _centroids.Add(centroid with { Mean = centroid.Mean + 0.0 });
        Header = Header.With(_centroids[^1]);
        return true;
    }

    /// <summary>Adds a centroid, after a compression if the buffer is full. Returns false on overflow.</summary>
    public bool TryAdd(Centroid centroid)
    {
        if (Header.FreeCount <= 0) Compress();
        return Header.FreeCount > 0 && TryAppend(centroid);
    }

    /// <summary>Adds the observations of another t-digest, and compresses both before that. Returns false on overflow.</summary>
    public bool TryAdd(TDigest other)
    {
        Compress();
        other.Compress();
        foreach (var centroid in other.Centroids)
        {
            if (!TryAdd(centroid)) return false;
        }

        if (other.Header.Weight > 0)
            Header = Header with { Min = Math.Min(Header.Min, other.Header.Min), Max = Math.Max(Header.Max, other.Header.Max) };
        return true;
    }

    /// <summary>Declares all centroids merged.</summary>
    public void MarkMerged() =>
        Header = Header with { Merged = _centroids.Count, Unmerged = 0, MergedWeight = Header.Weight, UnmergedWeight = 0 };

    /// <summary>Sorts the centroids, and merges them if any are waiting.</summary>
    public void Compress()
    {
        _centroids.Sort(Centroid.Compare);
        if (Header.Unmerged == 0) return;
        double total = Header.Weight;
        var scale = Header.Compression / (2 * Math.PI * total * PreciseMath.Log(total));
        var (last, before) = (0, 0L);
        for (var i = 1; i < _centroids.Count; i++)
        {
            var weight = _centroids[last].Weight + _centroids[i].Weight;
            var (from, to) = (before / total, (before + weight) / total);
            if (weight * scale <= Math.Min(from * (1 - from), to * (1 - to)))
            {
                _centroids[last] = _centroids[last].Absorb(_centroids[i]);
                continue;
            }

            before += _centroids[last].Weight;
            _centroids[++last] = _centroids[i];
        }

        // Merging can leave equal means out of order, which the next call would change.
        CollectionsMarshal.SetCount(_centroids, last + 1);
        _centroids.Sort(Centroid.Compare);
        MarkMerged();
        if (Header.Compressions < long.MaxValue) Header = Header with { Compressions = Header.Compressions + 1 };
    }

    /// <summary>Returns the t-digest as it is stored.</summary>
    public Tree ToTree()
    {
        var (region, builder) = (Header.Centroids, new SparseBuilder());
        var chunks = (region with { Length = Header.Count * TDigestHeader.CentroidBytes }).Chunks;
        var bytes = new byte[Math.Min(region.Length, chunks * SparseValue.ChunkBytes)];
        var rest = bytes.AsSpan();
        foreach (var (mean, weight) in _centroids)
        {
            LittleEndian.PutDouble(ref rest, mean);
            LittleEndian.Put(ref rest, weight);
        }

        builder.Add(region, bytes);
        return builder.Complete(Header.Encode());
    }
}
