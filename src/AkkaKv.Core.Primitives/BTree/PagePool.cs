namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A pool of unreferenced pages, by exact length. Under insertions and removals, one page soon grows to a length that another has just
/// released. A newly allocated page would live long enough to be promoted twice by the garbage collector, which costs more than the write
/// itself.
/// <para>
/// The pages of one length form a linked list in a shared array. A write returns its old page in the link that renting the new page has
/// just freed, so it causes one cache miss where a dictionary of stacks causes eight.
/// </para>
/// </summary>
internal sealed class PagePool
{
    /// <summary>
    /// The limit on the total size. Beyond it the pool is cleared, because it has filled up with lengths that are not requested.
    /// </summary>
    private const int BytesMax = 2 * 1024 * 1024;

    private const int PagesPerLengthMax = 32;

    /// <summary>The links of all chains. Index 0 is the end marker.</summary>
    private readonly List<PageLink> _links = [default];

    /// <summary>The chains by page length. The array grows on demand.</summary>
    private PageChain[] _chains = [];

    /// <summary>The first link of the free list.</summary>
    private int _free;
    private int _bytes;

    /// <summary>Returns an array of exactly this length, with undefined contents.</summary>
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
        if (_bytes > BytesMax) Clear();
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

    public void Clear()
    {
        _links.RemoveRange(1, _links.Count - 1);
        _chains = [];
        _free = 0;
        _bytes = 0;
    }

    private readonly record struct PageLink(byte[]? Page, int Next);

    private readonly record struct PageChain(int First, int Count);
}
