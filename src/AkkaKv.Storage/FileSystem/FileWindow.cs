namespace AkkaKv.Storage.FileSystem;

/// <summary>A read buffer that serves small sequential reads from large chunks of a file.</summary>
/// <param name="file">The file to read.</param>
/// <param name="buffer">The initial buffer, whose length is the minimum size of each read from the file.</param>
/// <param name="length">The length of the part of the file that may be read.</param>
internal sealed class FileWindow(IFile file, byte[] buffer, long length)
{
    public const int ChunkBytes = 1024 * 1024;

    private byte[] _buffer = buffer;
    private long _start;
    private int _count;

    public FileWindow(IFile file)
        : this(file, new byte[(int)Math.Min(ChunkBytes, file.Length)], file.Length)
    {
    }

    public IFile File => file;

    public long Length => length;

    /// <summary>
    /// Returns <paramref name="bytes"/> bytes at <paramref name="offset"/>, or fewer at the end of the file. Valid until the next call.
    /// </summary>
    public ReadOnlySpan<byte> GetSpan(long offset, int bytes) => GetMemory(offset, bytes).Span;

    /// <summary>Like <see cref="GetSpan"/>, for callers that need to store the result in a field.</summary>
    public ReadOnlyMemory<byte> GetMemory(long offset, int bytes)
    {
        if (offset < _start || offset + bytes > _start + _count) Fill(offset, bytes);
        var from = (int)(offset - _start);
        return _buffer.AsMemory(from, Math.Min(bytes, _count - from));
    }

    /// <summary>
    /// Returns the offset of the first non-zero byte at or after <paramref name="offset"/>, or the file's length if there is none.
    /// </summary>
    public long FirstNonZero(long offset)
    {
        // Search what the buffer holds before refilling it, because recovery calls this for every block of a reused segment's old content.
        while (offset < Length && !GetSpan(offset, 1).IsEmpty)
        {
            var chunk = _buffer.AsSpan((int)(offset - _start).._count);
            var found = chunk.IndexOfAnyExcept((byte)0);
            if (found >= 0) return offset + found;
            offset += chunk.Length;
        }

        return Length;
    }

    /// <summary>Copies the bytes at <paramref name="offset"/>. A long range does not pass through the buffer.</summary>
    /// <returns>False if the file ends before the range does.</returns>
    public bool TryCopy(long offset, Span<byte> target)
    {
        if (target.Length <= _buffer.Length / 2) _ = GetSpan(offset, target.Length);
        return Copy(offset, target) == target.Length;
    }

    private void Fill(long offset, int bytes)
    {
        var buffer = _buffer.Length < bytes ? new byte[bytes] : _buffer;
        (_count, _start, _buffer) = (Copy(offset, buffer), offset, buffer);
    }

    /// <summary>Copies what the buffer holds of a range, and reads the rest.</summary>
    /// <returns>The number of bytes, which is less than requested only at the end.</returns>
    private int Copy(long offset, Span<byte> target)
    {
        target = target[..(int)Math.Clamp(length - offset, 0, target.Length)];
        var held = offset >= _start ? (int)Math.Clamp(_start + _count - offset, 0, target.Length) : 0;
        if (held > 0) _buffer.AsSpan((int)(offset - _start), held).CopyTo(target);
        try
        {
            return held == target.Length ? held : held + file.Read(offset + held, target[held..]);
        }
        catch (StorageFailureException exception) when (exception.IsUnreadable)
        {
            throw new DamagedDataException(exception.File, offset, "the read failed with an I/O error");
        }
    }
}
