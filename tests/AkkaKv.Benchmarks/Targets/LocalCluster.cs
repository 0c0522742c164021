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
internal sealed class LocalCluster : Target, IFailoverTarget
{
    public const string ThisBuildName = "AkkaKv, 3 servers";
    public const string OtherBuildName = "AkkaKv, other build";

    private const string CommitIndex = "akkakv_commit_index";
    private const string SupervisedVariable = "AKKAKV_SUPERVISED";

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly ChildProcess?[] _children;
    private readonly ConcurrentBag<KvClient>[] _idleClients;
    private readonly string _config;
    private readonly int _basePort;
    private readonly string? _build;

    /// <summary>The cached follower index. Finding it costs server CPU time, which would be charged to the next time slice.</summary>
    private int? _follower;

    private LocalCluster(int basePort, string settings, int count, string? build)
    {
        _build = build;
        _children = new ChildProcess?[count];
        _idleClients = [.. _children.Select(static _ => new ConcurrentBag<KvClient>())];
        _basePort = basePort;
        Root = Directory.CreateTempSubdirectory("akkakv-benchmark-").FullName;
        _config = Path.Combine(Root, "cluster.conf");
        var servers = Enumerable.Range(0, Count).Select(i => string.Create(
            CultureInfo.InvariantCulture,
            $"{{ id = {i + 1}, host = \"127.0.0.1\", cluster-port = {basePort + i}, "
                + $"client-port = {ClientPort(i)}, http-port = {HttpPort(i)} }}"));
        File.WriteAllText(_config, $"akkakv {{\n  servers = [\n    {string.Join("\n    ", servers)}\n  ]\n  {settings}\n}}\n");
    }

    /// <summary>The parent directory of all data directories.</summary>
    public string Root { get; }

    public override string Name => _build is null ? ThisBuildName : OtherBuildName;

    public override string Version => _build is null ? Machine.Version : Machine.VersionOf(Program);

    public override string Guarantees => "writes are fsynced on 2 of 3 servers; reads are linearizable on every server";

    public override ImmutableArray<IPEndPoint> Servers =>
        [.. Enumerable.Range(0, Count).Select(i => new IPEndPoint(IPAddress.Loopback, ClientPort(i)))];

    public override IEnumerable<ChildProcess> Processes => _children.OfType<ChildProcess>();

    private static string DotNet =>
        Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet";

    private int Count => _children.Length;

    private string Program => Path.Combine(_build ?? AppContext.BaseDirectory, "AkkaKv.Server.dll");

    /// <summary>Starts the servers and waits until all are ready.</summary>
    /// <param name="basePort">The first of 30 consecutive ports.</param>
    /// <param name="settings">Additional lines for the akkakv section of the configuration.</param>
    /// <param name="count">The number of servers.</param>
    /// <param name="build">The directory of another server build, or null for this build.</param>
    public static async Task<LocalCluster> StartAsync(int basePort, string settings = "", int count = 3, string? build = null)
    {
        var cluster = new LocalCluster(basePort, settings, count, build);
        try
        {
            for (var i = 0; i < count; i++)
                cluster.Start(i);
            for (var i = 0; i < count; i++)
                await cluster.WaitUntilReadyAsync(i).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public ChildProcess this[int server] => _children[server] ?? throw new InvalidOperationException("The server is not running.");

    public void Start(int server) => _children[server] = new ChildProcess(
        DotNet,
        [
            Program, "--config", _config, "--server", (server + 1).ToString(CultureInfo.InvariantCulture), "--data", DataDirectory(server),
        ],
        (SupervisedVariable, "1"));

    /// <summary>Runs a subcommand of the server program against this cluster.</summary>
    /// <exception cref="InvalidOperationException">The subcommand failed.</exception>
    public async Task RunSubcommandAsync(params string[] arguments)
    {
        await using var command = new ChildProcess(DotNet, [Program, .. arguments, "--servers", string.Join(',', Servers)]);
        if (await command.WaitForExitAsync().ConfigureAwait(false) != 0)
            throw new InvalidOperationException($"'{string.Join(' ', arguments)}' failed:\n{command.LastLines}");
    }

    public string DataDirectory(int server) => Path.Combine(Root, (server + 1).ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the total length of a server's files, including preallocated space.</summary>
    public long DiskBytes(int server) => new DirectoryInfo(DataDirectory(server)).EnumerateFiles().Sum(file => file.Length);

    /// <summary>Deletes the data directory of a stopped server.</summary>
    public void DeleteData(int server) => Directory.Delete(DataDirectory(server), recursive: true);

    public async Task KillAsync(int server)
    {
        await this[server].KillAsync().ConfigureAwait(false);
        _children[server] = null;
    }

    public async Task RestartAsync(int server)
    {
        await KillAsync(server).ConfigureAwait(false);
        CloseIdleClients(server);
        Start(server);
        await WaitUntilReadyAsync(server).ConfigureAwait(false);
    }

    public async Task<bool> TryWriteAsync(int server)
    {
        if (!_idleClients[server].TryTake(out var client))
            client = new KvClient("127.0.0.1", ClientPort(server), IFailoverTarget.WriteTimeout);
        var outcome = await client.ExecuteAsync("SET", "failover", "1").ConfigureAwait(false);
        _idleClients[server].Add(client);
        return outcome.IsDone;
    }

    public async Task StopAsync(int server)
    {
        await this[server].StopAsync().ConfigureAwait(false);
        _children[server] = null;
    }

    /// <summary>Waits until the server serves reads and writes.</summary>
    /// <returns>The time spent waiting.</returns>
    public async Task<TimeSpan> WaitUntilReadyAsync(int server)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await IsReadyAsync(server).ConfigureAwait(false))
        {
            if (this[server].HasExited || Stopwatch.GetElapsedTime(start) > ReadyTimeout)
                throw new InvalidOperationException($"Server {server + 1} did not become ready:\n{this[server].LastLines}");
            await Task.Delay(PollInterval).ConfigureAwait(false);
        }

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
        while ((await MetricsAsync(server).ConfigureAwait(false))[CommitIndex] < targetIndex)
            await Task.Delay(PollInterval).ConfigureAwait(false);
        return (ready, Stopwatch.GetElapsedTime(start));
    }

    /// <summary>Returns the index of a follower.</summary>
    public async Task<int> FindFollowerAsync() => (await FindLeaderAsync().ConfigureAwait(false) + 1) % Count;

    /// <summary>Returns a follower, because every server serves reads without contacting the leader.</summary>
    public override async Task<IPEndPoint> SingleServerAsync() => Servers[_follower ??= await FindFollowerAsync().ConfigureAwait(false)];

    /// <summary>Waits for a leader and returns its index.</summary>
    public async Task<int> FindLeaderAsync()
    {
        while (true)
        {
            for (var i = 0; i < Count; i++)
            {
                if (_children[i] is not null && (await MetricsAsync(i).ConfigureAwait(false)).GetValueOrDefault("akkakv_leader") == 1)
                    return i;
            }

            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    /// <summary>Reads a server's Prometheus metrics.</summary>
    public async Task<Dictionary<string, double>> MetricsAsync(int server)
    {
        var text = await Http.GetStringAsync(Address(server, "metrics")).ConfigureAwait(false);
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

    public override async ValueTask DisposeAsync()
    {
        for (var i = 0; i < Count; i++)
            CloseIdleClients(i);
        await Task.WhenAll(Processes.Select(child => child.StopAsync())).ConfigureAwait(false);
        foreach (var child in Processes)
            await child.DisposeAsync().ConfigureAwait(false);
        Directory.Delete(Root, recursive: true);
    }

    private void CloseIdleClients(int server)
    {
        while (_idleClients[server].TryTake(out var client))
            client.Dispose();
    }

    private async Task<bool> IsReadyAsync(int server)
    {
        try
        {
            using var response = await Http.GetAsync(Address(server, "readyz")).ConfigureAwait(false);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    private Uri Address(int server, string path) => new($"http://127.0.0.1:{HttpPort(server)}/{path}");

    private int ClientPort(int server) => _basePort + 10 + server;

    private int HttpPort(int server) => _basePort + 20 + server;
}
