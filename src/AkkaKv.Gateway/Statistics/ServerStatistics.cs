using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Connections;

namespace AkkaKv.Gateway.Statistics;

/// <summary>The client statistics of this server since it started, or since CONFIG RESETSTAT.</summary>
internal sealed class ServerStatistics
{
    /// <summary>The maximum number of distinct error prefixes that are counted. Scripts can produce arbitrary ones.</summary>
    private const int ErrorKindsMax = 128;

    /// <summary>The number of samples from which rates are computed, which covers two seconds.</summary>
    private const int SamplesMax = 5;

    private readonly ConcurrentDictionary<string, StrongBox<long>> _errors = new();
    private readonly ConcurrentDictionary<string, long> _denials = new();
    private readonly Queue<RateSample> _samples = new();
    private ClientSummary _clients;
    private long _errorReplies;
    private long _connectionsReceived;
    private long _connectionsRejected;
    private long _outputDisconnections;
    private long _evictedClients;

    /// <summary>The event loops; null until the gateway has started.</summary>
    public ClientLoopGroup? Loops { get; set; }

    /// <summary>The summary of the connected clients, at most half a second old.</summary>
    public ClientSummary Clients
    {
        get
        {
            lock (_samples)
                return _clients;
        }

        set
        {
            lock (_samples)
                _clients = value;
        }
    }

    /// <summary>The longest time for which one of the event loops has not polled.</summary>
    public TimeSpan LoopBusyFor => Loops?.All.Max(static loop => loop.BusyFor) ?? TimeSpan.Zero;

    public long ConnectionsReceived => Volatile.Read(ref _connectionsReceived);

    public long ConnectionsRejected => Volatile.Read(ref _connectionsRejected);

    /// <summary>The number of clients that were disconnected for holding too much output.</summary>
    public long OutputDisconnections => Volatile.Read(ref _outputDisconnections);

    /// <summary>The number of clients that were disconnected because others needed their memory.</summary>
    public long EvictedClients => Volatile.Read(ref _evictedClients);

    public long ErrorReplies => Volatile.Read(ref _errorReplies);

    public long Commands => Sum(static statistics => statistics.Commands);

    public long BytesReceived => Sum(static statistics => statistics.BytesReceived);

    public long BytesSent => Sum(static statistics => statistics.BytesSent);

    public long Hits => Sum(static statistics => statistics.Hits);

    public long Misses => Sum(static statistics => statistics.Misses);

    /// <summary>The replica's count of reads from disk when <see cref="Hits"/> was last reset.</summary>
    public long TieringMissesAtReset { get; set; }

    /// <summary>The number of error replies by prefix.</summary>
    public IEnumerable<(string Kind, long Count)> Errors =>
        _errors.Select(static pair => (pair.Key, pair.Value.Value)).OrderBy(static pair => pair.Key, StringComparer.Ordinal);

    /// <summary>The recent rates per second.</summary>
    public (double Commands, double BytesReceived, double BytesSent) Rates
    {
        get
        {
            lock (_samples)
            {
                if (_samples.Count < 2)
                    return default;
                var first = _samples.Peek();
                var last = _samples.Last();
                var seconds = (last.Time - first.Time) / 1000.0;
                return (
                    Math.Max(0, last.Commands - first.Commands) / seconds,
                    Math.Max(0, last.BytesReceived - first.BytesReceived) / seconds,
                    Math.Max(0, last.BytesSent - first.BytesSent) / seconds);
            }
        }
    }

    /// <summary>Returns the statistics of every command that was used, by name and summed over all loops.</summary>
    public SortedDictionary<string, CommandStatistics> ByCommand()
    {
        var all = new SortedDictionary<string, CommandStatistics>(StringComparer.Ordinal);
        foreach (var (command, statistics) in (Loops?.All ?? []).SelectMany(static loop => loop.Statistics.ByCommand))
        {
            if (command == CommandTable.Unknown)
                continue;
            if (!all.TryGetValue(command.Name, out var sum))
                all[command.Name] = sum = new CommandStatistics();
            sum.Add(statistics);
        }

        return all;
    }

    /// <summary>Returns the per-loop statistics of all non-blocking commands that have a flag.</summary>
    public IEnumerable<CommandStatistics> Of(CommandFlags kind) => (Loops?.All ?? []).SelectMany(static loop => loop.Statistics.ByCommand)
        .Where(pair => pair.Key.Is(kind) && !pair.Key.Is(CommandFlags.Blocking)).Select(static pair => pair.Value);

    /// <summary>Returns the number of denials for a reason, as ACL LOG names it.</summary>
    public long DenialsOf(string reason) => _denials.GetValueOrDefault(reason);

    public void CountDenial(string reason) => _denials.AddOrUpdate(reason, 1, static (_, count) => count + 1);

    public void CountConnection() => Interlocked.Increment(ref _connectionsReceived);

    public void CountRejection() => Interlocked.Increment(ref _connectionsRejected);

    public void CountOutputDisconnection() => Interlocked.Increment(ref _outputDisconnections);

    public void CountClientEviction() => Interlocked.Increment(ref _evictedClients);

    /// <summary>Counts an error reply.</summary>
    /// <param name="reply">The RESP-encoded error.</param>
    public void CountError(ReadOnlySpan<byte> reply)
    {
        Interlocked.Increment(ref _errorReplies);
        var end = reply.IndexOfAny(" \r"u8);
        Span<char> kind = stackalloc char[32];
        if (end is <= 1 or > 32)
            return;
        for (var i = 1; i < end; i++)
            kind[i - 1] = (char)reply[i];
        kind = kind[..(end - 1)];
        if (!_errors.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(kind, out var count))
        {
            if (_errors.Count >= ErrorKindsMax)
                return;
            count = _errors.GetOrAdd(kind.ToString(), static _ => new StrongBox<long>());
        }

        Interlocked.Increment(ref count.Value);
    }

    /// <summary>Samples the counters for <see cref="Rates"/>. Called about twice a second.</summary>
    /// <param name="now">The time in milliseconds.</param>
    public void TakeSample(long now)
    {
        lock (_samples)
        {
            if (_samples.Count > 0 && _samples.Last().Time == now)
                return;
            _samples.Enqueue(new RateSample(now, Commands, BytesReceived, BytesSent));
            if (_samples.Count > SamplesMax)
                _samples.Dequeue();
        }
    }

    /// <summary>Resets all counters, for CONFIG RESETSTAT.</summary>
    public void Reset()
    {
        foreach (var loop in Loops?.All ?? [])
            loop.ResetStatistics();
        _errors.Clear();
        _denials.Clear();
        lock (_samples)
            _samples.Clear();
        _errorReplies = _connectionsReceived = _connectionsRejected = _outputDisconnections = _evictedClients = 0;
    }

    private long Sum(Func<LoopStatistics, long> select) => (Loops?.All ?? []).Sum(loop => select(loop.Statistics));

    private readonly record struct RateSample(long Time, long Commands, long BytesReceived, long BytesSent);
}
