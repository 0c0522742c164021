using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Writes a snapshot file, under a temporary name until it is complete and durable. Not thread-safe. Disposing the writer before
/// <see cref="Complete()"/> deletes the file.
/// </summary>
internal sealed class SnapshotFileWriter : IBufferWriter<byte>, IDisposable
{
    /// <summary>A snapshot does not pause while its view keeps more old versions than this, because more would pile up.</summary>
    private const int RetainedBytesMax = 1024 * 1024;

    private readonly SnapshotDirectory _storage;
    private readonly IFile _file;
    private readonly IoThrottle _throttle;
    private readonly CancellationToken _cancellation;
    private readonly byte[] _frame = new byte[SnapshotFileFormat.FrameHeaderBytes + SnapshotFileFormat.FrameBytes];
    private readonly uint _seed;
    private byte[] _scratch = [];
    private PointInTimeView? _view;
    private int _fill;
    private long _frames;
    private long _unsynced;
    private bool _isClosed;

    internal SnapshotFileWriter(
        SnapshotDirectory storage, IFile file, ClusterId cluster, LogPosition position, IoThrottle throttle, CancellationToken cancellation)
    {
        _storage = storage;
        _file = file;
        _throttle = throttle;
        _cancellation = cancellation;
        Position = position;
        DataFiles = new DataFileWriter(storage.DataFiles, OnChunk);
        Span<byte> header = stackalloc byte[SnapshotFileFormat.HeaderBytes];
        _seed = SnapshotFileFormat.WriteHeader(cluster, position, header);
        try
        {
            storage.Reserve.Write(file, 0, header);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The last position that the snapshot covers.</summary>
    public LogPosition Position { get; }

    /// <summary>The number of content bytes written so far.</summary>
    public long Length => (Volatile.Read(ref _frames) * SnapshotFileFormat.FrameBytes) + _fill;

    /// <summary>Writes the new data files that the content refers to.</summary>
    public DataFileWriter DataFiles { get; }

    /// <summary>The bytes written so far, with those of the data files.</summary>
    public long DiskBytes => Length + DataFiles.TotalBytes;

    internal string TemporaryName => _file.Name;

    /// <summary>Appends content.</summary>
    /// <exception cref="StorageFailureException">
    /// The disk is full (dispose the writer and retry later) or has failed (stop the process).
    /// </exception>
    public void Append(ReadOnlySpan<byte> content)
    {
        while (!content.IsEmpty)
        {
            if (_fill == SnapshotFileFormat.FrameBytes) WriteFrame(isLast: false);
            var count = Math.Min(content.Length, SnapshotFileFormat.FrameBytes - _fill);
            content[..count].CopyTo(_frame.AsSpan(SnapshotFileFormat.FrameHeaderBytes + _fill));
            _fill += count;
            content = content[count..];
        }
    }

    /// <summary>
    /// Makes the snapshot durable under its final name. It becomes current only when a checkpoint or restart record refers to it.
    /// </summary>
    public void Complete() => Publish(verifier: null);

    /// <summary>Writes a view as the whole content, and completes the file if that reads back as the same state.</summary>
    /// <param name="operations">The commands that this build supports. Only simulations use a different set.</param>
    /// <param name="files">The data files of a checkpoint, which are written as they are enumerated.</param>
    /// <exception cref="SnapshotDamagedException">The content does not read back.</exception>
    /// <exception cref="DamagedDataException">The disk has damaged the new file. No other file is affected.</exception>
    public void Complete(PointInTimeView view, OperationSet? operations = null, IEnumerable<DataFile>? files = null)
    {
        _view = view;
        var digest = new StateDigest();
        var writer = new SnapshotWriter(view, digest, files);
        while (writer.WriteNext(this))
        {
        }

        var verifier = SnapshotReader.Verifying(digest, operations);
        verifier.DataFiles = static (_, _) => { }; // Each has been read back by itself.
        Publish(verifier);
    }

    public void Dispose()
    {
        DataFiles.Dispose();
        if (_isClosed) return;
        _isClosed = true;
        _file.Dispose();
        _storage.Abandon(this);
    }

    /// <inheritdoc/>
    public void Advance(int count) => Append(_scratch.AsSpan(0, count));

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_scratch.Length < Math.Max(sizeHint, 4096)) _scratch = new byte[Math.Max(sizeHint, 4096)];
        return _scratch;
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private void Publish(SnapshotReader? verifier)
    {
        Invariant.Holds(!_isClosed);
        WriteFrame(isLast: true);
        _file.Sync();
        _file.Dispose();
        _storage.Publish(this, _throttle, verifier, _cancellation);
        _isClosed = true;
    }

    private void WriteFrame(bool isLast)
    {
        _cancellation.ThrowIfCancellationRequested();
        var frame = _frame.AsSpan(0, SnapshotFileFormat.FrameHeaderBytes + _fill);
        SnapshotFileFormat.SealFrame(_seed, _frames, isLast, frame);
        _storage.Reserve.Write(_file, SnapshotFileFormat.FrameOffset(_frames), frame);
        if (isLast) return;
        _frames++;
        _fill = 0;
        _unsynced += frame.Length;
        if (_unsynced < IoThrottle.ChunkBytes) return;

        // Sync each chunk, so that the log's fdatasync never has to wait for the whole file.
        _file.Sync();
        _unsynced = 0;
        OnChunk();
    }

    private void OnChunk()
    {
        _cancellation.ThrowIfCancellationRequested();
        if (_view is { IsClosed: false }) _view.ThrowIfAbandoned();
        if (_view is { IsAwaited: true } or { RetainedBytes: > RetainedBytesMax }) _throttle.SkipPause();
        else _throttle.Pause();
    }
}
