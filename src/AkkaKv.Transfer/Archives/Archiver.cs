using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Runs <c>backup --follow</c>: it starts a <see cref="ShardArchiver"/> for each shard, and records in the store how far the archive
/// reaches. Once it has started, it outlasts every failure of the servers and of the storage.
/// </summary>
/// <param name="open">Returns the series. Each thread opens its own, because a storage serves one request at a time.</param>
internal sealed class Archiver(ImmutableArray<ServerAddress> servers, Func<BackupSeries> open, ArchiveOptions options, TextWriter output)
{
    /// <summary>Shorter than the time that systemd and Kubernetes allow between SIGTERM and SIGKILL.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan DiscoveryIntervalMax = TimeSpan.FromSeconds(2);

    private readonly TextWriter _output = TextWriter.Synchronized(output);
    private readonly List<Task<bool>> _readers = [];

    /// <summary>The current shards, in the order of their ids.</summary>
    private volatile ImmutableList<ShardArchiver> _shards = [];

    /// <exception cref="IOException">It cannot start, cannot continue the archive, or has not stored everything at its end.</exception>
    public void Run(CancellationToken cancellation)
    {
        var series = open();
        var bases = new BaseKeeper(servers, series, options, ReadProgress, _output);
        bases.Open();
        var map = DeploymentDiscovery.DiscoverReachable(servers);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (spool, token) = (new ArchiveSpool(open(), options.SpoolBytes, _output), stop.Token);
        try
        {
            // The log is read from before the first backup.
            _shards = [.. map.Shards.Select(shard => Create(shard, isNew: false))];
            _shards.ForEach(static shard => shard.Poll());
            _shards.ForEach(Start);
            _output.WriteLine($"Archiving the log into {series.Directory}. Stop with Ctrl-C or SIGTERM.");
            Task[] others = [OnThread(spool.Run), OnThread(() => bases.Run(token))];
            Supervise(others, bases, map.IsClusterMode, OnDiscovered, token);
            stop.Cancel();

            var storing = Task.WhenAll(_readers).ContinueWith(_ => spool.Complete(), TaskScheduler.Default);
            var hasEnded = Task.WaitAny([Task.WhenAll([storing, .. others])], StopTimeout) >= 0;
            others.Concat(_readers).FirstOrDefault(static task => task.IsFaulted)?.GetAwaiter().GetResult();
            if (!hasEnded || !_readers.TakeLast(_shards.Count).All(static reader => reader.Result) || ReadProgress() is not { } shards
                || !bases.IsContinued(shards))
            {
                throw new IOException($"Stopped before all writes were stored. See `akkakv backup {series.Directory} --list`.");
            }

            _output.WriteLine($"Stopped. All writes until {TextFormat.Time(shards.Min(static shard => shard.StoredUntil))} are stored.");
        }
        catch (InvalidDataException forked)
        {
            throw new IOException(forked.Message, forked);
        }

        ShardArchiver Create(MappedShard shard, bool isNew) =>
            new(shard, open(), spool, () => bases.Newest, options.Interval, isNew, _output);

        void Start(ShardArchiver shard) => _readers.Add(Task.Factory.StartNew(
            () => shard.Run(token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));

        void OnDiscovered(DeploymentMap current)
        {
            foreach (var known in _shards.Where(known => current.Directory?.Shards.ElementAtOrDefault(known.Shard.Id)?.IsRemoved == true))
            {
                known.OnRemoved();
                _shards = _shards.Remove(known);
            }

            // A server that is behind may not list a new shard yet, or still list a removed one.
            foreach (var shard in current.Shards)
            {
                if (_shards.Find(known => known.Shard.Id == shard.Id) is { } known)
                {
                    known.Shard = shard;
                    continue;
                }

                var added = Create(shard, isNew: true);
                _shards = _shards.Add(added).Sort(static (one, other) => one.Shard.Id - other.Shard.Id);
                Start(added);
            }
        }
    }

    private static Task OnThread(Action run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Returns when the archiver must stop, or one of its threads has failed.</summary>
    private void Supervise(Task[] others, BaseKeeper bases, bool isClusterMode, Action<DeploymentMap> onDiscovered, CancellationToken stop)
    {
        var (recording, recordedAt) = (new RepeatedStep("Recording the progress for monitoring", _output), (long?)null);
        while (!stop.WaitHandle.WaitOne(options.Interval < DiscoveryIntervalMax ? options.Interval : DiscoveryIntervalMax)
            && !others.Concat(_readers).Any(static task => task.IsFaulted))
        {
            // If no server answers, the map is that of a single store.
            if (isClusterMode && DeploymentDiscovery.Discover(servers) is ({ Directory: not null } or { Shards.Length: > 1 }) and var map)
                onDiscovered(map);
            if (recordedAt is { } last && Stopwatch.GetElapsedTime(last) < options.RecordInterval)
                continue;
            if (ReadProgress() is not { } shards || bases.IsFailing || !bases.IsContinued(shards)
                || shards.Exists(static shard => shard.StoredUntil == 0))
            {
                continue;
            }

            recordedAt = Stopwatch.GetTimestamp();
            recording.Try(Record);
        }
    }

    private void Record()
    {
        var problems = _shards.Select(static shard => BackupRecorder.Submit(shard.Shard, shard.Progress!.StoredUntil)).ToList();
        if (problems.Find(static problem => problem is not null) is { } first)
            throw new IOException(first);
    }

    private List<ArchiveProgress>? ReadProgress() =>
        _shards.ConvertAll(static shard => shard.Progress) is var all && all.Contains(null) ? null : [.. all.OfType<ArchiveProgress>()];
}
