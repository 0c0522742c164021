using System.Buffers;
using System.Runtime.InteropServices;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Counts how often each term or number occurs in one field of a document, before and after a write. Only those whose count has changed
/// cost a write to the index. An instance is reused for many fields.
/// </summary>
internal sealed class TermChanges : IEqualityComparer<TermChanges.Slice>
{
    private const int RetainedTermsMax = 1024;

    private readonly KeyHash _hash;
    private readonly List<(Slice Term, int Before, int After)> _terms = [];
    private readonly Dictionary<Slice, int> _positions;
    private ArrayBufferWriter<byte> _bytes = new();

    /// <param name="hash">Keyed, so that a client cannot choose words that collide.</param>
    public TermChanges(KeyHash hash) => (_hash, _positions) = (hash, new Dictionary<Slice, int>(this));

    /// <summary>The number of different terms. They are in the order in which they first occurred.</summary>
    public int Count => _terms.Count;

    public ReadOnlySpan<byte> TermAt(int index) => BytesOf(_terms[index].Term);

    public (int Before, int After) CountsAt(int index) => (_terms[index].Before, _terms[index].After);

    public WordCount CountAfter()
    {
        var (total, most) = (0, 0);
        foreach (var (_, _, after) in _terms) (total, most) = (total + after, Math.Max(most, after));
        return new WordCount(total, most);
    }

    /// <summary>Returns room for the next term, which <see cref="Add(int, bool)"/> then counts.</summary>
    public Span<byte> Reserve(int bytes) => _bytes.GetSpan(bytes);

    public void Add(ReadOnlySpan<byte> term, bool isAfter)
    {
        term.CopyTo(Reserve(term.Length));
        Add(term.Length, isAfter);
    }

    /// <summary>Counts the term that has been written to the result of <see cref="Reserve"/>.</summary>
    public void Add(int length, bool isAfter)
    {
        var term = new Slice(_bytes.WrittenCount, length);
        _bytes.Advance(length);
        ref var position = ref CollectionsMarshal.GetValueRefOrAddDefault(_positions, term, out var exists);
        if (!exists)
        {
            position = _terms.Count;
            _terms.Add((term, 0, 0));
        }

        ref var counts = ref CollectionsMarshal.AsSpan(_terms)[position];
        if (isAfter) counts.After++;
        else counts.Before++;
    }

    public void Clear()
    {
        var isLarge = _terms.Count > RetainedTermsMax || _bytes.Capacity > 64 * RetainedTermsMax;
        _terms.Clear();
        _positions.Clear();
        _bytes.ResetWrittenCount();
        if (!isLarge) return;
        _terms.TrimExcess();
        _positions.TrimExcess();
        _bytes = new ArrayBufferWriter<byte>();
    }

    bool IEqualityComparer<Slice>.Equals(Slice left, Slice right) => BytesOf(left).SequenceEqual(BytesOf(right));

    int IEqualityComparer<Slice>.GetHashCode(Slice term) => (int)_hash.Compute(BytesOf(term));

    private ReadOnlySpan<byte> BytesOf(Slice term) => _bytes.WrittenSpan.Slice(term.Start, term.Length);

    internal readonly record struct Slice(int Start, int Length);
}
