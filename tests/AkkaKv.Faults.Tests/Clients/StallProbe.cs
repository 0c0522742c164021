using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Clients;

/// <summary>The longest intervals without a successful write and without a successful read.</summary>
internal readonly record struct Stalls(TimeSpan Write, TimeSpan Read);

/// <summary>
/// Measures how long a fault stalls the surviving servers. One writer and one reader per server each send a command every 20 ms.
/// </summary>
internal sealed class StallProbe : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<int, (ClientTracker Write, ClientTracker Read)> _trackers = [];
    private readonly List<Task> _clients = [];

    public StallProbe(IReadOnlyList<ServerUnderTest> servers)
    {
        foreach (var server in servers)
        {
            var (write, read) = (new ClientTracker(), new ClientTracker());
            _trackers[server.Id] = (write, read);
            var key = $"probe-{server.Id}";
            _clients.Add(Task.Run(() => RunAsync(server, write, sequence => ["SET", key, $"{sequence}"])));
            _clients.Add(Task.Run(() => RunAsync(server, read, _ => ["GET", key])));
        }
    }

    /// <summary>Resets the measurements before a fault is injected.</summary>
    public void Reset()
    {
        foreach (var (write, read) in _trackers.Values)
        {
            write.Reset();
            read.Reset();
        }
    }

    /// <summary>Returns the longest stalls at the given servers since the last reset.</summary>
    public Stalls Longest(IEnumerable<ServerUnderTest> servers)
    {
        var longest = new Stalls(TimeSpan.Zero, TimeSpan.Zero);
        foreach (var server in servers)
        {
            var (write, read) = _trackers[server.Id];
            longest = new Stalls(Max(longest.Write, write.Longest()), Max(longest.Read, read.Longest()));
        }

        return longest;
    }

    /// <summary>
    /// Returns the number of requests at the given servers that were refused or had an unknown outcome since the last reset.
    /// </summary>
    public int Failures(IEnumerable<ServerUnderTest> servers) =>
        servers.Sum(server => _trackers[server.Id].Write.Failures + _trackers[server.Id].Read.Failures);

    /// <summary>Waits until each of the servers has completed so many more writes, and as many reads.</summary>
    /// <exception cref="TimeoutException">A server makes no progress.</exception>
    public async Task WaitForProgressAsync(IEnumerable<ServerUnderTest> servers, int requests)
    {
        var start = Stopwatch.GetTimestamp();
        var targets = (from server in servers
                       from tracker in new[] { _trackers[server.Id].Write, _trackers[server.Id].Read }
                       select (server.Id, tracker, tracker.Successes + requests)).ToList();
        foreach (var (id, tracker, target) in targets)
        {
            while (tracker.Successes < target)
            {
                if (Stopwatch.GetElapsedTime(start) > FaultCluster.Timeout)
                    throw new TimeoutException($"A client of server {id} makes no progress; {tracker.Failures} of its requests failed.");
                await Task.Delay(Interval);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        _stop.Dispose();
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private async Task RunAsync(ServerUnderTest server, ClientTracker tracker, Func<int, string[]> command)
    {
        using var client = server.NewClient(FaultCluster.Timeout);
        for (var sequence = 0; !_stop.IsCancellationRequested; sequence++)
        {
            var outcome = await client.ExecuteAsync(command(sequence));
            tracker.Add(outcome);
            await Task.Delay(Interval, CancellationToken.None);
        }
    }

    /// <summary>Tracks one client's failures and its longest interval between two successes.</summary>
    private sealed class ClientTracker
    {
        private readonly Lock _lock = new();
        private long _last = Stopwatch.GetTimestamp();
        private TimeSpan _longest;

        public int Successes { get; private set; }

        public int Failures { get; private set; }

        public void Add(Outcome outcome)
        {
            lock (_lock)
            {
                if (outcome.IsDone)
                {
                    Successes++;
                    UpdateLongest();
                    _last = Stopwatch.GetTimestamp();
                }
                else if (outcome.Kind != OutcomeKind.NotSent)
                {
                    Failures++;
                }
            }
        }

        public void Reset()
        {
            lock (_lock)
            {
                _last = Stopwatch.GetTimestamp();
                _longest = TimeSpan.Zero;
                Failures = 0;
            }
        }

        public TimeSpan Longest()
        {
            lock (_lock)
            {
                UpdateLongest();
                return _longest;
            }
        }

        // The delay between two commands does not count as a stall.
        private void UpdateLongest()
        {
            var gap = Stopwatch.GetElapsedTime(_last) - Interval;
            if (gap > _longest)
                _longest = gap;
        }
    }
}
