using System.Buffers;
using System.Runtime.InteropServices;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Counts how often each term or number occurs in one field of a document, before and after a write. Only those whose count has changed
/// cost a write to the index. A field can have a million terms, so they are counted in parts, by ranges of their hashes, until each part
/// fits into the given memory. An instance is reused for many fields.
/// </summary>
internal sealed class TermChanges : IEqualityComparer<TermChanges.Slice>
{
    private const int RetainedTermsMax = 1024;

    /// <summary>The memory of a term's places in the list and in the dictionary.</summary>
    private const int PlaceBytes = 48;

    private const long AllHashes = 1L << 32;

    private readonly KeyHash _hash;
    private readonly List<(Slice Term, int Before, int After)> _terms = [];
    private readonly Dictionary<Slice, int> _positions;
    private ArrayBufferWriter<byte> _bytes = new();
    private long _bytesMax;

    /// <summary>The range of hashes of the current part.</summary>
    private (long First, long Count) _part = (0, AllHashes);

    /// <param name="hash">Keyed, so that a client cannot choose words that collide.</param>
    public TermChanges(KeyHash hash) => (_hash, _positions) = (hash, new Dictionary<Slice, int>(this));

    /// <summary>The number of different terms in the part. They are in the order in which they first occurred.</summary>
    public int Count => _terms.Count;

    public long MemoryBytes => ((long)PlaceBytes * _terms.Capacity) + _bytes.Capacity;

    public bool HasMoreParts => _part.First + _part.Count < AllHashes;

    /// <summary>True if the part has too many terms, so that its counts mean nothing. The caller must <see cref="Halve"/> it.</summary>
    public bool HasOverflowed { get; private set; }

    public ReadOnlySpan<byte> TermAt(int index) => BytesOf(_terms[index].Term);

    public (int Before, int After) CountsAt(int index) => (_terms[index].Before, _terms[index].After);

    public WordCount CountAfter()
    {
        Invariant.Holds(!HasOverflowed);
        var (total, most) = (0, 0);
        foreach (var (_, _, after) in _terms) (total, most) = (total + after, Math.Max(most, after));
        return new WordCount(total, most);
    }

    /// <summary>Begins the next part of a field, or after the last one, the first part of another field.</summary>
    public void BeginPart(long bytesMax)
    {
        (_part, _bytesMax) = (HasMoreParts ? (_part.First + _part.Count, _part.Count) : (0, AllHashes), bytesMax);
        ForgetTerms();
    }

    /// <summary>Begins the first half of the part.</summary>
    public void Halve()
    {
        Invariant.Holds(_part.Count > 1);
        _part.Count /= 2;
        ForgetTerms();
    }

    /// <summary>Returns room for the next term, which <see cref="Add(int, bool)"/> then counts.</summary>
    public Span<byte> Reserve(int bytes) => _bytes.GetSpan(bytes);

    public void Add(ReadOnlySpan<byte> term, bool isAfter)
    {
        term.CopyTo(Reserve(term.Length));
        Add(term.Length, isAfter);
    }

    /// <summary>Counts the term that has been written to the result of <see cref="Reserve"/>, if it belongs to the part.</summary>
    public void Add(int length, bool isAfter)
    {
        var term = new Slice(_bytes.WrittenCount, length, (uint)_hash.Compute(_bytes.GetSpan(length)[..length]));
        if (HasOverflowed || term.Hash < _part.First || term.Hash >= _part.First + _part.Count) return;
        ref var position = ref CollectionsMarshal.GetValueRefOrAddDefault(_positions, term, out var exists);
        if (!exists)
        {
            position = _terms.Count;
            _terms.Add((term, 0, 0));
            _bytes.Advance(length);

            // Each of the buffers may have twice the length that it needs.
            var bytes = 2 * (((long)PlaceBytes * _terms.Count) + _bytes.WrittenCount);
            HasOverflowed = bytes > _bytesMax && _terms.Count > RetainedTermsMax && _part.Count > 1;
        }

        ref var counts = ref CollectionsMarshal.AsSpan(_terms)[position];
        if (isAfter) counts.After++;
        else counts.Before++;
    }

    /// <summary>Ends the field, and frees the buffers that have grown large.</summary>
    public void Clear()
    {
        _part = (0, AllHashes);
        ForgetTerms();
        if (_terms.Capacity <= RetainedTermsMax && _bytes.Capacity <= 64 * RetainedTermsMax) return;
        _terms.TrimExcess();
        _positions.TrimExcess();
        _bytes = new ArrayBufferWriter<byte>();
    }

    bool IEqualityComparer<Slice>.Equals(Slice left, Slice right) => BytesOf(left).SequenceEqual(BytesOf(right));

    int IEqualityComparer<Slice>.GetHashCode(Slice term) => (int)term.Hash;

    private void ForgetTerms()
    {
        HasOverflowed = false;
        _terms.Clear();
        _positions.Clear();
        _bytes.ResetWrittenCount();
    }

    /// <summary>The term that is being added is not written yet, so that one which is known takes no further memory.</summary>
    private ReadOnlySpan<byte> BytesOf(Slice term) => term.Start == _bytes.WrittenCount
        ? _bytes.GetSpan(term.Length)[..term.Length]
        : _bytes.WrittenSpan.Slice(term.Start, term.Length);

    internal readonly record struct Slice(int Start, int Length, uint Hash);
}
