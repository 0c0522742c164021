using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.RespClient;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Transfer;

/// <summary>
/// Runs <c>export --follow</c>. It loads a backup, applies the store's log to that copy, and sends what changes through a
/// <see cref="Mirror"/>. That takes the memory of one server, and nothing of the servers but their log.
/// </summary>
internal sealed class LiveExport(ImmutableArray<ServerAddress> servers, ServerAddress address, bool replacesData, TextWriter output)
{
    private const string HasShards = "--follow supports only a store with one shard. Export a file, or remove the other shards first.";

    /// <summary>If the store imports from the target, flushing the target would flush the store too.</summary>
    private const string IsImporting =
        "An import or a restore is writing to the store. Export when it has ended; one that was killed ends after a minute.";

    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How often an idle target is checked for lost writes. It also renews the key that shows them.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly TextWriter _output = TextWriter.Synchronized(output);

    /// <summary>The last time of which the target has had all data; 0 while it is incomplete.</summary>
    private long _completeAt;
    private bool _isUpToDate;

    /// <summary>Returns when the target has every write that was acknowledged before <paramref name="stop"/> was cancelled.</summary>
    /// <exception cref="IOException">The target is unfit or has failed, or the store's log cannot be followed.</exception>
    public void Run(CancellationToken stop)
    {
        if (DeploymentDiscovery.DiscoverReachable(servers).Shards is not [var shard])
            throw new IOException(HasShards);
        var warnings = new ImportWarnings(_output);
        using var target = new ExportTarget(address, warnings);
        using var feed = new LogFeed(shard.Servers, _output, stop);
        target.Check.RequireSettings(feed.Cluster, mayHaveData: replacesData);

        using var values = new OfflineValues(files: null);
        var (reader, progress) = (OfflineReplay.CreateReader(values), new ProgressReporter(_output, "Loading", ProgressReporter.Bytes));
        LiveBackup.Download(shard.Servers, reader.Append, progress, allowsPartial: false);
        var replay = new OfflineReplay(reader.Complete(), values, TextWriter.Null);
        if (replay.State.Staging.IsRestoring)
            throw new IOException(IsImporting);
        target.Check.RequireCommands(replay.State);
        if (stop.IsCancellationRequested)
            throw new IOException("Stopped before the copy began. The target is unchanged.");
        if (replacesData)
            target.Commands.Add("FLUSHALL"u8).Add("ASYNC"u8).End();
        if (replacesData && target.Check.HasFunctions())
            target.Commands.Add("FUNCTION"u8).Add("FLUSH"u8).End();

        _output.WriteLine($"Copying {replay.State.Count} keys to {address}.");
        try
        {
            Follow(feed, replay, new Mirror(replay.State, target, warnings));
            target.Finish();
        }
        catch (Exception failure) when (failure is IOException or ServerLostException or ColdValueException or OutOfMemoryException)
        {
            var cause = failure is OutOfMemoryException ? "The program's copy of the store has exhausted its memory." : failure.Message;
            var state = _completeAt == 0 ? "The target is incomplete." : $"The target was last complete at {TextFormat.Time(_completeAt)}.";
            throw new IOException($"{cause} {state}", failure);
        }

        _output.WriteLine($"Stopped. {address} has every write until {TextFormat.Time(_completeAt)}.");
    }

    private static void Apply(ArchiveSegment segment, OfflineReplay replay)
    {
        var state = replay.State;
        foreach (var entry in segment.Entries.Where(entry => entry.Index > state.AppliedIndex))
        {
            replay.Apply(entry);
            if (segment.Checksums.TryGetValue(entry.Index, out var expected) && state.Checksum != expected)
                throw new IOException($"Entry {entry.Index} has another result than at the servers. Use the program of their release.");
            if (state.Shard is { } shard && shard.Owned.Count < SlotSet.All.Count)
                throw new IOException(HasShards);
            if (state.Staging.LastCommit.HoldsExpiryUntil is not null)
                throw new IOException(IsImporting);
        }
    }

    private void Follow(LogFeed feed, OfflineReplay replay, Mirror mirror)
    {
        var (until, checkedAt) = (replay.State.Timestamp, Stopwatch.GetTimestamp());
        while (feed.Take() is var segments && (segments is not null || mirror.IsIncomplete))
        {
            var began = Stopwatch.GetTimestamp();
            foreach (var segment in segments ?? [])
            {
                Apply(segment, replay);
                until = Math.Max(until, segment.Until);
            }

            var isCheckDue = Stopwatch.GetElapsedTime(checkedAt) >= CheckInterval;
            checkedAt = isCheckDue ? began : checkedAt;
            mirror.Send(evenIfUnchanged: isCheckDue);
            Report(mirror.IsIncomplete ? 0 : until, feed.IsReading);
            if (!mirror.IsIncomplete && BatchInterval - Stopwatch.GetElapsedTime(began) is { Ticks: > 0 } rest)
                Thread.Sleep(rest);
        }
    }

    private void Report(long completeAt, bool isReading)
    {
        var isUpToDate = completeAt > 0 && isReading;
        if (isUpToDate && !_isUpToDate)
            _output.WriteLine("Up to date, and following. Stop the clients, press Ctrl-C, and start them with the target.");
        else if (completeAt == 0 && _completeAt > 0)
            _output.WriteLine("The target is incomplete while data is copied again, as after a restore or SWAPDB.");
        (_completeAt, _isUpToDate) = (completeAt, isUpToDate);
    }
}
