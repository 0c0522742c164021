using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>The phases of the endurance run.</summary>
internal sealed class EnduranceTrial(LocalCluster cluster, TieringSetup setup, EnduranceMonitor monitor, TimeSpan duration)
{
    private readonly TieringWorkload _workload = new(setup);
    private readonly VersionLedger _ledger = new(setup.Keys);

    public async Task RunAsync(int clientCount)
    {
        using var evictor = new PageCacheEvictor(cluster.Root);
        var options = new LoadOptions { Servers = cluster.Servers, WarmUp = TimeSpan.Zero, Duration = duration };
        await monitor.RunAsync("Load", async () => TrafficOf(await _workload.LoadAsync(options)));
        await monitor.RunAsync("APPEND, all cold", async () => TrafficOf(await _workload.AppendAsync(options)));
        await using (var clients = new EnduranceClients(cluster.Servers, clientCount, _workload, _ledger))
            await RunFaultsAsync(clients);
        await monitor.RunAsync("Reading every key on every server", VerifyAsync);
    }

    private static Traffic TrafficOf(LoadResult result) => new(result.Replies, Errors: 0, result.Milliseconds(100));

    private async Task RunFaultsAsync(EnduranceClients clients)
    {
        await PhaseAsync("Steady state", () => Task.Delay(duration));
        await PhaseAsync("Backup", BackUpAsync);
        var follower = await cluster.FindFollowerAsync();
        await PhaseAsync("Restart of a follower", () =>
        {
            Kill(follower);
            return StartAsync(follower);
        });

        var leader = await cluster.FindLeaderAsync();
        var other = Enumerable.Range(0, cluster.Servers.Length).Except([leader, follower]).First();
        await PhaseAsync("Rebuild of the other follower", change: EpochChange.Rebuild, start: () =>
        {
            Kill(other);
            cluster.DeleteData(other);
            return StartAsync(other);
        });
        await PhaseAsync("After the rebuild", () => Task.Delay(duration));

        leader = await cluster.FindLeaderAsync();
        await PhaseAsync("Leader killed, until another leads", change: EpochChange.Failover, start: () =>
        {
            Kill(leader);
            return cluster.FindLeaderAsync();
        });
        await PhaseAsync("Two servers", () => Task.Delay(duration));
        await PhaseAsync("Restart of the former leader", () => StartAsync(leader));

        Task PhaseAsync(string name, Func<Task> start, EpochChange change = EpochChange.None) =>
            monitor.RunAsync(name, () => clients.DuringAsync(start()), change);

        void Kill(int server)
        {
            cluster.Kill(server);
            clients.Avoid(server);
        }

        async Task StartAsync(int server)
        {
            await cluster.StartAndCatchUpAsync(server);
            clients.Avoid(null);
        }
    }

    /// <summary>The subcommand reads its file back, and fails unless that is intact.</summary>
    private async Task BackUpAsync()
    {
        var file = Path.Combine(cluster.Root, "endurance.backup");
        var backup = cluster.RunSubcommandAsync("backup", file);
        await backup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (backup.Exception?.InnerException is { } failure)
            monitor.Fail(failure.Message);
        else if (new FileInfo(file).Length is var bytes && bytes < (long)setup.Keys * TieringWorkload.ValueBytes)
            monitor.Fail($"The backup has {bytes:N0} bytes, which is less than the values.");
        File.Delete(file);
    }

    private async Task<Traffic> VerifyAsync()
    {
        var servers = await Task.WhenAll(cluster.Servers.Select(server => Task.Factory.StartNew(
            () => _workload.Read(server.Port, Enumerable.Range(0, setup.Keys)),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        for (var key = 0; key < setup.Keys; key++)
        {
            var versions = Array.ConvertAll(servers, server => server[key]);
            if (versions.ContainsAnyExcept(versions[0]))
                throw new InvalidOperationException($"{TieringWorkload.NameOf(key)} differs: versions {string.Join(", ", versions)}.");
            _ledger.CheckRead(key, versions[0], _ledger.LatestOf(key));
        }

        return new Traffic((long)setup.Keys * servers.Length, Errors: 0, LongestWaitMs: null);
    }
}
