using System.Runtime.InteropServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Pages that nobody has any more, by their length. Where elements come and go, one page soon grows to the length that another one has
/// left behind. A new array would live long enough to be moved twice by the garbage collector, which costs more than the write itself.
/// </summary>
internal sealed class SparePages
{
    /// <summary>Of all of them; beyond that they are let go, as they have lengths that nobody asks for.</summary>
    private const int BytesMax = 2 * 1024 * 1024;

    private const int OfOneLengthMax = 32;

    private readonly Dictionary<int, Stack<byte[]>> _pages = [];
    private int _bytes;

    /// <summary>An array of just this length, with anything in it.</summary>
    public byte[] Take(int length)
    {
        if (!_pages.TryGetValue(length, out var pages) || !pages.TryPop(out var page)) return GC.AllocateUninitializedArray<byte>(length);
        _bytes -= length;
        return page;
    }

    public void Add(byte[] page)
    {
        if (page.Length is 0 or > Page.OnlyPageBytesMax) return;
        if (_bytes > BytesMax)
        {
            _pages.Clear();
            _bytes = 0;
        }

        var pages = CollectionsMarshal.GetValueRefOrAddDefault(_pages, page.Length, out _) ??= [];
        if (pages.Count == OfOneLengthMax) return;
        pages.Push(page);
        _bytes += page.Length;
    }
}
