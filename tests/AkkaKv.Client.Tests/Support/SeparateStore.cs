using AkkaKv.Coordination;
using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>A cluster of three servers that requires TLS and a password. A test may stop the first server.</summary>
public sealed class SeparateStore : IAsyncLifetime, IDisposable
{
    private readonly CertificateFolder _certificates = new();
    private readonly EmbeddedServers _embedded = new();
    private KeyValueStore[] _servers = [];
    private FaultyProxy? _balancer;

    public IKeyValueStore Store => _servers[^1];

    /// <summary>The servers that no test stops.</summary>
    public KeyValueStore[] LastingServers => _servers[1..];

    public string AuthorityFile => _certificates.AuthorityFile;

    private string Endpoints => string.Join(',', _servers[0].Options.Servers.Select(server => server.FormatAddress(server.ClientPort)));

    public async Task InitializeAsync()
    {
        var (certificate, key) = _certificates.Write("server");
        var tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, Clients = true };
        _servers = await _embedded.StartClusterAsync(options => options with { Tls = tls, Requirepass = "secret" });
    }

    public async Task DisposeAsync()
    {
        await _embedded.CrashAllAsync();
        await _embedded.DisposeAsync();
    }

    public void Dispose()
    {
        _balancer?.Dispose();
        _certificates.Dispose();
    }

    /// <summary>Returns a client of one address, whose connections go to the <see cref="LastingServers"/> in turn.</summary>
    public KeyValueClient NewBalancedClient()
    {
        _balancer ??= new([.. LastingServers.Select(static server => server.Options.Self.ClientPort)]);
        return new(new KeyValueClientOptions
        {
            ConnectionString = $"{_balancer.Address},password=secret,caFile={AuthorityFile}",
            OperationTimeout = Wait.Timeout,
            WatchPollInterval = TimeSpan.FromMilliseconds(50),
        });
    }

    /// <summary>Returns options that list all servers. The default timeout is so long that no lease expires during a test.</summary>
    public AkkaKvLeaseOptions LeaseOptions(string login = "password=secret", int heartbeatSeconds = 600, int operationSeconds = 60) => new()
    {
        ConnectionString = $"{Endpoints},ssl=true,{login}",
        ConfigureConnection = options => options.TrustIssuer(_certificates.AuthorityFile),
        HeartbeatTimeout = TimeSpan.FromSeconds(heartbeatSeconds),
        HeartbeatInterval = TimeSpan.FromMilliseconds(300),
        OperationTimeout = TimeSpan.FromSeconds(operationSeconds),
    };

    /// <param name="trustsServers">False to leave out the CA of the servers' certificate.</param>
    public KeyValueClient NewClient(string login = "password=secret", bool trustsServers = true) => new(new KeyValueClientOptions
    {
        ConnectionString = $"{Endpoints},ssl=true,{login}",
        ConfigureConnection = trustsServers ? options => options.TrustIssuer(_certificates.AuthorityFile) : null,
        OperationTimeout = Wait.Timeout,
    });

    public async Task<bool> HasTrackingClientAsync()
    {
        var running = _servers.Where(static server => !server.WhenClosed.IsCompleted);
        var clients = await Task.WhenAll(running.Select(static server => server.ExecuteAsync("INFO", ["clients"])));
        return clients.Any(static info => !$"{info}".Contains("tracking_clients:0", StringComparison.Ordinal));
    }

    /// <summary>Crashes the server that the leases use first.</summary>
    public Task CrashFirstServerAsync() => _servers[0].WhenClosed.IsCompleted ? Task.CompletedTask : _embedded.CrashAsync(1);
}

[CollectionDefinition(nameof(WithSeparateStore))]
public sealed class WithSeparateStore : ICollectionFixture<SeparateStore>;
