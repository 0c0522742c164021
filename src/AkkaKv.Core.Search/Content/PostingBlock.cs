namespace AkkaKv.Core.Search;

/// <summary>A document that has a term, and how often.</summary>
internal readonly record struct Posting(long Id, int Frequency);

/// <summary>
/// Reads a block of postings in ascending order. Each is a varint with twice its distance from the one before, plus one if a varint with
/// its frequency follows. Otherwise the frequency is 1.
/// </summary>
internal ref struct PostingBlock(ReadOnlySpan<byte> bytes)
{
    /// <summary>The most bytes of one posting.</summary>
    public const int PostingBytesMax = 12;

    private ReadOnlySpan<byte> _rest = bytes;

    public Posting Current { get; private set; }

    /// <summary>Encodes postings, and returns the number of bytes.</summary>
    public static int Write(ReadOnlySpan<Posting> postings, Span<byte> target)
    {
        var (length, previous) = (0, 0L);
        foreach (var (id, frequency) in postings)
        {
            Invariant.Holds(id > previous && frequency > 0);
            length += Varint.Write(target[length..], (ulong)((2 * (id - previous)) + (frequency == 1 ? 0 : 1)));
            if (frequency != 1) length += Varint.Write(target[length..], (ulong)frequency);
            previous = id;
        }

        return length;
    }

    public readonly PostingBlock GetEnumerator() => this;

    public bool MoveNext()
    {
        if (!Varint.TryRead(ref _rest, out var step)) return false;
        var frequency = 1UL;
        if ((step & 1) != 0) Invariant.Holds(Varint.TryRead(ref _rest, out frequency));
        Current = new Posting(Current.Id + (long)(step >> 1), (int)frequency);
        return true;
    }
}
