using System.Collections.Concurrent;
using System.Diagnostics;

namespace AkkaKv.Verification;

/// <summary>
/// Concurrent clients at all servers that contend for a few keys. Each client also writes write-once keys, and every acknowledged one must
/// exist at the end, whatever faults occurred.
/// </summary>
public sealed class Workload : IAsyncDisposable
{
    private static readonly TimeSpan ThinkTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(20);

    private readonly string _name;
    private readonly KeyHistory[] _keys = new KeyHistory[KeyForm.All.Count];
    private readonly ConcurrentBag<KeyHistory> _histories = [];
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentDictionary<string, int> _refusals = new();
    private readonly ClientCrew _crew;
    private readonly Lock _lock = new();
    private int _generations;
    private long _done;
    private long _unknown;

    /// <summary>Starts the clients.</summary>
    /// <param name="servers">The servers that clients may use.</param>
    /// <param name="name">The key prefix, which must be unique among the cluster's workloads.</param>
    /// <param name="clients">The number of concurrent clients.</param>
    /// <param name="seed">Determines each client's commands and servers.</param>
    public Workload(IReadOnlyList<Target> servers, string name, int clients, int seed)
    {
        _name = name;
        for (var slot = 0; slot < _keys.Length; slot++)
            _keys[slot] = NewKey(slot);
        _crew = new ClientCrew(servers, clients, seed, RunClientAsync);
    }

    public long Done => Interlocked.Read(ref _done);

    public long Unknown => Interlocked.Read(ref _unknown);

    /// <summary>The number of error replies, by error prefix.</summary>
    public IReadOnlyDictionary<string, int> Refusals => _refusals;

    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    public IEnumerable<KeyHistory> Histories => _histories;

    /// <summary>Stops the clients after their in-flight commands complete.</summary>
    public Task StopAsync() => _crew.StopAsync();

    public ValueTask DisposeAsync() => _crew.DisposeAsync();

    private async Task RunClientAsync(List<KvClient> connections, int number, Random random, CancellationToken stop)
    {
        var home = number % connections.Count;
        for (var sequence = 0; !stop.IsCancellationRequested; sequence++)
        {
            var server = random.NextDouble() < 0.8 ? home : random.Next(connections.Count);
            var outcome = random.NextDouble() < 0.15
                ? await WriteOwnKeyAsync(connections[server], number, sequence)
                : await TouchContestedKeyAsync(connections[server], number, sequence, random);
            Count(outcome);
            if (outcome.Kind is OutcomeKind.NotSent or OutcomeKind.Unknown)
                home = (server + 1) % connections.Count;
            await Task.Delay(outcome.IsDone ? ThinkTime : PauseAfterFailure, CancellationToken.None);
        }
    }

    private void Count(Outcome outcome)
    {
        if (outcome.IsDone)
            Interlocked.Increment(ref _done);
        else if (outcome.Kind == OutcomeKind.Refused)
            _refusals.AddOrUpdate(outcome.Prefix, 1, (_, count) => count + 1);
        if (outcome.Kind == OutcomeKind.Unknown)
            Interlocked.Increment(ref _unknown);
    }

    private async Task<Outcome> WriteOwnKeyAsync(KvClient connection, int number, int sequence)
    {
        var key = $"{_name}-own-{number}-{sequence}";
        var value = $"{sequence}";
        var outcome = await connection.AskAsync("SET", key, value);
        if (outcome.IsDone)
            _acknowledged[key] = value;
        return outcome;
    }

    private async Task<Outcome> TouchContestedKeyAsync(KvClient connection, int number, int sequence, Random random)
    {
        var slot = random.Next(_keys.Length);
        var key = CurrentKey(slot);
        var operation = Draw(key, number, $"v{number}.{sequence}", random);
        var invoked = Stopwatch.GetTimestamp();
        var outcome = await connection.AskAsync(key.Form.Command(operation));
        var returned = Stopwatch.GetTimestamp();
        if (outcome.IsDone)
            key.Add(operation with { Output = key.Form.Output(operation.Kind, outcome.Reply!), Invoked = invoked, Returned = returned });
        else if (outcome.Kind == OutcomeKind.Unknown)
            key.Add(operation with { Invoked = invoked });
        return outcome;
    }

    private static Operation Draw(KeyHistory key, int client, string value, Random random)
    {
        Operation Make(OperationKind kind, string? input = null, string? expected = null) =>
            new(client, kind, key.Name, input, expected, null, 0, Operation.Never);

        if (random.Next(100) < 45)
            return Make(OperationKind.Get);
        var seen = key.LastSeen;
        var kind = key.Form.Choose(random.Next(100), seen is not null);
        return Make(kind, RegisterModel.Writes(kind) ? value : null, kind == OperationKind.SetIfEqual ? seen : null);
    }

    private KeyHistory CurrentKey(int slot)
    {
        lock (_lock)
        {
            if (_keys[slot].IsSpent)
                _keys[slot] = NewKey(slot);
            return _keys[slot];
        }
    }

    private KeyHistory NewKey(int slot)
    {
        var key = new KeyHistory($"{_name}-{slot}-{_generations++}", KeyForm.All[slot]);
        _histories.Add(key);
        return key;
    }
}
