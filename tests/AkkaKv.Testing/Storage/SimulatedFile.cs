namespace AkkaKv.Testing;

/// <summary>A file on a simulated disk: its page cache, its durable content and its dirty sectors.</summary>
internal sealed class SimulatedFile
{
    private const int SectorBytes = 512;

    private static ulong _lastInode;

    private readonly SparseBytes _durable = new();
    private readonly SortedSet<long> _dirty = [];
    private bool _isTruncationPending;

    public ulong Inode { get; } = Interlocked.Increment(ref _lastInode);

    /// <summary>The page cache, which is the content that processes read.</summary>
    public SparseBytes Content { get; } = new();

    /// <summary>The number of preallocated bytes.</summary>
    public long PreallocatedBytes { get; set; }

    public long Length => Math.Max(Content.Length, PreallocatedBytes);

    /// <summary>The size of the dirty sectors that have durable content already.</summary>
    public long OverwrittenBytes =>
        _isTruncationPending ? 0 : (long)SectorBytes * _dirty.Count(sector => sector < _durable.Length / SectorBytes);

    public void Set(byte[] content)
    {
        Content.Set(content);
        _durable.Set(content);
        _dirty.Clear();
        _isTruncationPending = false;
    }

    /// <summary>Truncates the file to zero length. The truncation is durable after the next sync.</summary>
    public void Truncate()
    {
        Content.Set([]);
        PreallocatedBytes = 0;
        _dirty.Clear();
        _isTruncationPending = true;
    }

    public bool Write(long offset, ReadOnlySpan<byte> source)
    {
        Content.Write(offset, source);
        for (var sector = offset / SectorBytes; sector * SectorBytes < offset + source.Length; sector++) _dirty.Add(sector);
        return true;
    }

    public bool Sync()
    {
        ApplyTruncation();
        foreach (var sector in _dirty) MakeDurable(sector);
        _dirty.Clear();
        return true;
    }

    /// <summary>
    /// Simulates a failed fsync on Linux: dirty pages are marked clean without being written, and only rewriting them makes them durable.
    /// </summary>
    public void FailSync() => _dirty.Clear();

    public void LosePower(Func<bool> survives)
    {
        if (_isTruncationPending && survives()) ApplyTruncation();
        _isTruncationPending = false;
        foreach (var sector in _dirty)
            if (survives()) MakeDurable(sector);
        _dirty.Clear();
        Content.Set(_durable.ToArray());
    }

    private void ApplyTruncation()
    {
        if (_isTruncationPending) _durable.Set([]);
        _isTruncationPending = false;
    }

    private void MakeDurable(long sector)
    {
        Span<byte> bytes = stackalloc byte[SectorBytes];
        _durable.Write(sector * SectorBytes, bytes[..Content.Read(sector * SectorBytes, bytes)]);
    }
}

/// <summary>A growable sparse byte array. Pages that contain only zeros, as most of a preallocated segment does, use no memory.</summary>
internal sealed class SparseBytes
{
    private const int PageBytes = 4096;

    private readonly List<byte[]?> _pages = [];

    public int Length { get; private set; }

    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        Read(0, bytes);
        return bytes;
    }

    public void Set(ReadOnlySpan<byte> content)
    {
        _pages.Clear();
        Length = 0;
        Write(0, content);
    }

    /// <summary>Copies bytes from <paramref name="offset"/> and returns their number, which is less than requested at the end.</summary>
    public int Read(long offset, Span<byte> destination)
    {
        var count = (int)Math.Clamp(Length - offset, 0, destination.Length);
        for (var done = 0; done < count;)
        {
            var (page, start) = Math.DivRem((int)offset + done, PageBytes);
            var chunk = destination[done..Math.Min(count, done + PageBytes - start)];
            if (_pages[page] is { } bytes) bytes.AsSpan(start, chunk.Length).CopyTo(chunk);
            else chunk.Clear();
            done += chunk.Length;
        }

        return count;
    }

    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        Length = Math.Max(Length, checked((int)(offset + source.Length)));
        while (_pages.Count * PageBytes < Length) _pages.Add(null);
        for (var done = 0; done < source.Length;)
        {
            var (page, start) = Math.DivRem((int)offset + done, PageBytes);
            var chunk = source[done..Math.Min(source.Length, done + PageBytes - start)];
            if (_pages[page] is not null || chunk.ContainsAnyExcept((byte)0))
                chunk.CopyTo((_pages[page] ??= new byte[PageBytes]).AsSpan(start));
            done += chunk.Length;
        }
    }
}
