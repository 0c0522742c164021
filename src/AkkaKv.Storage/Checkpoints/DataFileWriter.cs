using System.Buffers;
using System.IO.Hashing;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Writes the new data files of one checkpoint, one after another. Each gets its name only after it has been synced and read back from the
/// disk, and is then held until this is disposed. Not thread-safe.
/// </summary>
/// <param name="onChunk">Called after each chunk that was written or read back. It may pause or cancel the work.</param>
internal sealed class DataFileWriter(DataFileDirectory directory, Action onChunk) : IBufferWriter<byte>, IDisposable
{
    private readonly DataFileHold _hold = new(directory);
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly XxHash3 _hash = new();
    private IFile? _file;
    private long _totalBytes;

    /// <summary>The length of the current file.</summary>
    public long Length { get; private set; }

    /// <summary>The hash of the current file.</summary>
    public ulong Hash
    {
        get
        {
            var hash = _hash.Clone();
            hash.Append(_buffer.WrittenSpan);
            return hash.GetCurrentHashAsUInt64();
        }
    }

    /// <summary>The bytes that all files take on disk so far. For any thread.</summary>
    public long TotalBytes => Volatile.Read(ref _totalBytes);

    public Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public void Advance(int count)
    {
        _buffer.Advance(count);
        Length += count;
        if (_buffer.WrittenCount >= IoThrottle.ChunkBytes) Flush();
    }

    /// <summary>Lists the files of a table, and writes the new ones along the way.</summary>
    public IEnumerable<DataFile> WriteFiles(TableCapture table, LogIndex checkpoint)
    {
        while (table.KeptFiles.TryDequeue(out var kept)) yield return kept;
        var items = new List<Item>();
        while (!table.IsClosed)
        {
            if (!table.TryTake(items)) continue;
            var encoder = new DataFileEncoder(table.Database, this, table.Values);
            do items.ForEach(encoder.Add);
            while (table.TryTake(items));
            var keysOffset = encoder.Complete();
            var file = table.EndFile(new DataFileId(checkpoint, Hash), Length, keysOffset, encoder);
            Complete(file, encoder.Digest);
            yield return file;
        }
    }

    /// <summary>Completes the current file. Further bytes begin the next one.</summary>
    /// <param name="digest">The <see cref="DataFileEncoder.Digest"/>; null for a file that another server has verified.</param>
    /// <exception cref="DamagedDataException">The file does not read back.</exception>
    public void Complete(DataFile file, ulong? digest)
    {
        if (_buffer.WrittenCount > 0) Flush();
        var temporary = _file!.Name;
        _file.Dispose();
        var decoder = digest is null ? null : new DataFileDecoder(file);
        using (var reader = new DataFileReader(directory.Files, file, temporary))
        {
            reader.DropCache();
            reader.ReadAll(decoder, _ => onChunk());
        }

        if (decoder?.Digest != digest)
            throw new DamagedDataException(directory.Files.PathOf(temporary), 0, "the data file differs from the keys in memory");
        directory.Publish(temporary, file.Id, _hold);
        (_file, Length) = (null, 0);
        _hash.Reset();
    }

    public void Dispose()
    {
        _hold.Dispose();
        if (_file is not { } file) return;
        _file = null;
        file.Dispose();
        directory.Files.DeleteIfPresent(file.Name);
    }

    /// <summary>Syncs each chunk, so that the log's fdatasync never has to wait for a whole file.</summary>
    private void Flush()
    {
        if (_file is null) directory.Reserve.RunWithReserve(() => _file = directory.CreateTemporary());
        directory.Reserve.RunWithReserve(() =>
        {
            _file!.Write(Length - _buffer.WrittenCount, _buffer.WrittenSpan);
            _file.Sync();
        });
        Volatile.Write(ref _totalBytes, _totalBytes + _buffer.WrittenCount);
        _hash.Append(_buffer.WrittenSpan);
        _buffer.ResetWrittenCount();
        onChunk();
    }
}
