namespace AkkaKv.Storage.FileSystem;

/// <summary>A read buffer that serves small sequential reads from large chunks of a file.</summary>
/// <param name="file">The file to read.</param>
/// <param name="chunkBytes">The minimum size of each read from the file.</param>
internal sealed class FileWindow(IFile file, int chunkBytes = FileWindow.ChunkBytes)
{
    public const int ChunkBytes = 1024 * 1024;

    private byte[] _buffer = new byte[(int)Math.Min(chunkBytes, file.Length)];
    private long _start;
    private int _count;

    public IFile File => file;

    public long Length { get; } = file.Length;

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
        while (offset < Length)
        {
            var chunk = GetSpan(offset, (int)Math.Min(ChunkBytes, Length - offset));
            var found = chunk.IndexOfAnyExcept((byte)0);
            if (found >= 0) return offset + found;
            if (chunk.IsEmpty) break;
            offset += chunk.Length;
        }

        return Length;
    }

    private void Fill(long offset, int bytes)
    {
        if (_buffer.Length < bytes) _buffer = new byte[bytes];
        try
        {
            _count = file.Read(offset, _buffer);
            _start = offset;
        }
        catch (StorageFailureException exception) when (exception.IsUnreadable)
        {
            throw new DamagedDataException(exception.File, offset, "the read failed with an I/O error");
        }
    }
}
