using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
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
    private readonly StoreFinder _finder = new(servers);

    /// <summary>Also has the stores that have left the deployment.</summary>
    private readonly Dictionary<ClusterId, Task<bool>> _readers = [];

    /// <summary>The current shards, in the order of their ids.</summary>
    private volatile ImmutableList<ShardArchiver> _shards = [];

    /// <exception cref="IOException">It cannot start, cannot continue the archive, or has not stored everything at its end.</exception>
    public void Run(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (series, spool, token) = (open(), new ArchiveSpool(open(), options.SpoolBytes, _output), stop.Token);
        var bases = new BaseKeeper(() => _shards, series, options, _output);
        try
        {
            _shards = [.. _finder.Begin().Select(Create)];
            bases.Refresh();
            _shards.ForEach(Start);
            _output.WriteLine($"Archiving the log into {series.Directory}. Stop with Ctrl-C or SIGTERM.");
            Task[] others = [OnThread(spool.Run), OnThread(() => bases.Run(token))];
            Supervise(others, bases, Follow, token);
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

        ShardArchiver Create(ListedStore store) =>
            new(store.Shard, store.Cluster, open(), spool, () => bases.Newest, options.Interval, _output);

        void Start(ShardArchiver shard) => _readers[shard.Cluster] = Task.Factory.StartNew(
            () => shard.Run(token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Follow()
        {
            var before = _shards;
            var known = before.ToLookup(static shard => shard.Cluster);
            var stores = _finder.Update(before.ConvertAll(static shard => shard.Tail.Servers));

            // A store that has left can be put back. It is read again when its earlier reader has ended.
            if (stores.Exists(store => Find(store) is null && _readers.GetValueOrDefault(store.Cluster)?.IsCompletedSuccessfully == false))
                return;
            stores.ForEach(store => Find(store)?.Tail.Named = store.Shard.Servers);
            _shards = [.. stores.Select(store => Find(store) ?? Create(store))];
            before.RemoveRange(_shards).ForEach(static shard => shard.Retire());
            _shards.RemoveRange(before).ForEach(Start);

            ShardArchiver? Find(ListedStore store) => known[store.Cluster].FirstOrDefault();
        }
    }

    private static Task OnThread(Action run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Returns when the archiver must stop, or one of its threads has failed.</summary>
    private void Supervise(Task[] others, BaseKeeper bases, Action follow, CancellationToken stop)
    {
        var (recording, recordedAt) = (new RepeatedStep("Recording the progress for monitoring", _output), (long?)null);
        while (!stop.WaitHandle.WaitOne(options.Interval < DiscoveryIntervalMax ? options.Interval : DiscoveryIntervalMax)
            && !others.Concat(_readers.Values).Any(static task => task.IsFaulted))
        {
            follow();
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
