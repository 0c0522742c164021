using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Reads a store's new entries on a thread of its own, so that the servers do not delete them while the reader is busy.</summary>
internal sealed class LogFeed : IDisposable
{
    /// <summary>The size of the unread entries at which reading pauses.</summary>
    private static readonly long UnreadBytesMax = Math.Min(256 * 1024 * 1024, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the store gets to confirm the end of its log. It outlasts a failover.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly LogTail _tail;
    private readonly ConcurrentQueue<ArchiveSegment> _unread = [];
    private readonly CancellationTokenSource _disposal = new();
    private readonly Task _run;
    private long _unreadBytes;
    private volatile bool _isReading;

    /// <param name="stop">Ends the feed with the last write that was acknowledged before.</param>
    /// <exception cref="IOException">No server can send its log.</exception>
    public LogFeed(ImmutableArray<ServerAddress> servers, TextWriter output, CancellationToken stop)
    {
        _tail = new LogTail(servers);
        var start = _tail.ReadEnd();
        Cluster = start.Cluster;
        _tail.MoveTo(start.Index, epoch: null);
        _run = Task.Factory.StartNew(
            () => Run(output, stop), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public ClusterId Cluster { get; }

    /// <summary>True if the last attempt has reached the end of the log.</summary>
    public bool IsReading => _isReading;

    /// <summary>Returns the entries that have arrived, which may be none; null after the last.</summary>
    /// <exception cref="IOException">The log cannot be continued.</exception>
    public IEnumerable<ArchiveSegment>? Take()
    {
        if (!_run.IsCompleted || !_unread.IsEmpty)
            return Enumerable.Range(0, _unread.Count).Select(_ => Dequeue());
        if (_run.Exception?.InnerException is InvalidDataException end)
            throw new IOException(end.Message, end);
        _run.GetAwaiter().GetResult();
        return null;
    }

    public void Dispose()
    {
        _disposal.Cancel();
        Task.WaitAny(_run);
        _disposal.Dispose();
        _tail.Dispose();
    }

    private ArchiveSegment Dequeue()
    {
        Invariant.Holds(_unread.TryDequeue(out var segment));
        Interlocked.Add(ref _unreadBytes, -segment!.EntryBytes);
        return segment;
    }

    private void Run(TextWriter output, CancellationToken stop)
    {
        var step = new RepeatedStep("Reading the log", output);
        for (long? stoppedAt = null; !_disposal.Token.WaitHandle.WaitOne(PollInterval);)
        {
            stoppedAt ??= stop.IsCancellationRequested ? Stopwatch.GetTimestamp() : null;
            _isReading = step.Try(Poll);
            if (_isReading && stoppedAt is not null)
                return;
            if (stoppedAt is { } time && Stopwatch.GetElapsedTime(time) > StopTimeout)
                throw new InvalidDataException("No server of the store has confirmed the end of its log.");
        }
    }

    private void Poll()
    {
        var end = _tail.ReadEnd();
        do
        {
            while (Volatile.Read(ref _unreadBytes) > UnreadBytesMax && !_disposal.IsCancellationRequested)
                Thread.Sleep(PollInterval);
            var segment = new ArchiveSegment(Cluster);
            if (_tail.Index < end.Index && !_tail.TryRead(end, segment.Add))
                throw new InvalidDataException($"No server has entry {_tail.Index.Next} any more. Raise log-retention.");
            if (_tail.Index == end.Index)
                segment.Confirm(end.Time, end.Checksum);
            Interlocked.Add(ref _unreadBytes, segment.EntryBytes);
            _unread.Enqueue(segment);
        }
        while (_tail.Index < end.Index && !_disposal.IsCancellationRequested);
    }
}
