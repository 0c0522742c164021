using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Writes the bytes of another server's <see cref="SnapshotExport"/> straight to the files that they come from. Disposing it before
/// <see cref="Complete"/> deletes them. Not thread-safe.
/// </summary>
internal sealed class SnapshotImport(
    SnapshotDirectory snapshots, ClusterId cluster, LogPosition position, CancellationToken cancellation = default) : IDisposable
{
    private readonly SnapshotFileWriter _manifest = snapshots.Receive(cluster, position, cancellation);
    private readonly ManifestScanner _scanner = new();
    private int _completeFiles;

    /// <summary>The number of bytes that have been written.</summary>
    public long Length { get; private set; }

    /// <summary>Writes the next bytes. After an exception, the import can only be disposed.</summary>
    /// <exception cref="StorageFailureException">The disk is full or has failed.</exception>
    /// <exception cref="DamagedDataException">A data file does not match the manifest.</exception>
    /// <exception cref="SnapshotDamagedException">There are too many bytes, or values are external.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        var scanned = _scanner.Take(bytes);
        var own = _scanner.Files.Count == 0 ? bytes.Length : scanned;
        _manifest.Append(bytes[..own]);
        if (scanned > 0 && _scanner.IsComplete) RequireSpace();
        for (var rest = bytes[own..]; !rest.IsEmpty;) rest = rest[AppendToFile(rest)..];
        Length += bytes.Length;
    }

    /// <inheritdoc cref="SnapshotFileWriter.Complete()"/>
    /// <exception cref="SnapshotDamagedException">Data files are missing.</exception>
    public void Complete()
    {
        if (_completeFiles < _scanner.Files.Count) throw new SnapshotDamagedException(Length, "it ends too early");
        _manifest.Complete();
    }

    public void Dispose() => _manifest.Dispose();

    /// <summary>The reserve covers no second copy of the data, so a transfer that cannot fit ends before it fills the disk.</summary>
    private void RequireSpace()
    {
        var bytes = _scanner.Files.Where(file => !snapshots.DataFiles.Contains(file.Id)).Sum(static file => file.Length);
        if (snapshots.Reserve.TryHold(bytes)) return;
        var beyondReserve = ((bytes - snapshots.Reserve.Bytes) >> 20) + 1;
        throw new StorageFailureException(
            "posix_fallocate", snapshots.DataFiles.Files.Root, StorageFailureException.NoSpace,
            $"the snapshot needs {beyondReserve} MiB of free space. "
            + "Delete keys, enlarge the disk, or start this server with an empty data directory");
    }

    private int AppendToFile(ReadOnlySpan<byte> bytes)
    {
        if (_completeFiles == _scanner.Files.Count) throw new SnapshotDamagedException(Length, "bytes follow its end");
        var (file, writer) = (_scanner.Files[_completeFiles], _manifest.DataFiles);
        if (file.HasExternalValues) throw new SnapshotDamagedException(Length, "it has external values");
        var count = (int)Math.Min(bytes.Length, file.Length - writer.Length);
        writer.Write(bytes[..count]);
        if (writer.Length < file.Length) return count;
        writer.Complete(file, digest: null);
        _completeFiles++;
        return count;
    }
}
