using System.Diagnostics;
using System.Globalization;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>Records a timeline of the servers' background activity: new snapshots and log segments.</summary>
internal sealed class ClusterMonitor : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly LocalCluster _cluster;
    private readonly List<(TimeSpan At, string Text)> _events = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _polling;
    private int _snapshots;

    public ClusterMonitor(LocalCluster cluster)
    {
        _cluster = cluster;
        _polling = Task.WhenAll(Enumerable.Range(0, cluster.Servers.Length).Select(PollAsync));
    }

    public int Snapshots => _snapshots;

    /// <summary>The recorded events in time order.</summary>
    public IReadOnlyList<(TimeSpan At, string Text)> Events
    {
        get
        {
            lock (_events)
                return [.. _events.OrderBy(each => each.At)];
        }
    }

    /// <summary>Records an event and prints it to standard error.</summary>
    /// <returns>The time of the event, relative to the start of monitoring.</returns>
    public TimeSpan Record(string text)
    {
        var now = Stopwatch.GetElapsedTime(_start);
        lock (_events)
            _events.Add((now, text));
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {now.TotalSeconds:F3} s: {text}"));
        return now;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task PollAsync(int server)
    {
        var (snapshots, logs) = (FileNames(server, "snapshot-*.kv"), FileNames(server, "log-0*.wal"));
        while (true)
        {
            await Task.Delay(Interval, _stop.Token).ConfigureAwait(false);
            var (newSnapshots, newLogs) = (FileNames(server, "snapshot-*.kv"), FileNames(server, "log-0*.wal"));
            foreach (var name in newSnapshots.Except(snapshots))
            {
                Interlocked.Increment(ref _snapshots);
                Record($"server {server + 1} wrote {name}");
            }

            foreach (var name in newLogs.Except(logs))
                Record($"server {server + 1} opened {name}");

            (snapshots, logs) = (newSnapshots, newLogs);
        }
    }

    private HashSet<string> FileNames(int server, string pattern) =>
        [.. new DirectoryInfo(_cluster.DataDirectory(server)).EnumerateFiles(pattern).Select(file => file.Name)];
}
