using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaKv.RespClient;

namespace AkkaKv.Verification;

/// <summary>
/// Concurrent clients at all servers that contend for a few keys. Each client also writes write-once keys, and every acknowledged one must
/// exist at the end, whatever faults occurred. Documents, filters and sketches are used as soon as the store accepts them.
/// </summary>
internal sealed class RegisterWorkload : IAsyncDisposable
{
    /// <summary>The fraction of contested operations that go to the keys of a <see cref="ModuleKeyType"/>.</summary>
    private const double ModuleShare = 0.3;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(20);

    private readonly string _name;
    private readonly ContestedKeyType[] _types;
    private readonly KeyHistory[] _keys;
    private readonly ConcurrentBag<KeyHistory> _histories = [];
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentDictionary<string, int> _refusals = new();
    private readonly ConcurrentDictionary<ContestedKeyType, string> _unavailable = new();
    private readonly ClientGroup _clients;
    private readonly Lock _lock = new();
    private volatile string? _index;
    private volatile string? _searchFailure;
    private volatile bool _hasIndexedWrite;
    private volatile bool _hasQueriedWrite;
    private int _generations;
    private long _done;
    private long _unknown;

    /// <summary>Starts clients that each connect to all of these servers.</summary>
    public RegisterWorkload(IReadOnlyList<ServerAddress> servers, string name, int clients, int seed)
        : this(KvClient.ForEach(servers), name, clients, seed)
    {
    }

    /// <summary>Starts the clients.</summary>
    /// <param name="connect">Creates the connections of each client.</param>
    /// <param name="name">The key prefix, which must be unique among the cluster's workloads.</param>
    /// <param name="clients">The number of concurrent clients.</param>
    /// <param name="seed">Determines each client's commands and servers.</param>
    /// <param name="searches">Whether to create an <see cref="Index"/>, and read some keys through it.</param>
    public RegisterWorkload(ClientFactory connect, string name, int clients, int seed, bool searches = false)
    {
        _name = name;
        _types = [.. ContestedKeyType.All, .. ModuleKeyType.Types];
        if (searches)
            _types = [.. _types, SearchKeyType.Instance];
        _keys = new KeyHistory[_types.Length];
        for (var slot = 0; slot < _keys.Length; slot++)
            _keys[slot] = NewKey(slot);
        _clients = new ClientGroup(connect, clients, seed, RunClientAsync);
    }

    /// <summary>The pause of a client after each completed command.</summary>
    public TimeSpan ThinkTime { get; set; } = TimeSpan.FromMilliseconds(5);

    public long Done => Interlocked.Read(ref _done);

    public long Unknown => Interlocked.Read(ref _unknown);

    /// <summary>The number of error replies, by error prefix.</summary>
    public IReadOnlyDictionary<string, int> Refusals => _refusals;

    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    public IEnumerable<KeyHistory> Histories => _histories.Where(static key => key.IsReady);

    /// <summary>All keys that may exist.</summary>
    public IEnumerable<string> Keys => _histories.Select(static key => key.Name).Concat(_acknowledged.Keys);

    /// <summary>The error because of which some <see cref="ModuleKeyType"/> has never been used; null if there is none.</summary>
    public string? UncheckedTypesReason => ModuleKeyType.Types.Select(WhyUnused).FirstOrDefault(static reason => reason is not null);

    /// <summary>The error because of which no query has been answered after a write to its index; null if there is none.</summary>
    public string? UncheckedSearchReason => _hasQueriedWrite ? null : _searchFailure;

    /// <summary>The name of the search index, which the caller must drop; null if it cannot exist.</summary>
    public string? Index => _index;

    /// <summary>Stops the clients after their in-flight commands complete.</summary>
    public Task StopAsync() => _clients.StopAsync();

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    private string? WhyUnused(ContestedKeyType type) =>
        Histories.Any(key => key.Type == type) ? null : _unavailable.GetValueOrDefault(type);

    private async Task RunClientAsync(List<ICommandClient> connections, int number, Random random, CancellationToken stop)
    {
        var preferred = number % connections.Count;
        for (var sequence = 0; !stop.IsCancellationRequested; sequence++)
        {
            var server = random.NextDouble() < 0.8 ? preferred : random.Next(connections.Count);
            var outcome = random.NextDouble() < 0.15
                ? await WriteUniqueKeyAsync(connections[server], number, sequence)
                : await RunContestedOperationAsync(connections[server], number, sequence, random);
            Count(outcome);
            if (outcome.Kind is OutcomeKind.NotSent or OutcomeKind.Unknown)
                preferred = (server + 1) % connections.Count;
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

    private void CountSearch(OperationKind kind, Outcome outcome)
    {
        if (!outcome.IsDone)
            _searchFailure = outcome.Reason;
        else if (kind == OperationKind.Set)
            _hasIndexedWrite = true;
        else if (kind == OperationKind.Get && _hasIndexedWrite)
            _hasQueriedWrite = true;
    }

    private async Task<Outcome> WriteUniqueKeyAsync(ICommandClient connection, int number, int sequence)
    {
        var key = $"{_name}-own-{number}-{sequence}";
        var value = $"{sequence}";
        var outcome = await connection.ExecuteAsync("SET", key, value);
        if (outcome.IsDone)
            _acknowledged[key] = value;
        return outcome;
    }

    private async Task<Outcome> RunContestedOperationAsync(ICommandClient connection, int number, int sequence, Random random)
    {
        var basicTypes = ContestedKeyType.All.Count;
        var key = CurrentKey(random.NextDouble() < ModuleShare ? random.Next(basicTypes, _types.Length) : random.Next(basicTypes));
        if (key is { IsReady: false, Type: ModuleKeyType type })
        {
            var creation = await type.CreateAsync(connection, key.Name);
            if (type is SearchKeyType && creation.Kind is OutcomeKind.Done or OutcomeKind.Unknown)
                _index = SearchKeyType.IndexOf(key.Name);
            if (type is SearchKeyType && !ModuleKeyType.IsCreatedBy(creation))
                _searchFailure = creation.Reason;
            if (ModuleKeyType.IsCreatedBy(creation))
            {
                key.IsReady = true;
            }
            else if (ModuleKeyType.IsUnavailable(creation))
            {
                _unavailable[type] = creation.Reason;
                key = CurrentKey(random.Next(basicTypes));
            }
            else
            {
                return creation;
            }
        }

        var operation = ChooseOperation(key, number, $"v{number}.{sequence}", random);
        var invoked = Stopwatch.GetTimestamp();
        var outcome = await connection.ExecuteAsync(key.Type.Command(operation));
        var returned = Stopwatch.GetTimestamp();
        if (key.Type is SearchKeyType)
            CountSearch(operation.Kind, outcome);
        if (outcome.IsDone)
            key.Add(operation with { Output = key.Type.Output(operation.Kind, outcome.Reply!), Invoked = invoked, Returned = returned });
        else if (ModuleKeyType.ShowsAbsence(outcome))
            key.Add(new RecordedOperation(number, OperationKind.Get, key.Name, null, null, ModuleKeyType.NoKey, invoked, returned));
        else if (outcome.Kind == OutcomeKind.Unknown)
            key.Add(operation with { Invoked = invoked });
        return outcome;
    }

    private static RecordedOperation ChooseOperation(KeyHistory key, int client, string value, Random random)
    {
        RecordedOperation Make(OperationKind kind, string? input = null, string? expected = null) =>
            new(client, kind, key.Name, input, expected, null, 0, RecordedOperation.Never);

        if (random.Next(100) < 45)
            return Make(OperationKind.Get);
        var seen = key.LastSeen;
        var kind = key.Type.ChooseWrite(random.Next(100), seen is not null);
        return Make(kind, RegisterModel.HasInput(kind) ? value : null, kind == OperationKind.SetIfEqual ? seen : null);
    }

    private KeyHistory CurrentKey(int slot)
    {
        lock (_lock)
        {
            if (_keys[slot].IsFull)
                _keys[slot] = NewKey(slot);
            return _keys[slot];
        }
    }

    private KeyHistory NewKey(int slot)
    {
        var key = new KeyHistory($"{_name}-{slot}-{_generations++}", _types[slot]);
        _histories.Add(key);
        return key;
    }
}
