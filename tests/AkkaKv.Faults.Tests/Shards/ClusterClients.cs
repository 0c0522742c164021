using System.Diagnostics;
using AkkaKv.Faults.Tests.Clients;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using StackExchange.Redis;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>
/// The clients of a <see cref="ShardJourney"/>: contested and write-once keys, locks, and counters. They start with the slots of one
/// shard, and learn of the others by themselves. Half of them are StackExchange.Redis.
/// </summary>
internal sealed class ClusterClients : IAsyncDisposable
{
    private const int IncrementsPerStep = 5;

    /// <summary>Each kind of client has a counter in each of this many slot ranges, so that every move includes some.</summary>
    private const int CounterRanges = 6;

    private static readonly TimeSpan CounterInterval = TimeSpan.FromMilliseconds(50);

    private readonly SlotTable _slots;
    private readonly ConnectionMultiplexer _multiplexer;
    private readonly RegisterWorkload _registers;
    private readonly LockWorkload _locks;
    private readonly List<CountingClient> _counters = [];

    private ClusterClients(SlotTable slots, ConnectionMultiplexer multiplexer, Pace pace)
    {
        (_slots, _multiplexer) = (slots, multiplexer);
        var connect = ClusterClient.ForEachRank(slots);
        var library = new StackExchangeClient(multiplexer);

        // Both kinds of clients share one history, so that each must see the writes of the other.
        _registers = new RegisterWorkload(
            timeout => [.. connect(timeout).SelectMany(own => new[] { own, library })], "journey", clients: 4, seed: 1);
        _registers.ThinkTime *= pace.PauseFactor;
        _locks = new LockWorkload(connect, "journey", clients: 2, seed: 1);
        var interval = CounterInterval * pace.PauseFactor;
        for (var range = 0; range < CounterRanges; range++)
        {
            _counters.Add(new(KeyIn(range, "counter"), new ClusterClient(slots, range, CountingClient.Timeout), interval));
            _counters.Add(new(KeyIn(range, "library-counter"), library, interval));
        }
    }

    /// <param name="first">The only shard so far, in cluster mode.</param>
    public static async Task<ClusterClients> StartAsync(ProcessShard first, Pace pace)
    {
        var options = ConfigurationOptions.Parse(first.Addresses);

        // The default delay between reconnects is half of the connect timeout. With the long timeout below, a killed server would stay
        // unused for 90 s, so the policy is that of the default timeout.
        options.ReconnectRetryPolicy = new ExponentialRetry(options.ConnectTimeout / 2);
        (options.AbortOnConnectFail, options.ConnectTimeout) = (false, (int)ShardJourney.Timeout.TotalMilliseconds);
        var multiplexer = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Contains(multiplexer.GetServers(), static server => server.ServerType == ServerType.Cluster);
        return new ClusterClients(first.ReadSlots(), multiplexer, pace);
    }

    /// <summary>Waits until every counter has advanced, which shows that both kinds of clients have found all shards.</summary>
    public async Task WaitForProgressAsync()
    {
        var targets = _counters.ToDictionary(static counter => counter, static counter => counter.Acknowledged + IncrementsPerStep);
        for (var start = Stopwatch.GetTimestamp(); _counters.Find(c => c.Acknowledged < targets[c]) is { } late; await Task.Delay(20))
        {
            if (Stopwatch.GetElapsedTime(start) < ShardJourney.Timeout && !late.HasStopped)
                continue;
            await late.StopAsync();
            Assert.Fail($"{late.Key} makes no progress:\n{string.Join('\n', late.Failures.TakeLast(3))}");
        }
    }

    /// <summary>Stops the clients, and asserts that all replies were linearizable and that no write is lost or doubled.</summary>
    public async Task StopAndCheckAsync(Action<string> log)
    {
        await Task.WhenAll([_registers.StopAsync(), _locks.StopAsync(), .. _counters.Select(static counter => counter.StopAsync())]);
        var refusals = _registers.Refusals.Select(static refusal => $"{refusal.Value} {refusal.Key}").DefaultIfEmpty("none");
        log($"{_registers.Done} operations, {_registers.Acknowledged.Count} write-once keys, {_locks.Holds.Count} locks; "
            + $"{_registers.Unknown} unknown outcomes; errors: {string.Join(", ", refusals)}");
        foreach (var counter in _counters)
        {
            log($"{counter.Key}: {counter.Acknowledged} increments, {counter.Failures.Count} failures, "
                + $"longest pause {counter.LongestPause.TotalMilliseconds:0} ms");
        }

        ShardJourney.AssertNone((await HistoryCheck.CheckAsync(_slots, _registers)).Problems);
        Assert.NotEmpty(_locks.Holds);
        ShardJourney.AssertNone(LockHold.Check(_locks.Holds));
        using var client = new ClusterClient(_slots, rank: 0, ShardJourney.Timeout);
        foreach (var counter in _counters)
            counter.Audit((await HistoryCheck.RetryAsync(client, "INCRBY", counter.Key, "0")).Outcome.Reply!.Integer);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_counters.Concat<IAsyncDisposable>([_registers, _locks]).Select(static part => part.DisposeAsync().AsTask()));
        await _multiplexer.DisposeAsync();
    }

    private static string KeyIn(int range, string prefix) => Enumerable.Range(0, int.MaxValue)
        .Select(number => $"{prefix}-{number}").First(key => ClusterClient.SlotOf(key) * CounterRanges / HashSlot.Count == range);
}
