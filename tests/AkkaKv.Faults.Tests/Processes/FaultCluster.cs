namespace AkkaKv.Faults.Tests.Processes;

/// <summary>The options of a <see cref="FaultCluster"/>.</summary>
/// <param name="Network">Whether each server gets its own network namespace, if the machine allows it.</param>
/// <param name="SmallDisks">The number of servers, counted from the last, that get a small disk, if the machine allows it.</param>
/// <param name="Setting">An extra line for the servers' configuration.</param>
/// <param name="IsMixed">Whether the first server simulates the next version.</param>
internal sealed record FaultClusterOptions(bool Network = false, int SmallDisks = 0, string Setting = "", bool IsMixed = false);

/// <summary>
/// Three real servers whose disks and network can fail. Disposing, or the end of this process, removes the network and the mounts.
/// </summary>
internal sealed class FaultCluster : ProcessCluster
{
    public const int ServerCount = 3;

    /// <summary>The time in which servers must have recovered from a fault. It exceeds their <c>request-timeout</c>.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Enough for a few log segments and a snapshot, and small enough to fill quickly.</summary>
    private const int DiskMebibytes = 96;

    /// <summary>A small disk must hold one or two quarantined stores besides the active one.</summary>
    private const string SmallStorage = "log-kept = 8MiB, snapshot-after = 4MiB";

    private readonly Lock _cleaning = new();
    private readonly List<MountedDisk> _mounts = [];
    private bool _isClean;

    private FaultCluster(FaultClusterOptions options, TestNetwork? network, string reason)
        : base(
            ServerCount,
            $"{SmallStorage}\n{options.Setting}\n{(network is null ? "" : "insecure-cluster = on")}",
            network is null ? null : new ProcessClusterOptions { HostOf = network.Address })
    {
        AppDomain.CurrentDomain.ProcessExit += OnExit;
        (Network, NoNetworkReason) = (network, reason);
        Filter = network is null ? null : PacketFilter.TryCreate(network, out reason);
        NoFilterReason = reason;
        foreach (var server in Servers)
        {
            Directory.CreateDirectory(server.DataDirectory);
            server.Launcher = network is null ? [] : ["ip", "netns", "exec", network.Namespace(server.Id)];
            server.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
            server.Environment[StartupHook.SlowDiskVariable] = server.Disk.ControlFile;
        }

        if (options.IsMixed)
            Servers[0].SimulateNextVersion();
        if (options.SmallDisks > 0)
            NoSmallDisksReason = MountSmallDisks(Servers.Skip(ServerCount - options.SmallDisks));
    }

    /// <summary>The network that can be partitioned; null if the servers use the loopback interface.</summary>
    public TestNetwork? Network { get; }

    /// <summary>The reason why <see cref="Network"/> is null.</summary>
    public string NoNetworkReason { get; }

    /// <summary>Drops selected packets in the <see cref="Network"/>; null if that is not possible.</summary>
    public PacketFilter? Filter { get; }

    /// <summary>The reason why <see cref="Filter"/> is null.</summary>
    public string NoFilterReason { get; }

    public bool HasSmallDisks => _mounts.Count > 0;

    /// <summary>The reason why there are no small disks.</summary>
    public string NoSmallDisksReason { get; } = "not requested";

    protected override TimeSpan RecoveryTimeout => Timeout;

    /// <summary>Starts all servers and waits until each is ready.</summary>
    public static async Task<FaultCluster> StartAsync(FaultClusterOptions options)
    {
        var reason = "not requested";
        var network = options.Network ? TestNetwork.TryCreate(ServerCount, out reason) : null;
        var cluster = new FaultCluster(options, network, reason);
        try
        {
            await cluster.HealAsync();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Heals the network and the disks, resumes or starts every server, and waits until all are ready.</summary>
    public Task HealAsync()
    {
        Network?.Heal();
        Filter?.Heal();
        foreach (var server in Servers)
        {
            server.Disk.Heal();
            server.Thaw();
        }

        return StartAllAsync();
    }

    public override void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        lock (_cleaning)
        {
            if (_isClean)
                return;
            _isClean = true;
            foreach (var server in Servers)
                server.Kill();
            foreach (var mount in _mounts)
                mount.Dispose();
            Network?.Dispose();
            base.Dispose();
        }
    }

    private void OnExit(object? sender, EventArgs e) => Dispose();

    private string MountSmallDisks(IEnumerable<ServerUnderTest> servers)
    {
        foreach (var server in servers)
        {
            if (MountedDisk.TryMount(server.DataDirectory, MountedDisk.FileSystemUnderTest, DiskMebibytes, out var reason) is not { } disk)
                return reason;
            _mounts.Add(disk);
        }

        return "";
    }
}
