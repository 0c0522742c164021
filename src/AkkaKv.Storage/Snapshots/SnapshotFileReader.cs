using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Reads a snapshot file and verifies its checksums. The file stays readable if it is deleted meanwhile. Not thread-safe.
/// </summary>
internal sealed class SnapshotFileReader : IDisposable
{
    /// <summary>The number of frames that are read and verified in parallel when the state is loaded.</summary>
    private const int FramesPerRead = 16;

    /// <summary>Smaller data files are not worth further threads and their buffers.</summary>
    private const long ParallelBytesMin = 8 * 1024 * 1024;

    private readonly IFileSystem _files;
    private readonly IFile _file;
    private readonly string _path;
    private readonly byte[] _frame = new byte[SnapshotFileFormat.FrameHeaderBytes + SnapshotFileFormat.FrameBytes];
    private readonly uint _seed;
    private readonly long _frames;
    private long _loaded = -1;

    private SnapshotFileReader(IFileSystem files, IFile file, string path)
    {
        (_files, _file, _path) = (files, file, path);
        Span<byte> header = stackalloc byte[SnapshotFileFormat.HeaderBytes];
        if (ReadFile(0, header) < header.Length || !SnapshotFileFormat.TryReadHeader(header, out var cluster, out var position, out _seed))
            throw new DamagedDataException(path, 0, "the snapshot's header is corrupt");

        var body = file.Length - SnapshotFileFormat.HeaderBytes;
        _frames = (body + _frame.Length - 1) / _frame.Length;
        Length = body - (_frames * SnapshotFileFormat.FrameHeaderBytes);
        if (_frames == 0 || body - ((_frames - 1) * _frame.Length) < SnapshotFileFormat.FrameHeaderBytes)
            throw new DamagedDataException(path, file.Length, "the snapshot is truncated");
        ClusterId = cluster;
        Position = position;
    }

    /// <summary>The last position that the snapshot covers.</summary>
    public LogPosition Position { get; }

    public ClusterId ClusterId { get; }

    /// <summary>The content's length in bytes.</summary>
    public long Length { get; }

    /// <summary>The files that hold the items; none if they are in the content.</summary>
    /// <exception cref="DamagedDataException">A frame is corrupt.</exception>
    public IReadOnlyList<DataFile> DataFiles => field ??= FindDataFiles();

    /// <summary>True for a checkpoint whose data may exceed memory. It reads the manifest.</summary>
    public bool IsTiered => DataFiles.Count > 0 && ReadState(includeItems: false).IsTiered;

    /// <inheritdoc cref="SnapshotReader.Values"/>
    internal ValueStore? Values { get; set; }

    /// <inheritdoc cref="SnapshotReader.Preload"/>
    internal PreloadRule Preload { get; set; } = PreloadRule.OnDemand;

    /// <summary>With tiering, keeps a snapshot without data files within the <see cref="PreloadRule.HeapBytes"/> while it loads.</summary>
    internal ValueSpill? Spill { get; set; }

    /// <summary>Gets each of the <see cref="DataFile.ExternalFiles"/> before any key is loaded.</summary>
    internal Action<DataFileId>? OnExternalFile { get; set; }

    internal Action? OnClosed { get; set; }

    /// <exception cref="DamagedDataException">The file is missing, or its header or length is invalid.</exception>
    public static SnapshotFileReader Open(IFileSystem files, string name)
    {
        var file = files.OpenRequired(name, "the snapshot that the log refers to is missing");
        try
        {
            return new SnapshotFileReader(files, file, files.PathOf(name));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Reads content starting at <paramref name="offset"/>.</summary>
    /// <returns>The number of bytes read, which is less than requested only at the end.</returns>
    /// <exception cref="DamagedDataException">A frame is corrupt.</exception>
    public int Read(long offset, Span<byte> destination)
    {
        var total = 0;
        while (total < destination.Length && offset < Length)
        {
            var number = offset / SnapshotFileFormat.FrameBytes;
            var content = Load(number)[(int)(offset % SnapshotFileFormat.FrameBytes)..];
            var count = Math.Min(content.Length, destination.Length - total);
            content[..count].CopyTo(destination[total..]);
            total += count;
            offset += count;
        }

        return total;
    }

    /// <summary>Decodes the content, on all cores.</summary>
    /// <param name="includeItems">False to discard the items, which yields a metadata-only state.</param>
    /// <param name="progress">Is kept up to date, and stays as it is after a failure.</param>
    /// <exception cref="DamagedDataException">A file is missing or corrupt.</exception>
    public KeyValueState ReadState(bool includeItems = true, LoadProgress? progress = null, CancellationToken cancellation = default)
    {
        var isParallel = DataFiles.Sum(static file => file.Length) >= ParallelBytesMin;
        return ReadState(new SnapshotReader(includeItems) { RunPieces = isParallel ? ParallelPieces.Run : null }, progress, cancellation);
    }

    /// <summary>Decodes the content with a given reader.</summary>
    public KeyValueState ReadState(SnapshotReader reader, LoadProgress? progress = null, CancellationToken cancellation = default)
    {
        progress ??= new LoadProgress();
        (progress.Index, progress.LoadedBytes, progress.Length) = (Position.Index, 0, Length + DataFiles.Sum(static file => file.Length));
        var needsOnlyKeys = Values is not null && Preload.HasTiering;
        (progress.LoadedKeys, progress.Keys) = (0, needsOnlyKeys ? DataFiles.Sum(static file => (long)file.LiveCount) : 0);
        reader.DataFiles = ReadDataFile;
        (reader.Values, reader.Preload) = (Values, Preload.For(DataFiles));
        var buffer = new byte[Math.Min(_frames, FramesPerRead) * _frame.Length];
        Span<byte> FrameAt(long number) => buffer.AsSpan((int)(number % FramesPerRead) * _frame.Length, LengthOf(number));
        for (var first = 0L; first < _frames; first += FramesPerRead)
        {
            cancellation.ThrowIfCancellationRequested();
            var count = (int)Math.Min(FramesPerRead, _frames - first);
            ParallelPieces.Run(count, piece => ReadFrame(first + piece, FrameAt(first + piece)));
            for (var i = 0; i < count; i++) reader.Append(FrameAt(first + i)[SnapshotFileFormat.FrameHeaderBytes..]);
            if (DataFiles.Count == 0 && Spill is not null && reader.FlushItems() is { } partial)
                Spill.LimitMemory(partial, Preload.HeapBytes, cancellation);
            OnLoaded((int)Math.Min(count * SnapshotFileFormat.FrameBytes, Length - (first * SnapshotFileFormat.FrameBytes)));
        }

        var state = reader.Complete();
        progress.Length = 0;
        return state;

        void OnLoaded(int bytes)
        {
            cancellation.ThrowIfCancellationRequested();
            progress.Add(bytes, keys: 0);
        }

        void ReadDataFile(DataFile file, DataFileDecoder decoder)
        {
            using var data = Open(file);
            var unreadBytes = file.Length;
            data.ReadAll(decoder, bytes =>
            {
                unreadBytes -= bytes;
                OnLoaded(bytes);
            });
            progress.Add(unreadBytes, file.LiveCount); // Values that are skipped count as loaded.
        }
    }

    /// <summary>Reads the file and its data files to verify their checksums.</summary>
    /// <exception cref="DamagedDataException">A file is missing or corrupt.</exception>
    public void Verify()
    {
        for (var number = 0L; number < _frames; number++) Load(number);
        foreach (var file in DataFiles)
        {
            using var reader = Open(file);
            reader.ReadAll(decoder: null);
        }
    }

    /// <summary>Opens one of the <see cref="DataFiles"/>.</summary>
    public DataFileReader Open(DataFile file) => new(_files, file);

    /// <summary>Verifies this file alone, as it is on the disk and not in the page cache.</summary>
    /// <param name="verifier">Receives the content; null to verify only the checksums.</param>
    /// <exception cref="SnapshotDamagedException">The verifier refuses the content.</exception>
    internal void VerifyOnDisk(IoThrottle throttle, SnapshotReader? verifier, CancellationToken cancellation)
    {
        const int framesPerChunk = IoThrottle.ChunkBytes / SnapshotFileFormat.FrameBytes;
        _file.DropCache();
        for (var number = 0L; number < _frames; number++)
        {
            cancellation.ThrowIfCancellationRequested();
            var content = Load(number);
            verifier?.Append(content);
            if ((number + 1) % framesPerChunk == 0) throttle.Pause();
        }

        verifier?.Complete();
    }

    /// <summary>Returns the content as a stream. The reader must stay open while the stream is used.</summary>
    public Stream OpenContent() => new SnapshotContentStream(this);

    public void Dispose()
    {
        _file.Dispose();
        Spill?.Release();
        OnClosed?.Invoke();
    }

    private ReadOnlySpan<byte> Load(long number)
    {
        var frame = _frame.AsSpan(0, LengthOf(number));
        if (_loaded != number)
        {
            _loaded = -1;
            ReadFrame(number, frame);
            _loaded = number;
        }

        return frame[SnapshotFileFormat.FrameHeaderBytes..];
    }

    private int LengthOf(long frame) => SnapshotFileFormat.FrameHeaderBytes
        + (int)Math.Min(SnapshotFileFormat.FrameBytes, Length - (frame * SnapshotFileFormat.FrameBytes));

    /// <summary>Reads and verifies a frame. Callable from any thread.</summary>
    private void ReadFrame(long number, Span<byte> frame)
    {
        var offset = SnapshotFileFormat.FrameOffset(number);
        if (ReadFile(offset, frame) < frame.Length || !SnapshotFileFormat.IsValidFrame(_seed, number, number == _frames - 1, frame))
            throw new DamagedDataException(_path, offset, "a snapshot frame is corrupt");
    }

    private int ReadFile(long offset, Span<byte> destination) => _file.ReadDurable(offset, destination, _path);

    private List<DataFile> FindDataFiles()
    {
        var scanner = new ManifestScanner();
        for (var number = 0L; number < _frames && !scanner.IsComplete; number++) scanner.Take(Load(number));
        foreach (var id in scanner.Files.SelectMany(static file => file.ExternalFiles)) OnExternalFile?.Invoke(id);
        return scanner.Files;
    }
}
