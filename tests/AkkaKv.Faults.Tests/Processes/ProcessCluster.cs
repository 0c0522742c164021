using System.Text;

namespace AkkaKv.Faults.Tests.Processes;

/// <summary>The options of a <see cref="ProcessCluster"/>.</summary>
/// <param name="Network">Whether each server gets its own network namespace, if the machine allows it.</param>
/// <param name="SmallDisks">The number of servers, counted from the last, that get a small tmpfs, if the machine allows it.</param>
/// <param name="Setting">An extra line for the servers' configuration.</param>
/// <param name="IsMixed">Whether the first server simulates the next version.</param>
/// <param name="Sentinel">Whether each server gets a Sentinel port.</param>
internal sealed record ProcessClusterOptions(
    bool Network = false, int SmallDisks = 0, string Setting = "", bool IsMixed = false, bool Sentinel = false);

/// <summary>
/// Three real server processes in a temporary directory. Disposing always ends the processes and removes the network and the mounts. After
/// a failure the directory is retained, because it contains the servers' logs.
/// </summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    public const int ServerCount = 3;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Enough for a few log segments and a snapshot, and small enough to fill quickly.</summary>
    private const string DiskSize = "size=96m";

    private readonly Lock _cleaning = new();

    private readonly TestNetwork? _network;
    private readonly List<string> _mounts = [];
    private bool _isClean;

    private ProcessCluster(ProcessClusterOptions options)
    {
        Folder = Directory.CreateTempSubdirectory("akkakv-faults-").FullName;
        AppDomain.CurrentDomain.ProcessExit += OnExit;
        if (options.Network)
        {
            _network = TestNetwork.TryCreate(ServerCount, out var reason);
            NoNetworkReason = reason;
            Filter = _network is null ? null : PacketFilter.TryCreate(_network, out reason);
            NoFilterReason = reason;
        }

        var config = Path.Combine(Folder, "cluster.conf");
        var ports = FreePorts.Take(ServerCount * 4);
        Servers = [.. Enumerable.Range(1, ServerCount).Select(id => new ServerUnderTest(
            id, _network?.Address(id) ?? "127.0.0.1", ports.AsSpan((id - 1) * 4, 4), config, Folder, _network?.Namespace(id))
        {
            IsNextVersion = id == 1 && options.IsMixed,
            SentinelPort = options.Sentinel ? FreePorts.Take(1)[0] : 0,
        })];
        File.WriteAllText(config, Configuration(options.Setting));
        if (options.SmallDisks > 0)
            NoSmallDisksReason = MountSmallDisks(Servers.Skip(ServerCount - options.SmallDisks));
    }

    public IReadOnlyList<ServerUnderTest> Servers { get; }

    /// <summary>The directory with the configuration, data and logs.</summary>
    public string Folder { get; }

    /// <summary>The network that can be partitioned; null if the servers use the loopback interface.</summary>
    public TestNetwork? Network => _network;

    /// <summary>The reason why <see cref="Network"/> is null.</summary>
    public string NoNetworkReason { get; } = "not requested";

    /// <summary>Drops selected packets in the <see cref="Network"/>; null if that is not possible.</summary>
    public PacketFilter? Filter { get; }

    /// <summary>The reason why <see cref="Filter"/> is null.</summary>
    public string NoFilterReason { get; } = "not requested";

    public bool HasSmallDisks => _mounts.Count > 0;

    /// <summary>The reason why there are no small disks.</summary>
    public string NoSmallDisksReason { get; } = "not requested";

    /// <summary>Whether to retain <see cref="Folder"/> when the cluster is disposed.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Starts all servers and waits until each is ready.</summary>
    public static async Task<ProcessCluster> StartAsync(ProcessClusterOptions? options = null)
    {
        var cluster = new ProcessCluster(options ?? new ProcessClusterOptions());
        try
        {
            await cluster.HealAsync();
            return cluster;
        }
        catch
        {
            cluster.HasFailed = true;
            Console.Error.WriteLine($"The logs of the servers are in {cluster.Folder}");
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits for a server that is ready and reports that it is the leader, and returns it.</summary>
    public async Task<ServerUnderTest> LeaderAsync()
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (!deadline.IsCancellationRequested)
        {
            foreach (var server in Servers)
            {
                if (await server.IsLeaderAsync() && await server.IsReadyAsync())
                    return server;
            }

            await Task.Delay(25, CancellationToken.None);
        }

        throw new TimeoutException("No leader was elected in time.");
    }

    public IEnumerable<ServerUnderTest> Others(ServerUnderTest server) => Servers.Where(other => other != server);

    /// <summary>Heals the network and the disks, resumes or starts every server, and waits until all are ready.</summary>
    public async Task HealAsync()
    {
        _network?.Heal();
        Filter?.Heal();
        foreach (var server in Servers)
        {
            server.Disk.Heal();
            server.Thaw();
            if (!server.IsRunning)
                server.Start();
        }

        await WaitUntilReadyAsync();
    }

    public Task WaitUntilReadyAsync() => Task.WhenAll(Servers.Select(server => server.WaitUntilReadyAsync(Timeout)));

    public ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        Clean();
        return ValueTask.CompletedTask;
    }

    private void OnExit(object? sender, EventArgs e) => Clean();

    private void Clean()
    {
        lock (_cleaning)
        {
            if (!_isClean)
                CleanOnce();
            _isClean = true;
        }
    }

    private void CleanOnce()
    {
        foreach (var server in Servers ?? [])
            server.Dispose();
        foreach (var mount in _mounts)
            HostSystem.TryRun("umount", mount);
        _mounts.Clear();
        _network?.Dispose();
        if (!HasFailed && Directory.Exists(Folder))
            Directory.Delete(Folder, recursive: true);
    }

    private string Configuration(string setting)
    {
        // A small disk must hold one or two quarantined stores besides the active one.
        var text = new StringBuilder("akkakv {\n  max-value-size = 1MiB\n  log-segment-size = 8MiB\n  log-kept = 8MiB\n")
            .Append($"  snapshot-after = 4MiB\n  {setting}\n");
        if (_network is not null)
            text.Append("  insecure-cluster = on\n");
        text.Append("  servers = [\n");
        foreach (var server in Servers)
        {
            text.Append($"    {{ id = {server.Id}, host = \"{server.Host}\", cluster-port = {server.ClusterPort}, ")
                .Append($"stream-port = {server.StreamPort}, client-port = {server.ClientPort}, ")
                .Append($"http-port = {server.HttpPort}, sentinel-port = {server.SentinelPort} }}\n");
        }

        return text.Append("  ]\n}\n").ToString();
    }

    private string MountSmallDisks(IEnumerable<ServerUnderTest> servers)
    {
        foreach (var server in servers)
        {
            var (succeeded, output) = HostSystem.IsRoot
                ? HostSystem.TryRun("mount", "-t", "tmpfs", "-o", DiskSize, "tmpfs", server.DataDirectory)
                : (false, "mounting needs root");
            if (!succeeded)
                return output.Trim();
            _mounts.Add(server.DataDirectory);
        }

        return "";
    }
}
