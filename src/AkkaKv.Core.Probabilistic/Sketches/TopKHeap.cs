using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The list of a top-k sketch. Equal counts are ordered as in Redis, because that decides which item is expelled.</summary>
internal sealed class TopKHeap(SparseDraft draft, TopKHeader header)
{
    /// <summary>The work of reading and sorting one item.</summary>
    private const int ListWork = 32;

    /// <summary>The items that the command has put at other positions; null where a position has become vacant.</summary>
    private readonly List<(int Position, byte[]? Item)> _moved = [];

    /// <summary>The fingerprints of <see cref="_moved"/>. They are searched for every item, so they have an array of their own.</summary>
    private readonly List<uint> _movedFingerprints = [];

    /// <summary>The index in <see cref="_moved"/> of each position.</summary>
    private readonly Dictionary<int, int> _movedIndexes = [];

    public bool Contains(ReadOnlySpan<byte> item) => draft.ChargeHash(item) && Find(item, TopKCounter.FingerprintOf(item)) is not null;

    /// <summary>Records an item's new estimate, if that is high enough for the list. Returns the item that it expels, or null.</summary>
    public byte[]? Offer(ReadOnlySpan<byte> item, TopKCounter counter)
    {
        if (counter.Count < CounterAt(0).Count) return null;
        var found = Find(item, counter.Fingerprint);
        var expelled = found is null ? ItemAt(0) : null;
        var position = Sink(found ?? 0, counter.Count);
        draft.Write(header.Heap, position, counter.Word);
        if (position != found) Move(item.ToArray(), counter.Fingerprint, position);
        return expelled;
    }

    /// <summary>Returns the items with their counts, the highest first.</summary>
    public List<(byte[] Item, uint Count)> ToList()
    {
        var items = new List<(byte[] Item, uint Count)>();
        for (var position = 0; position < header.K && !draft.IsExhausted; position++)
        {
            if (CounterAt(position).Count is > 0 and var count && ItemAt(position) is { } item && draft.Charge(ListWork, item.Length))
                items.Add((item, count));
        }

        return [.. items.OrderByDescending(static entry => entry.Count)];
    }

    /// <summary>Moves smaller children up, and returns the position that is left. An equal child moves only in the first step.</summary>
    private int Sink(int start, uint count)
    {
        var position = start;
        for (var child = (2 * position) + 1; child < header.K; child = (2 * position) + 1)
        {
            if (child + 1 < header.K && CounterAt(child + 1).Count < CounterAt(child).Count) child++;
            var below = CounterAt(child);
            if (below.Count > count || (below.Count == count && position != start)) break;
            draft.Write(header.Heap, position, below.Word);
            Move(ItemAt(child), below.Fingerprint, position);
            position = child;
        }

        return position;
    }

    private int? Find(ReadOnlySpan<byte> item, uint fingerprint)
    {
        var comparisonWork = 1L + (item.Length / Limits.ElementBytes);
        if (!draft.Charge(((_moved.Count * sizeof(uint)) + header.Heap.Length) / Limits.ElementBytes)) return null;
        var fingerprints = CollectionsMarshal.AsSpan(_movedFingerprints);
        for (var i = 0; fingerprints[i..].IndexOf(fingerprint) is >= 0 and var distance; i++)
        {
            i += distance;
            if (!draft.Charge(comparisonWork)) return null;
            if (_moved[i].Item is { } moved && item.SequenceEqual(moved)) return _moved[i].Position;
        }

        Span<byte> wanted = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(wanted, fingerprint);
        for (var index = 0L; draft.Stored.TrySeek(header.Heap, ref index, out var chunk); index++)
        {
            for (var offset = 0; chunk[offset..].IndexOf(wanted) is >= 0 and var distance; offset++)
            {
                offset += distance;
                var position = (int)(((index * SparseValue.ChunkBytes) + offset) / sizeof(ulong));
                if (!draft.Charge(SparseDraft.LookupWork + comparisonWork)) return null;
                if (_movedIndexes.ContainsKey(position)) continue;
                if (header.TryGetItem(draft.Stored, position, out var stored) && stored.SequenceEqual(item)) return position;
            }
        }

        return null;
    }

    private TopKCounter CounterAt(int position) => TopKCounter.Of(draft.Read(header.Heap, position));

    private byte[]? ItemAt(int position)
    {
        if (_movedIndexes.TryGetValue(position, out var index)) return _moved[index].Item;
        var isFound = header.TryGetItem(draft.Stored, position, out var item);
        return draft.Charge(SparseDraft.LookupWork + (item.Length / Limits.ElementBytes)) && isFound ? item.ToArray() : null;
    }

    private void Move(byte[]? item, uint fingerprint, int position)
    {
        if (_movedIndexes.TryGetValue(position, out var index))
        {
            (_moved[index], _movedFingerprints[index]) = ((position, item), fingerprint);
        }
        else
        {
            _movedIndexes[position] = _moved.Count;
            _moved.Add((position, item));
            _movedFingerprints.Add(fingerprint);
        }

        draft.Put(TopKHeader.KeyOfItem(position), item);
    }
}
