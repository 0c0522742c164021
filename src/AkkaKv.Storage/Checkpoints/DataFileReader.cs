using System.Buffers;
using System.IO.Hashing;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Reads a data file, and compares it with the length and the hash in its manifest. Whatever is wrong with the file causes a
/// <see cref="DamagedDataException"/>. Not thread-safe.
/// </summary>
internal sealed class DataFileReader : IDisposable
{
    private readonly IFile _file;
    private readonly string _path;
    private readonly DataFile _expected;
    private readonly XxHash3 _hash = new();
    private long _hashedBytes;

    /// <param name="name">The file's name, if it does not have its final one yet.</param>
    public DataFileReader(IFileSystem files, DataFile expected, string? name = null)
    {
        name ??= FileNames.DataFile(expected.Id);
        (_expected, _path) = (expected, files.PathOf(name));
        _file = files.OpenRequired(name, "a data file of the checkpoint is missing");
    }

    /// <summary>Makes the next reads come from the disk, and not from the page cache.</summary>
    public void DropCache() => _file.DropCache();

    /// <summary>Reads a part of the file. The read that completes a pass from the beginning verifies the hash.</summary>
    public void Read(long offset, Span<byte> destination)
    {
        var end = offset + destination.Length;
        if (_file.ReadDurable(offset, destination, _path) < destination.Length)
            throw new DamagedDataException(_path, _file.Length, "the data file is truncated");
        if (offset > _hashedBytes || end <= _hashedBytes) return;
        _hash.Append(destination[(int)(_hashedBytes - offset)..]);
        _hashedBytes = end;
        if (end == _expected.Length && (_hash.GetCurrentHashAsUInt64() != _expected.Id.Hash || _file.Length != end))
            throw new DamagedDataException(_path, 0, "the data file does not match the hash in its name");
    }

    /// <summary>Reads the whole file.</summary>
    /// <param name="decoder">Receives the content; null to verify only the hash.</param>
    /// <param name="onChunk">Gets the progress in bytes after each read. It may pause or cancel the work.</param>
    public void ReadAll(DataFileDecoder? decoder, Action<int>? onChunk = null)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(IoThrottle.ChunkBytes, _expected.Length));
        try
        {
            decoder?.Read(ReadChunk);
            while (decoder?.SkipsValues != true && _expected.Length - _hashedBytes is > 0 and var rest)
                ReadChunk(_hashedBytes, buffer.AsSpan(0, (int)Math.Min(IoThrottle.ChunkBytes, rest)));
        }
        catch (SnapshotDamagedException damage)
        {
            throw new DamagedDataException(_path, damage.Offset, damage.Reason);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        void ReadChunk(long offset, Span<byte> chunk)
        {
            var before = _hashedBytes;
            Read(offset, chunk);
            onChunk?.Invoke((int)(_hashedBytes - before));
        }
    }

    public void Dispose() => _file.Dispose();
}
