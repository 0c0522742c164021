namespace AkkaKv.Testing;

/// <summary>The less common options of a <see cref="ProcessCluster"/>.</summary>
internal sealed record ProcessClusterOptions
{
    /// <summary>Small log segments save the time to preallocate large ones.</summary>
    public const string SmallLog = "max-value-size = 1MiB, log-segment-size = 8MiB";

    /// <summary>The number of servers that the configuration lists; the others can join. Null for all.</summary>
    public int? Configured { get; init; }

    /// <summary>The settings that every configuration begins with.</summary>
    public string BaseSettings { get; init; } = SmallLog;

    /// <summary>Returns the IP address of the server with an id.</summary>
    public Func<int, string> HostOf { get; init; } = static _ => "127.0.0.1";

    /// <summary>Returns the ports of the server with an id.</summary>
    public Func<int, ServerPorts> PortsOf { get; init; } = static _ => ServerPorts.Free();
}

/// <summary>
/// Real servers with the ids from 1, and their configuration file, in a temporary directory. They are prepared, but not started. Disposing
/// kills their processes. A failed test keeps the directory.
/// </summary>
internal class ProcessCluster : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ProcessClusterOptions _options;

    /// <param name="settings">Additional HOCON for the section <c>akkakv</c>.</param>
    public ProcessCluster(int size, string settings = "", ProcessClusterOptions? options = null)
    {
        _options = options ?? new ProcessClusterOptions();
        Servers = [.. Enumerable.Range(1, size).Select(id => new ServerUnderTest(id, _options.HostOf(id), _options.PortsOf(id), this))];
        Configure(settings);
    }

    public IReadOnlyList<ServerUnderTest> Servers { get; }

    /// <summary>The directory with the configuration, data and logs.</summary>
    public string Folder => _folder.Root;

    public string ConfigFile => At("cluster.conf");

    public ServerUnderTest this[int id] => Servers[id - 1];

    /// <summary>Returns the value of <c>--servers</c> or <c>--join</c> that names some servers.</summary>
    public static string AddressesOf(IEnumerable<ServerUnderTest> servers) => string.Join(',', servers.Select(static one => one.Address));

    public string At(string name) => _folder.At(name);

    public IEnumerable<ServerUnderTest> Others(ServerUnderTest server) => Servers.Where(other => other != server);

    /// <summary>Replaces the additional settings, for each server from its next start on.</summary>
    /// <param name="configured">Overrides <see cref="ProcessClusterOptions.Configured"/>.</param>
    public void Configure(string settings, int? configured = null)
    {
        var entries = string.Join('\n', Servers.Take(configured ?? _options.Configured ?? Servers.Count).Select(EntryOf));
        File.WriteAllText(ConfigFile, $"akkakv {{\nservers = [\n{entries}\n]\n{_options.BaseSettings}\n{settings}\n}}\n");
    }

    /// <summary>Starts the servers that are not running, and waits until all are ready.</summary>
    public Task StartAllAsync(TimeSpan? timeout = null)
    {
        foreach (var server in Servers.Where(static server => !server.IsRunning))
            server.Start();
        return WaitUntilReadyAsync(timeout);
    }

    public Task WaitUntilReadyAsync(TimeSpan? timeout = null) =>
        Task.WhenAll(Servers.Select(server => server.WaitUntilReadyAsync(timeout ?? RecoveryTimeout)));

    /// <summary>Waits for a server that is ready and reports that it is the leader, and returns it. It may be replaced at once.</summary>
    public async Task<ServerUnderTest> LeaderAsync()
    {
        ServerUnderTest? leader = null;
        await Wait.UntilAsync(
            async () => (leader = await FindLeaderAsync()) is not null, "a leader is elected", RecoveryTimeout, Wait.HttpInterval);
        return leader!;
    }

    /// <summary>
    /// Waits until the running servers know each other as members of the Akka.NET cluster, and the singleton's server leads. Returns that
    /// server. No hand-over follows, so only a fault or a pause changes the leader: see <see cref="Patience.Leader"/>.
    /// </summary>
    public async Task<ServerUnderTest> SettledLeaderAsync()
    {
        ServerUnderTest? leader = null;
        await Wait.UntilAsync(
            async () => HasFormed() && (leader = await FindLeaderAsync()) is not null
                && await leader.HasMetricAsync("akkakv_leader_standby 0"),
            "the Akka.NET cluster has formed, and its singleton leads", interval: Wait.HttpInterval);
        return leader!;

        bool HasFormed()
        {
            var running = Servers.Where(static server => server is { IsRunning: true, IsFrozen: false }).ToList();
            return running.TrueForAll(server => server.AkkaMembers == running.Count);
        }
    }

    public virtual void Dispose()
    {
        foreach (var server in Servers)
            server.Dispose();
        TestScope.DeleteUnlessFailed(_folder);
    }

    /// <summary>The time in which the servers must be ready and have a leader.</summary>
    protected virtual TimeSpan RecoveryTimeout => Wait.Timeout;

    private static string EntryOf(ServerUnderTest server)
    {
        var (cluster, client, http, sentinel) = server.Ports;

        // Release 0.1.0 does not know the key of the Sentinel port.
        return $"{{ id = {server.Id}, host = \"{server.Host}\", cluster-port = {cluster}, client-port = {client}, http-port = {http}"
            + (sentinel == 0 ? " }" : $", sentinel-port = {sentinel} }}");
    }

    private async Task<ServerUnderTest?> FindLeaderAsync()
    {
        foreach (var server in Servers)
        {
            if (await server.IsLeaderAsync() && await server.IsReadyAsync())
                return server;
        }

        return null;
    }
}
