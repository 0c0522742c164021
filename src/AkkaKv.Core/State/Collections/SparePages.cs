namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Pages that nobody has any more, by their length. Where elements come and go, one page soon grows to the length that another one has
/// left behind. A new array would live long enough to be moved twice by the garbage collector, which costs more than the write itself.
/// <para>
/// Those of one length are a chain of links, and a write adds its old page with the link that its new one has just left: so it waits for
/// memory once, where a dictionary of stacks makes it wait eight times.
/// </para>
/// </summary>
internal sealed class SparePages
{
    /// <summary>Of all of them; beyond that they are let go, as they have lengths that nobody asks for.</summary>
    private const int BytesMax = 2 * 1024 * 1024;

    private const int OfOneLengthMax = 32;

    /// <summary>The one at 0 ends all chains.</summary>
    private readonly List<Link> _links = [default];

    /// <summary>By length; as long as the longest page so far needs it.</summary>
    private Chain[] _chains = [];

    /// <summary>The first of the links that have no page.</summary>
    private int _free;
    private int _bytes;

    /// <summary>An array of just this length, with anything in it.</summary>
    public byte[] Take(int length)
    {
        if (length >= _chains.Length || _chains[length].Count == 0) return GC.AllocateUninitializedArray<byte>(length);
        var (first, count) = _chains[length];
        var (page, next) = _links[first];
        _chains[length] = new Chain(next, count - 1);
        (_links[first], _free) = (new Link(null, _free), first);
        _bytes -= length;
        return page!;
    }

    public void Add(byte[] page)
    {
        if (page.Length is 0 or > Page.OnlyPageBytesMax) return;
        if (_bytes > BytesMax)
        {
            _links.RemoveRange(1, _links.Count - 1);
            (_chains, _free, _bytes) = ([], 0, 0);
        }

        if (page.Length >= _chains.Length) Array.Resize(ref _chains, 2 * page.Length);
        var (next, count) = _chains[page.Length];
        if (count == OfOneLengthMax) return;
        if (_free == 0)
        {
            _free = _links.Count;
            _links.Add(default);
        }

        _chains[page.Length] = new Chain(_free, count + 1);
        (_links[_free], _free) = (new Link(page, next), _links[_free].Next);
        _bytes += page.Length;
    }

    private readonly record struct Link(byte[]? Page, int Next);

    private readonly record struct Chain(int First, int Count);
}
