using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>
/// Adds, finds and deletes items of a cuckoo filter (Fan et al., 2014). In each sub-filter an item has two buckets, and either can be
/// computed from the other and the item's fingerprint. The caller stores the <see cref="Header"/> after the last change.
/// </summary>
internal sealed class CuckooFilter : IFilter
{
    /// <summary>The number of sub-filters up to which a filter grows, as in Redis.</summary>
    private const int GrownFiltersMax = 32;

    private const byte Vacant = 0;

    private readonly SparseDraft _draft;

    /// <param name="header">The header of a filter that does not exist yet.</param>
    public CuckooFilter(SparseDraft draft, CuckooHeader? header = null)
    {
        (_draft, Header) = (draft, header ?? CuckooHeader.Of(draft.Stored));
        draft.Charge(Header.Filters);
    }

    public CuckooHeader Header { get; }

    public bool Contains(ReadOnlySpan<byte> item)
    {
        var entry = EntryOf(item);
        return Find(entry, entry.Fingerprint, Header.Filters) is not null;
    }

    /// <summary>Counts an item's fingerprint in both its buckets. As in Redis, it counts twice where they are the same.</summary>
    public long Count(ReadOnlySpan<byte> item)
    {
        var (entry, count) = (EntryOf(item), 0L);
        Span<byte> bucket = stackalloc byte[(int)Header.BucketSize];
        for (var filter = 0; filter < Header.Filters && !_draft.IsExhausted; filter++)
        {
            foreach (var hash in (ReadOnlySpan<ulong>)[entry.Hash, entry.Other.Hash])
            {
                Read(BucketOf(filter, hash), bucket);
                count += bucket.Count(entry.Fingerprint);
            }
        }

        return count;
    }

    /// <summary>Adds an item, even if it is present. If that fails, the filter is unchanged.</summary>
    public Insertion Add(ReadOnlySpan<byte> item)
    {
        var entry = EntryOf(item);
        if (!TryPlace(entry, Header.Filters))
        {
            if (Header.Expansion == 0) return Insertion.Full;
            if (Header.Filters >= GrownFiltersMax || !(Header with { Filters = Header.Filters + 1 }).IsValid) return Insertion.AtLimit;
            Exchange(BucketOf(Header.Filters++, entry.Hash), entry.Fingerprint);
        }

        if (Header.Count < long.MaxValue) Header.Count++;
        return Insertion.Added;
    }

    /// <summary>Removes one occurrence of an item. Returns false if there is none.</summary>
    public bool Delete(ReadOnlySpan<byte> item)
    {
        var entry = EntryOf(item);
        if (Find(entry, entry.Fingerprint, Header.Filters) is not { } place) return false;
        Exchange(place, Vacant);

        // The counters of a loaded filter need not agree with its buckets.
        if (Header.Count > 0) Header.Count--;
        if (Header.Deletions < long.MaxValue) Header.Deletions++;
        return true;
    }

    /// <summary>Moves fingerprints from the newest sub-filter to older ones, and repeats that with the next if it becomes empty.</summary>
    public void Compact()
    {
        while (Header.Filters > 1 && TryEmpty(Header.Filters - 1)) Header.Filters--;
        Header.Deletions = 0;
    }

    /// <summary>Stops at the first fingerprint that fits nowhere else.</summary>
    private bool TryEmpty(int filter)
    {
        // Fingerprints from a newer sub-filter may have arrived in chunks that are not stored yet.
        var region = Header.RegionOf(filter);
        var chunks = _draft.ChangedChunksOf(region);
        for (var index = 0L; _draft.Charge(SparseDraft.LookupWork) && _draft.Stored.TrySeek(region, ref index, out _); index++)
            chunks.Add(index);

        foreach (var index in chunks.Distinct().Order())
        {
            var start = index * SparseValue.ChunkBytes;
            for (var offset = start; offset < start + region.LengthOf(index); offset += sizeof(ulong))
            {
                if (_draft.IsExhausted || !TryEmptyWord(filter, offset)) return false;
            }
        }

        return !_draft.IsExhausted;
    }

    private bool TryEmptyWord(int filter, long offset)
    {
        var region = Header.RegionOf(filter);
        for (var word = _draft.Read(region, offset / sizeof(ulong)); word != 0 && offset < region.Length; word >>= 8, offset++)
        {
            // The number of buckets of an older sub-filter divides that of this one, so the bucket serves as the hash.
            var entry = new Entry((ulong)(offset / Header.BucketSize), (byte)word);
            if (entry.Fingerprint == Vacant) continue;
            if (!TryPlace(entry, filter)) return false;
            Exchange(new Place(filter, offset), Vacant);
        }

        return true;
    }

    private Entry EntryOf(ReadOnlySpan<byte> item)
    {
        var hash = _draft.ChargeHash(item) ? Murmur.Hash64(item, seed: 0) : 0;
        return new Entry(hash, (byte)((hash % byte.MaxValue) + 1));
    }

    /// <summary>Stores a fingerprint in one of the oldest <paramref name="filters"/> sub-filters.</summary>
    private bool TryPlace(Entry entry, int filters)
    {
        if (Find(entry, Vacant, filters) is not { } place) return TryDisplace(entry, filters - 1);
        Exchange(place, entry.Fingerprint);
        return true;
    }

    /// <summary>Makes room in a sub-filter by moving fingerprints to their other buckets. A failure undoes the moves.</summary>
    private bool TryDisplace(Entry entry, int filter)
    {
        var added = entry.Fingerprint;
        var path = new Stack<Place>();
        while (path.Count < Header.IterationsMax && !_draft.IsExhausted)
        {
            var bucket = BucketOf(filter, entry.Hash);
            path.Push(bucket with { Offset = bucket.Offset + (path.Count % Header.BucketSize) });
            entry = new Entry(entry.Hash, Exchange(path.Peek(), entry.Fingerprint)).Other;
            if (FindIn(BucketOf(filter, entry.Hash), Vacant) is not { } vacant) continue;
            Exchange(vacant, entry.Fingerprint);
            return true;
        }

        var fingerprint = entry.Fingerprint;
        while (path.TryPop(out var place)) fingerprint = Exchange(place, fingerprint);
        Invariant.Holds(fingerprint == added); // Otherwise the filter would have lost an item.
        return false;
    }

    /// <summary>Finds a byte in an entry's buckets, from the newest of the oldest <paramref name="filters"/> sub-filters down.</summary>
    private Place? Find(Entry entry, byte wanted, int filters)
    {
        for (var filter = filters - 1; filter >= 0 && !_draft.IsExhausted; filter--)
        {
            if ((FindIn(BucketOf(filter, entry.Hash), wanted) ?? FindIn(BucketOf(filter, entry.Other.Hash), wanted)) is { } place)
                return place;
        }

        return null;
    }

    private Place? FindIn(Place bucket, byte wanted)
    {
        Span<byte> fingerprints = stackalloc byte[(int)Header.BucketSize];
        Read(bucket, fingerprints);
        return fingerprints.IndexOf(wanted) is >= 0 and var index ? bucket with { Offset = bucket.Offset + index } : null;
    }

    private Place BucketOf(int filter, ulong hash) => new(filter, (long)(hash & (ulong)(Header.BucketsOf(filter) - 1)) * Header.BucketSize);

    private void Read(Place bucket, Span<byte> fingerprints)
    {
        var (region, word) = (Header.RegionOf(bucket.Filter), 0UL);
        for (var i = 0; i < fingerprints.Length; i++)
        {
            var (index, inWord) = Math.DivRem(bucket.Offset + i, sizeof(ulong));
            if (i == 0 || inWord == 0) word = _draft.Read(region, index);
            fingerprints[i] = (byte)(word >> (8 * (int)inWord));
        }
    }

    /// <summary>Stores a fingerprint, and returns the one that was in its place.</summary>
    private byte Exchange(Place place, byte fingerprint)
    {
        var region = Header.RegionOf(place.Filter);
        var index = place.Offset / sizeof(ulong);
        var shift = 8 * (int)(place.Offset % sizeof(ulong));
        var word = _draft.Read(region, index);
        _draft.Write(region, index, (word & ~((ulong)byte.MaxValue << shift)) | ((ulong)fingerprint << shift));
        return (byte)(word >> shift);
    }

    /// <summary>A fingerprint, with a hash that selects one of its buckets.</summary>
    private readonly record struct Entry(ulong Hash, byte Fingerprint)
    {
        /// <summary>The same fingerprint with its other bucket.</summary>
        public Entry Other => this with { Hash = Hash ^ ((ulong)Fingerprint * Murmur.Factor32) };
    }

    /// <summary>The position of a fingerprint or a bucket in a sub-filter.</summary>
    private readonly record struct Place(int Filter, long Offset);
}
