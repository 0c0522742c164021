namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Pages that nobody has any more, by their length. Where elements come and go, one page soon grows to the length that another one has
/// left behind. A new array would live long enough to be moved twice by the garbage collector, which costs more than the write itself.
/// <para>
/// Those of one length are a chain of links, and a write adds its old page with the link that its new one has just left: so it waits for
/// memory once, where a dictionary of stacks makes it wait eight times.
/// </para>
/// </summary>
internal sealed class PagePool
{
    /// <summary>Of all of them; beyond that they are let go, as they have lengths that nobody asks for.</summary>
    private const int BytesMax = 2 * 1024 * 1024;

    private const int PagesPerLengthMax = 32;

    /// <summary>The one at 0 ends all chains.</summary>
    private readonly List<PageLink> _links = [default];

    /// <summary>By length; as long as the longest page so far needs it.</summary>
    private PageChain[] _chains = [];

    /// <summary>The first of the links that have no page.</summary>
    private int _free;
    private int _bytes;

    /// <summary>An array of just this length, with anything in it.</summary>
    public byte[] Rent(int length)
    {
        if (length >= _chains.Length || _chains[length].Count == 0) return GC.AllocateUninitializedArray<byte>(length);
        var (first, count) = _chains[length];
        var (page, next) = _links[first];
        _chains[length] = new PageChain(next, count - 1);
        (_links[first], _free) = (new PageLink(null, _free), first);
        _bytes -= length;
        return page!;
    }

    public void Return(byte[] page)
    {
        if (page.Length is 0 or > Page.OnlyPageBytesMax) return;
        if (_bytes > BytesMax)
        {
            _links.RemoveRange(1, _links.Count - 1);
            (_chains, _free, _bytes) = ([], 0, 0);
        }

        if (page.Length >= _chains.Length) Array.Resize(ref _chains, 2 * page.Length);
        var (next, count) = _chains[page.Length];
        if (count == PagesPerLengthMax) return;
        if (_free == 0)
        {
            _free = _links.Count;
            _links.Add(default);
        }

        _chains[page.Length] = new PageChain(_free, count + 1);
        (_links[_free], _free) = (new PageLink(page, next), _links[_free].Next);
        _bytes += page.Length;
    }

    private readonly record struct PageLink(byte[]? Page, int Next);

    private readonly record struct PageChain(int First, int Count);
}
