using System.Buffers;

namespace AkkaKv.Core.State.Collections;

/// <summary>Makes pages of elements that come in their order, in runs as they stand in other pages.</summary>
internal sealed class PagePacker : IDisposable
{
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(2 * Page.OnlyPageBytesMax);
    private readonly List<byte[]> _pages = [];
    private int _length;

    /// <summary>Begins anew.</summary>
    public void Clear()
    {
        _pages.Clear();
        _length = 0;
    }

    /// <summary>Adds a part of a page.</summary>
    public void Add(byte[] page, int start, int end)
    {
        if (end - start <= Page.OnlyPageBytesMax)
        {
            Add(page.AsSpan(start, end - start));
            return;
        }

        Invariant.Holds(end - start == page.Length);
        Flush(Page.BytesMax);
        _pages.Add(page); // One large element, so there is no other part of it, and it need not be copied.
    }

    /// <summary>Adds a few elements, or a large one.</summary>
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

    /// <summary>The pages; good until they are cleared.</summary>
    /// <param name="onlyPageBytesMax">How long a page may be that is the only one.</param>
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

    /// <summary>Makes full pages until what is left would be one, or two that are half full.</summary>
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
