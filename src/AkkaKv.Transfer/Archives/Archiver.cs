using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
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

    /// <summary>Also has the stores that have left the deployment.</summary>
    private readonly Dictionary<ClusterId, Task<bool>> _readers = [];

    /// <summary>The current shards, in the order of their ids.</summary>
    private volatile ImmutableList<ShardArchiver> _shards = [];

    /// <summary>The newest listings that have been followed.</summary>
    private ShardDirectory? _directory;

    /// <exception cref="IOException">It cannot start, cannot continue the archive, or has not stored everything at its end.</exception>
    public void Run(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (series, spool, token) = (open(), new ArchiveSpool(open(), options.SpoolBytes, _output), stop.Token);
        var bases = new BaseKeeper(() => _shards, series, options, _output);
        try
        {
            _shards = [.. FindStores().Select(Create)];
            bases.Refresh();
            _shards.ForEach(Start);
            _output.WriteLine($"Archiving the log into {series.Directory}. Stop with Ctrl-C or SIGTERM.");
            Task[] others = [OnThread(spool.Run), OnThread(() => bases.Run(token))];
            Supervise(others, bases, OnDiscovered, token);
            stop.Cancel();

            var storing = Task.WhenAll(_readers.Values).ContinueWith(_ => spool.Complete(), TaskScheduler.Default);
            var hasEnded = Task.WaitAny([Task.WhenAll([storing, .. others])], StopTimeout) >= 0;
            others.Concat(_readers.Values).FirstOrDefault(static task => task.IsFaulted)?.GetAwaiter().GetResult();
            if (hasEnded)
                bases.Refresh();
            if (!hasEnded || !_readers.Values.All(static reader => reader.Result) || bases.Recoverable is not { } shards)
                throw new IOException($"Stopped before all writes were stored. See `akkakv backup {series.Directory} --list`.");
            _output.WriteLine($"Stopped. All writes until {TextFormat.Time(shards.Min(static shard => shard.StoredUntil))} are stored.");
        }
        catch (InvalidDataException misfit)
        {
            throw new IOException($"{series.Directory} cannot be continued, and stays as it is. {misfit.Message}", misfit);
        }

        ShardArchiver Create((MappedShard Shard, ClusterId Cluster) store) =>
            new(store.Shard, store.Cluster, open(), spool, () => bases.Newest, options.Interval, _output);

        void Start(ShardArchiver shard) => _readers[shard.Cluster] = Task.Factory.StartNew(
            () => shard.Run(token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void OnDiscovered(DeploymentMap map)
        {
            // A server that is behind may still list a store that has left, or not list a new one yet.
            var stores = StoresOf(map);
            var known = stores.ConvertAll(store => _shards.Find(shard => shard.Cluster == store.Cluster));
            if (known.TrueForAll(static shard => shard is null) || map.Directory is not { } directory)
                return;
            var followed = _directory?.Deployment == directory.Deployment ? _directory : null;
            if (!stores.Where((_, i) => known[i] is null).All(store => MayStart(store.Shard.Id, directory, followed)))
                return;

            _directory = followed?.Merge(directory) ?? directory;
            var added = stores.Where((_, i) => known[i] is null).Select(Create).ToList();
            var left = _shards.FindAll(shard => directory.Shards.ElementAtOrDefault(shard.Id) is { } listing
                && (listing.IsRemoved || listing.Cluster != shard.Cluster));
            foreach (var (store, shard) in stores.Zip(known))
                shard?.Tail.Named = store.Shard.Servers;
            _shards = [.. _shards.Except(left).Concat(added).OrderBy(static shard => shard.Id)];
            left.ForEach(static shard => shard.Retire());
            added.ForEach(Start);
        }
    }

    private static Task OnThread(Action run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static List<(MappedShard Shard, ClusterId Cluster)> StoresOf(DeploymentMap map) =>
        map.Directory is { } directory ? [.. map.Shards.Select(shard => (shard, directory.Shards[shard.Id].Cluster))] : [];

    /// <summary>A store that has left can be put back. It is read again when its earlier reader has ended.</summary>
    private bool MayStart(int shard, ShardDirectory discovered, ShardDirectory? followed) =>
        !_readers.TryGetValue(discovered.Shards[shard].Cluster, out var earlier) || (earlier.IsCompletedSuccessfully
            && (followed?.Shards.ElementAtOrDefault(shard) is not { } listing || discovered.Shards[shard].IsNewerThan(listing)));

    private List<(MappedShard Shard, ClusterId Cluster)> FindStores()
    {
        var map = DeploymentDiscovery.DiscoverReachable(servers);
        if (map.Directory is not null)
            return StoresOf(map);
        if (map.Shards is not [var only])
            throw new IOException("Archiving several shards needs permission for SHARD STATE.");
        using var tail = new LogTail(only.Servers);
        return [(only, tail.ReadEnd().Cluster)];
    }

    /// <summary>Returns when the archiver must stop, or one of its threads has failed.</summary>
    private void Supervise(Task[] others, BaseKeeper bases, Action<DeploymentMap> onDiscovered, CancellationToken stop)
    {
        var (recording, recordedAt) = (new RepeatedStep("Recording the progress for monitoring", _output), (long?)null);
        while (!stop.WaitHandle.WaitOne(options.Interval < DiscoveryIntervalMax ? options.Interval : DiscoveryIntervalMax)
            && !others.Concat(_readers.Values).Any(static task => task.IsFaulted))
        {
            // Any store can become the first shard of a deployment.
            onDiscovered(DeploymentDiscovery.Discover([.. _shards.SelectMany(static shard => shard.Tail.Servers).Union(servers)]));
            if ((recordedAt is { } last && Stopwatch.GetElapsedTime(last) < options.RecordInterval)
                || bases.Recoverable?.TrueForAll(static shard => shard.StoredUntil > 0) != true)
            {
                continue;
            }

            recordedAt = Stopwatch.GetTimestamp();
            recording.Try(Record);
        }
    }

    /// <summary>A recorded time never goes back, so one from a wrong clock of the store would silence the alert.</summary>
    private void Record()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var problems = _shards.ConvertAll(shard => BackupRecorder.Submit([shard.Tail.Server], Math.Min(now, shard.Progress!.StoredUntil)));
        if (problems.Find(static problem => problem is not null) is { } first)
            throw new IOException(first);
    }
}
