using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>Adds and looks up items of a Bloom filter. Two hashes give the positions of all bits (Kirsch and Mitzenmacher, 2006).</summary>
internal sealed class BloomFilter : IFilter
{
    /// <summary>The work of decoding and encoding the parameters of a sub-filter.</summary>
    private const int LayerWork = 8;

    private readonly SparseDraft _draft;

    /// <param name="header">The header of a filter that does not exist yet.</param>
    public BloomFilter(SparseDraft draft, BloomHeader? header = null)
    {
        (_draft, Header) = (draft, header ?? BloomHeader.Of(draft.Stored));
        draft.Charge(Header.Filters * LayerWork);
    }

    public BloomHeader Header { get; }

    public bool Contains(ReadOnlySpan<byte> item) => Contains(HashesOf(item));

    /// <summary>Adds an item to the newest sub-filter. The caller stores the <see cref="Header"/> after the last item.</summary>
    public Insertion Add(ReadOnlySpan<byte> item)
    {
        var hashes = HashesOf(item);
        if (Contains(hashes)) return Insertion.Present;
        if (Header.Layers[^1].Count == Header.Layers[^1].Capacity)
        {
            if (!Header.IsScaling) return Insertion.Full;
            if (!Header.TryGrow()) return Insertion.AtLimit;
        }

        var (layer, region) = (Header.Layers[^1], Header.RegionOf(Header.Filters - 1));
        for (var i = 0; i < layer.Hashes; i++)
        {
            var (word, mask) = hashes.BitOf(i, layer);
            var bits = _draft.Read(region, word);
            if ((bits & mask) == 0) _draft.Write(region, word, bits | mask);
        }

        Header.Layers[^1] = layer with { Count = layer.Count + 1 };
        return Insertion.Added;
    }

    private Hashes HashesOf(ReadOnlySpan<byte> item)
    {
        if (!_draft.ChargeHash(item)) return default;
        var first = Murmur.Hash64(item, seed: Murmur.Factor64);
        return new Hashes(first, Murmur.Hash64(item, seed: first));
    }

    private bool Contains(Hashes hashes)
    {
        for (var filter = Header.Filters - 1; filter >= 0 && !_draft.IsExhausted; filter--)
        {
            if (IsIn(filter, hashes)) return true;
        }

        return false;
    }

    private bool IsIn(int filter, Hashes hashes)
    {
        var (layer, region) = (Header.Layers[filter], Header.RegionOf(filter));
        for (var i = 0; i < layer.Hashes; i++)
        {
            var (word, mask) = hashes.BitOf(i, layer);
            if ((_draft.Read(region, word) & mask) == 0) return false;
        }

        return true;
    }

    private readonly record struct Hashes(ulong First, ulong Step)
    {
        public (long Word, ulong Mask) BitOf(int index, in BloomLayer layer)
        {
            var bit = unchecked(First + ((ulong)index * Step)) % (ulong)layer.Bits;
            return ((long)(bit / 64), 1UL << (int)(bit % 64));
        }
    }
}
