using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>Three real servers that are, or will become, one shard.</summary>
/// <param name="id">The id that the shard has once it has been added.</param>
internal sealed class ProcessShard(int id) : IDisposable
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ServerUnderTest, KvClient> _observers = [];

    public int Id => id;

    public ProcessCluster Cluster { get; } = new(3);

    public IReadOnlyList<ServerUnderTest> Servers => Cluster.Servers;

    /// <summary>The value of <c>--servers</c> that names all servers.</summary>
    public string Addresses => ProcessCluster.AddressesOf(Servers);

    public IReadOnlyList<ServerAddress> Endpoints => Servers.Endpoints();

    /// <summary>Switches cluster mode on, for each server from its next start on.</summary>
    public void EnableClusterMode() => Cluster.Configure("redis-cluster = on");

    /// <param name="release">The directory of a release's build; null for this build.</param>
    public Task StartAsync(string? release = null)
    {
        foreach (var server in Servers)
            server.Build = ServerBuild.In(release);
        return Cluster.StartAllAsync(ShardJourney.Timeout);
    }

    public Task WaitUntilReadyAsync() => Cluster.WaitUntilReadyAsync(ShardJourney.Timeout);

    public FailoverConnection Connect() => new([.. Servers.Select(static server => new ServerAddress(server.Host, server.ClientPort))]);

    public SlotTable ReadSlots()
    {
        using var connection = Connect();
        return ClusterMode.ReadSlots(connection) ?? throw new InvalidOperationException($"Shard {id} is not in cluster mode.");
    }

    public async Task<ServerUnderTest> LeaderAsync() =>
        Cluster[(await Cluster.WaitForAsync(listing => listing.Leader != 0 && Cluster[listing.Leader].IsRunning)).Leader];

    /// <summary>Returns a server's reply to SHARD STATE; null if there is none.</summary>
    public async Task<ShardReport?> ReportAsync(ServerUnderTest server)
    {
        if (!_observers.TryGetValue(server, out var client))
            _observers.Add(server, client = server.NewClient(ReportTimeout));
        return await client.ExecuteAsync("SHARD", "STATE") is { IsDone: true } outcome ? ShardReport.Parse(outcome.Reply!) : null;
    }

    /// <summary>Waits until a server that is ready sends a report that satisfies a condition.</summary>
    /// <param name="expected">Describes the condition.</param>
    public async Task<ShardReport> WaitForAsync(string expected, Func<ShardReport, bool> condition)
    {
        ShardReport? last = null;
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < ShardJourney.Timeout; await Task.Delay(20))
        {
            foreach (var server in Servers)
            {
                if (await ReportAsync(server) is { IsReady: true } report && condition(last = report))
                    return report;
            }
        }

        throw new TimeoutException($"Shard {id} did not report {expected}. Its last report: {last}");
    }

    public void Dispose()
    {
        foreach (var client in _observers.Values)
            client.Dispose();
        Cluster.Dispose();
    }
}
