using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace AkkaKv.Verification;

/// <summary>
/// Clients at all servers that compete for locks the way lock libraries do. They acquire a lock with SET NX PX, or with a script that also
/// returns a fencing token, and release it with a compare-and-delete script. Some clients sleep until their lock has expired.
/// </summary>
internal sealed class LockWorkload : IAsyncDisposable
{
    private const string Acquire =
        "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) else return 0 end";

    private const string Release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

    private const int Locks = 3;

    /// <summary>The time to live of a lock that is not released.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(1_500);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// How long a holder relies on its lock, measured from sending the request. The rest of <see cref="Lifetime"/> is a margin for clock
    /// drift and for a new leader's estimate of the time.
    /// </summary>
    private static readonly TimeSpan ValidityPeriod = TimeSpan.FromMilliseconds(1_000);

    private readonly string _name;
    private readonly ConcurrentQueue<LockHold> _holds = [];
    private readonly ClientGroup _clients;

    /// <summary>Starts the clients.</summary>
    /// <param name="connect">Creates the connections of each client.</param>
    /// <param name="name">The key prefix, which must be unique among the cluster's workloads.</param>
    /// <param name="clients">The number of concurrent clients.</param>
    /// <param name="seed">Determines each client's servers, locks and delays.</param>
    public LockWorkload(ClientFactory connect, string name, int clients, int seed)
    {
        _name = name;
        _clients = new ClientGroup(connect, clients, seed, RunClientAsync);
    }

    /// <summary>The recorded lock intervals, for <see cref="LockHold.Check"/>.</summary>
    public IReadOnlyCollection<LockHold> Holds => _holds;

    /// <summary>Stops the clients after their in-flight commands complete.</summary>
    public Task StopAsync() => _clients.StopAsync();

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    private async Task RunClientAsync(List<ICommandClient> connections, int number, Random random, CancellationToken stop)
    {
        for (var attempt = 0; !stop.IsCancellationRequested; attempt++)
        {
            // The hash tag keeps a lock and its fencing counter in one slot.
            var key = string.Create(CultureInfo.InvariantCulture, $"{{{_name}-lock-{random.Next(Locks)}}}");
            var value = string.Create(CultureInfo.InvariantCulture, $"{number}.{attempt}");
            var acquirer = connections[random.Next(connections.Count)];
            var releaser = connections[random.Next(connections.Count)];
            await HoldLockAsync(acquirer, releaser, number, key, value, random);
            await Task.Delay(RetryDelay, CancellationToken.None);
        }
    }

    /// <summary>Tries to acquire a lock, holds it briefly, and releases it over a second connection, usually to another server.</summary>
    private async Task HoldLockAsync(ICommandClient acquirer, ICommandClient releaser, int number, string key, string value, Random random)
    {
        var isFenced = random.Next(2) == 0;
        var lifetime = Lifetime.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
        var end = Stopwatch.GetTimestamp() + TicksOf(ValidityPeriod);
        var acquired = isFenced
            ? await acquirer.ExecuteAsync("EVAL", Acquire, "2", key, key + "-number", value, lifetime)
            : await acquirer.ExecuteAsync("SET", key, value, "NX", "PX", lifetime);
        var from = Stopwatch.GetTimestamp();
        if (!acquired.IsDone || acquired.Reply!.IsNull || acquired.Reply.Text == "0") return;

        // One holder in thirty sleeps until its lock has expired.
        await Task.Delay(random.Next(30) == 0 ? Lifetime : TimeSpan.FromMilliseconds(random.Next(50)), CancellationToken.None);
        var until = Stopwatch.GetTimestamp();
        var released = await releaser.ExecuteAsync("EVAL", Release, "1", key, value);
        var wasLost = released is { IsDone: true, Reply.Text: "0" } && Stopwatch.GetTimestamp() < end;
        var fence = isFenced ? long.Parse(acquired.Reply.Text, CultureInfo.InvariantCulture) : (long?)null;
        if (from < end) _holds.Enqueue(new LockHold(number, key, fence, from, Math.Min(until, end), wasLost));
    }

    private static long TicksOf(TimeSpan time) => (long)(time.TotalSeconds * Stopwatch.Frequency);
}
