using StackExchange.Redis;

// The tests spend most of their time waiting for a failover, so all classes run in parallel.
[assembly: CollectionBehavior(MaxParallelThreads = -1)]

namespace AkkaKv.Libraries.Tests;

/// <summary>
/// The cluster that all library tests share. The test classes run in parallel, and one server is killed for all of them at once, when each
/// class either waits for the kill or has finished. The server stays down until all those tests are done.
/// </summary>
public sealed class LibraryFixture : IAsyncLifetime
{
    /// <summary>A server closes its connections when it ceases to be the primary, so only the kill may change that.</summary>
    internal const string Settings = $"log-kept = 8MiB, snapshot-after = 4MiB, {Patience.Leader}";

    /// <summary>The variable that names a Redis server to use instead of the cluster, to validate the tests themselves.</summary>
    private const string ExternalRedisVariable = "AKKAKV_TESTS_REDIS";

    private static readonly string? ExternalRedis = Environment.GetEnvironmentVariable(ExternalRedisVariable);

    /// <summary>Has one participant per test class. All servers run in even phases, and one server is down in odd phases.</summary>
    private static readonly Barrier ClassBarrier = new(
        0, static barrier => Task.Run(AreAllRunning(barrier) ? KillAsync : RestartAsync).Wait());

    private static readonly SemaphoreSlim SetupLock = new(1);

    private static ProcessCluster? _cluster;

    private bool _isServerKilled;

    /// <summary>
    /// The HOST:PORT of each server. The first is the leader and the one to be killed, because clients that are given several equivalent
    /// servers use the first.
    /// </summary>
    public static IReadOnlyList<string> Servers { get; private set; } = [];

    /// <summary>The options by which StackExchange.Redis finds the cluster through its sentinels. A single Redis server has none.</summary>
    public static string SentinelConfiguration => ExternalRedis
        ?? $"{string.Join(',', _cluster!.Servers.Select(static server => $"{server.Host}:{server.Ports.Sentinel}"))},serviceName=mymaster";

    public async Task InitializeAsync()
    {
        ClassBarrier.AddParticipant();
        await SetupLock.WaitAsync();
        try
        {
            if (Servers.Count == 0)
            {
                var options = new ProcessClusterOptions { PortsOf = static _ => ServerPorts.Free(hasSentinel: true) };
                _cluster = ExternalRedis is null ? new ProcessCluster(3, Settings, options) : null;
                await (_cluster?.StartAllAsync() ?? Task.CompletedTask);
                await FindServersAsync();
            }
        }
        finally
        {
            SetupLock.Release();
        }

        if (!AreAllRunning(ClassBarrier))
            await WaitForOtherClassesAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.Run(ClassBarrier.RemoveParticipant);
        await SetupLock.WaitAsync();
        if (ClassBarrier.ParticipantCount == 0 && _cluster is not null)
        {
            _cluster.Dispose();
            Servers = [];
        }

        SetupLock.Release();
    }

    /// <summary>Waits for the other test classes, then kills the first of <see cref="Servers"/> with SIGKILL.</summary>
    public Task KillServerAsync()
    {
        _isServerKilled = true;
        return WaitForOtherClassesAsync();
    }

    /// <summary>Waits for the other test classes, then restarts the killed server, if any. Does not wait until it is ready.</summary>
    public Task RestartServerAsync()
    {
        if (!_isServerKilled)
            return Task.CompletedTask;
        _isServerKilled = false;
        return WaitForOtherClassesAsync();
    }

    /// <summary>Waits until all servers are ready.</summary>
    public static Task WaitForAllAsync() => _cluster?.WaitUntilReadyAsync() ?? Task.CompletedTask;

    private static bool AreAllRunning(Barrier barrier) => barrier.CurrentPhaseNumber % 2 == 0;

    private static Task WaitForOtherClassesAsync() => Task.Factory.StartNew(
        static () => Assert.True(ClassBarrier.SignalAndWait(3 * Wait.Timeout), "Another test class has not reached the kill or its end."),
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task KillAsync()
    {
        if (_cluster is null)
        {
            await DisconnectClientsAsync();
            return;
        }

        await _cluster.WaitUntilReadyAsync();
        _cluster.Servers.Single(static server => server.Address == Servers[0]).Kill();
    }

    private static Task RestartAsync()
    {
        foreach (var server in _cluster?.Servers.Where(static server => !server.IsRunning) ?? [])
            server.Start();
        return FindServersAsync();
    }

    private static async Task FindServersAsync()
    {
        if (_cluster is null)
        {
            Servers = [ExternalRedis!];
            return;
        }

        var leader = await _cluster.LeaderAsync();
        Servers = [leader.Address, .. _cluster.Others(leader).Select(static server => server.Address)];
    }

    /// <summary>Disconnects all clients. This replaces the kill for a single Redis server, which cannot fail over.</summary>
    private static async Task DisconnectClientsAsync()
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{ExternalRedis},allowAdmin=true");
        await redis.GetServers()[0].ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    }
}
