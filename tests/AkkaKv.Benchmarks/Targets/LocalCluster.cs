using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Verification;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>A local AkkaKv cluster with one process per server. Its data directory is deleted on disposal.</summary>
internal sealed class LocalCluster : Target, IFailoverTarget, IRestartableTarget
{
    public const string ThisBuildName = "AkkaKv, 3 servers";
    public const string OtherBuildName = "AkkaKv, other build";

    private const string CommitIndex = "akkakv_commit_index";

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(30) };

    private readonly ProcessCluster _cluster;
    private readonly ConcurrentBag<KvClient>[] _idleClients;
    private readonly ServerBuild _build;

    /// <summary>The cached follower index. Finding it costs server CPU time, which would be charged to the next time slice.</summary>
    private int? _follower;

    private LocalCluster(int basePort, string settings, int count, string? build, long? containerBytes)
    {
        _build = ServerBuild.In(build);
        Version = Machine.VersionOf(_build);
        _cluster = new ProcessCluster(count, settings, new()
        {
            BaseSettings = "",
            PortsOf = id => new(Cluster: basePort + id - 1, Client: basePort + id + 9, Http: basePort + id + 19),
        });
        _idleClients = [.. _cluster.Servers.Select(static _ => new ConcurrentBag<KvClient>())];
        foreach (var server in _cluster.Servers)
        {
            server.Build = _build;
            if (containerBytes is { } bytes)
                server.Launcher = PretendedContainer.Launcher(Root, bytes);
        }
    }

    /// <summary>The parent directory of all data directories.</summary>
    public string Root => _cluster.Folder;

    /// <summary>The <see cref="Stopwatch"/> timestamp at which the first server was last started.</summary>
    public long StartedAt => _cluster.Servers[0].StartedAt;

    public override string Name => _build == ServerBuild.Current ? ThisBuildName : OtherBuildName;

    public override string Version { get; }

    public override string Guarantees => "writes are fsynced on 2 of 3 servers; reads are linearizable on every server";

    public override ImmutableArray<IPEndPoint> Servers =>
        [.. _cluster.Servers.Select(static server => new IPEndPoint(IPAddress.Loopback, server.ClientPort))];

    public override IEnumerable<ChildProcess> Processes =>
        _cluster.Servers.Where(static server => server.ShouldRun).Select(static server => server.Process);

    /// <summary>Starts the servers and waits until all are ready.</summary>
    /// <param name="basePort">The first of 30 consecutive ports.</param>
    /// <param name="settings">Additional lines for the akkakv section of the configuration.</param>
    /// <param name="count">The number of servers.</param>
    /// <param name="build">The directory of another server build, or null for the build under test.</param>
    /// <param name="containerBytes">The limit of each server's <see cref="PretendedContainer"/>; null for none.</param>
    public static async Task<LocalCluster> StartAsync(
        int basePort, string settings = "", int count = 3, string? build = null, long? containerBytes = null)
    {
        var cluster = new LocalCluster(basePort, settings, count, build, containerBytes);
        try
        {
            await cluster._cluster.StartAllAsync().ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public ChildProcess this[int server] => _cluster.Servers[server].Process;

    public void Start(int server) => _cluster.Servers[server].Start();

    public void Kill(int server) => _cluster.Servers[server].Kill();

    public Task StopAsync(int server) => _cluster.Servers[server].StopAsync();

    /// <summary>Runs a subcommand of the server program against this cluster. It must succeed, and may take any time.</summary>
    public Task RunSubcommandAsync(params string[] arguments) =>
        _build.RunAsync([.. arguments, "--servers", string.Join(',', Servers)], timeout: Timeout.InfiniteTimeSpan);

    public string DataDirectory(int server) => _cluster.Servers[server].DataDirectory;

    /// <summary>Deletes the data directory of a stopped server.</summary>
    public void DeleteData(int server) => Directory.Delete(DataDirectory(server), recursive: true);

    public async Task RestartAsync(int server)
    {
        Kill(server);
        CloseIdleClients(server);
        await StartAndWaitAsync(server).ConfigureAwait(false);
    }

    public Task StartAndWaitAsync(int server)
    {
        Start(server);
        return WaitUntilReadyAsync(server);
    }

    public async Task<bool> TryWriteAsync(int server)
    {
        if (!_idleClients[server].TryTake(out var client))
            client = new KvClient("127.0.0.1", Servers[server].Port, IFailoverTarget.WriteTimeout);
        var outcome = await client.ExecuteAsync("SET", "failover", "1").ConfigureAwait(false);
        _idleClients[server].Add(client);
        return outcome.IsDone;
    }

    /// <summary>Waits until the server serves reads and writes.</summary>
    /// <returns>The time spent waiting.</returns>
    public async Task<TimeSpan> WaitUntilReadyAsync(int server)
    {
        var start = Stopwatch.GetTimestamp();
        await _cluster.Servers[server].WaitUntilReadyAsync(LoadTimeout).ConfigureAwait(false);
        return Stopwatch.GetElapsedTime(start);
    }

    /// <summary>Starts a server and waits until it reaches the commit index that the leader had at that time.</summary>
    /// <returns>The times from process start until the server was ready, and until it had caught up.</returns>
    public async Task<(TimeSpan Ready, TimeSpan CaughtUp)> StartAndCatchUpAsync(int server)
    {
        var leader = await FindLeaderAsync().ConfigureAwait(false);
        var targetIndex = (await MetricsAsync(leader).ConfigureAwait(false))[CommitIndex];
        var start = Stopwatch.GetTimestamp();
        Start(server);
        var ready = await WaitUntilReadyAsync(server).ConfigureAwait(false);
        await Wait.UntilAsync(async () => (await MetricsAsync(server))[CommitIndex] >= targetIndex, timeout: TimeSpan.MaxValue);
        return (ready, Stopwatch.GetElapsedTime(start));
    }

    /// <summary>Returns the index of a follower.</summary>
    public async Task<int> FindFollowerAsync() => (await FindLeaderAsync().ConfigureAwait(false) + 1) % Servers.Length;

    /// <summary>Returns a follower, because every server serves reads without contacting the leader.</summary>
    public override async Task<IPEndPoint> SingleServerAsync() => Servers[_follower ??= await FindFollowerAsync().ConfigureAwait(false)];

    /// <summary>Waits for a leader and returns its index.</summary>
    public async Task<int> FindLeaderAsync() => (await _cluster.LeaderAsync().ConfigureAwait(false)).Id - 1;

    /// <summary>Reads a server's Prometheus metrics.</summary>
    public async Task<Dictionary<string, double>> MetricsAsync(int server)
    {
        var text = await Http.GetStringAsync(_cluster.Servers[server].UriOf("metrics")).ConfigureAwait(false);
        var metrics = new Dictionary<string, double>();
        foreach (var line in text.Split('\n'))
        {
            if (line.Length > 0 && line[0] != '#' && line.Split(' ') is [var name, var value])
                metrics[name] = double.Parse(value, CultureInfo.InvariantCulture);
        }

        return metrics;
    }

    public override WireProtocol Wire(Dataset data) => new RespWire(data);

    public override WireProtocol Wire(Dataset data, CollectionCommands commands) => new CollectionWire(data, commands);

    public override ValueTask DisposeAsync()
    {
        for (var i = 0; i < _idleClients.Length; i++)
            CloseIdleClients(i);
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    private void CloseIdleClients(int server)
    {
        while (_idleClients[server].TryTake(out var client))
            client.Dispose();
    }
}
