using System.Collections.Concurrent;
using AkkaKv.Core;

namespace AkkaKv.Transfer;

/// <summary>
/// The segments that have been read from the servers, and are not stored yet. It bridges an outage of the storage, because the servers keep
/// no log for the archiver. Segments are stored in their order, by one thread; any thread may add them.
/// </summary>
/// <param name="bytesMax">The size at which reading pauses.</param>
internal sealed class ArchiveSpool(BackupSeries series, long bytesMax, TextWriter output) : IDisposable
{
    /// <summary>Segments beyond this size wait in temporary files.</summary>
    private const long MemoryBytesMax = 32 * 1024 * 1024;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<Spooled> _queue = [];
    private long _bytes;

    /// <param name="onStored">Is called when this segment and all before it are stored.</param>
    /// <exception cref="IOException">The spool has no room. The caller keeps the segment, and tries again later.</exception>
    public void Add(ClusterId cluster, SegmentName name, ArchiveSegment segment, Action onStored)
    {
        var waiting = Volatile.Read(ref _bytes);
        if (waiting >= bytesMax)
            throw new IOException($"{TextFormat.Bytes(waiting)} of it wait to be stored, which is all that --spool-size allows.");
        var content = name.IsEmpty ? [] : segment.Encode();
        var staysInMemory = waiting < MemoryBytesMax || name.IsEmpty;
        var file = staysInMemory ? null : LocalBackupStorage.WriteTemporary(Path.GetTempPath(), sink => sink(content));
        Interlocked.Add(ref _bytes, content.Length);
        _queue.Add(new Spooled(cluster, name, file is null ? content : null, file, onStored));
    }

    /// <summary>Makes <see cref="Run"/> return once all segments are stored.</summary>
    public void Complete() => _queue.CompleteAdding();

    public void Run()
    {
        var step = new RepeatedStep("Storing the log", output);
        foreach (var next in _queue.GetConsumingEnumerable())
        {
            while (!step.Try(() => Store(next)))
                Thread.Sleep(RetryPause);
            next.OnStored();
        }
    }

    public void Dispose() => _queue.Dispose();

    private void Store(Spooled segment)
    {
        var content = segment.Content ?? new byte[segment.File!.Length];
        if (segment.File is { } file)
        {
            file.Position = 0;
            file.ReadExactly(content);
        }

        new LogArchive(series, segment.Cluster).Write(segment.Name, content);
        segment.File?.Dispose();
        Interlocked.Add(ref _bytes, -content.Length);
    }

    private sealed record Spooled(ClusterId Cluster, SegmentName Name, byte[]? Content, FileStream? File, Action OnStored);
}
