using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Clients;

/// <summary>Increments a counter of its own, so that a write that is lost or applied twice shows in the value.</summary>
internal sealed class CountingClient : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<string> _failures = [];
    private readonly Task _loop;
    private volatile bool _isServerLeaving;
    private long _acknowledged;
    private long _unknown;

    /// <summary>Counts at one server.</summary>
    public CountingClient(ServerUnderTest server, Pace pace)
        : this($"counter-{server.Id}", server.NewClient(Timeout), TimeSpan.FromMilliseconds(10) * pace.PauseFactor)
    {
    }

    /// <summary>Counts with a client, and disposes it at the end.</summary>
    public CountingClient(string key, ICommandClient client, TimeSpan interval)
    {
        Key = key;
        _loop = Task.Run(() => RunAsync(client, interval));
    }

    /// <summary>Whether counting has ended. If that is due to a wrong value, <see cref="StopAsync"/> throws.</summary>
    public bool HasStopped => _loop.IsCompleted;

    public string Key { get; }

    public long Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>The requests that failed before <see cref="OnServerLeaving"/>. Read it after <see cref="StopAsync"/>.</summary>
    public IReadOnlyList<string> Failures => _failures;

    /// <summary>The longest time between two acknowledgements before <see cref="OnServerLeaving"/>.</summary>
    public TimeSpan LongestPause { get; private set; }

    /// <summary>From now on requests may fail, because the server is being removed. They are still counted.</summary>
    public void OnServerLeaving() => _isServerLeaving = true;

    /// <summary>Asserts that a value of the counter has every acknowledged increment, and none twice. The client must be stopped.</summary>
    public void Audit(long value) => Assert.InRange(value, _acknowledged, _acknowledged + _unknown);

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _loop;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(ICommandClient connection, TimeSpan interval)
    {
        using var client = connection;
        for (var last = Stopwatch.GetTimestamp(); !_stop.IsCancellationRequested; await Task.Delay(interval, CancellationToken.None))
        {
            var outcome = await client.ExecuteAsync("INCR", Key);
            if (outcome.IsDone)
            {
                Volatile.Write(ref _acknowledged, _acknowledged + 1);
                Audit(outcome.Reply!.Integer);
                if (!_isServerLeaving && Stopwatch.GetElapsedTime(last) > LongestPause)
                    LongestPause = Stopwatch.GetElapsedTime(last);
                last = Stopwatch.GetTimestamp();
                continue;
            }

            _unknown += outcome.Kind == OutcomeKind.Unknown ? 1 : 0;
            if (!_isServerLeaving)
                _failures.Add($"{DateTime.UtcNow:HH:mm:ss.fff} {Key}: {outcome}");
        }
    }
}
