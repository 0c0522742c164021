using System.Buffers;

namespace AkkaKv.Core.State.Collections;

/// <summary>Packs ordered runs of encoded elements into pages.</summary>
internal sealed class PagePacker : IDisposable
{
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(2 * Page.OnlyPageBytesMax);
    private readonly List<byte[]> _pages = [];
    private int _length;

    /// <summary>Discards all pages and buffered elements.</summary>
    public void Clear()
    {
        _pages.Clear();
        _length = 0;
    }

    /// <summary>Adds the elements in a range of a page.</summary>
    public void Add(byte[] page, int start, int end)
    {
        if (end - start <= Page.OnlyPageBytesMax)
        {
            Add(page.AsSpan(start, end - start));
            return;
        }

        Invariant.Holds(end - start == page.Length);
        Flush(Page.BytesMax);
        _pages.Add(page); // Such a page holds a single large element, so it is shared instead of copied.
    }

    /// <summary>Adds a few encoded elements, or a single large one.</summary>
    public void Add(ReadOnlySpan<byte> elements)
    {
        if (elements.Length > Page.OnlyPageBytesMax)
        {
            Flush(Page.BytesMax);
            _pages.Add(elements.ToArray());
            return;
        }

        if (elements.Length > _buffer.Length - _length) EmitFullPages();
        elements.CopyTo(_buffer.AsSpan(_length));
        _length += elements.Length;
    }

    /// <summary>Returns the pages. The list is valid until <see cref="Clear"/> is called.</summary>
    /// <param name="onlyPageBytesMax">The maximum size of the page if there is only one.</param>
    public List<byte[]> Complete(int onlyPageBytesMax)
    {
        Flush(_pages.Count == 0 ? onlyPageBytesMax : Page.BytesMax);
        return _pages;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);

    private void Flush(int bytesMax)
    {
        if (_length > bytesMax)
        {
            EmitFullPages();
            bytesMax = Page.BytesMax;
        }

        if (_length == 0) return;
        var cut = _length > bytesMax ? Page.Middle(_buffer.AsSpan(0, _length)) : 0;
        if (cut > 0) _pages.Add(_buffer[..cut]);
        _pages.Add(_buffer[cut.._length]);
        _length = 0;
    }

    /// <summary>Emits full pages until at most two pages' worth of bytes remains.</summary>
    private void EmitFullPages()
    {
        var start = 0;
        while (_length - start > 2 * Page.BytesMax)
        {
            var end = Page.Read(_buffer, start).End;
            while (end < _length && Page.Read(_buffer, end).End - start <= Page.BytesMax) end = Page.Read(_buffer, end).End;
            _pages.Add(_buffer[start..end]);
            start = end;
        }

        _buffer.AsSpan(start, _length - start).CopyTo(_buffer);
        _length -= start;
    }
}
