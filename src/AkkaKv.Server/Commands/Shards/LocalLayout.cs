using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>One of the stores that <c>cluster</c> runs.</summary>
/// <param name="Number">The number from which its ports and its directory derive. It is the shard's id unless shards were removed.</param>
/// <param name="Directory">The directory in which each of its servers has a subdirectory.</param>
internal sealed record LocalShard(int Number, ImmutableArray<ServerEndpoint> Servers, string Directory);

/// <summary>
/// The stores that <c>cluster</c> runs. The first has the configured ports and directories. Those of the others depend only on their
/// numbers, so that they stay the same when shards are added.
/// </summary>
/// <param name="IsClusterMode">Whether the servers run with <c>redis-cluster</c> on, whatever the configuration.</param>
internal sealed record LocalLayout(ImmutableArray<LocalShard> Stores, bool IsClusterMode)
{
    /// <summary>With more shards, the default cluster ports would reach the stream ports, which are 100 higher.</summary>
    public const int ShardsMax = 10;

    /// <summary>The file in the data directory that makes later starts use cluster mode without <c>--shards</c>.</summary>
    private const string Marker = "redis-cluster";

    /// <summary>The distance between the ports of two shards is a multiple of this, which keeps the numbers recognizable.</summary>
    private const int PortStep = 10;

    /// <summary>Returns the requested stores, and all that have data.</summary>
    /// <param name="shards">The value of <c>--shards</c>, or null.</param>
    /// <exception cref="ConfigurationProblemException">The data has more shards, or there are not enough ports.</exception>
    public static LocalLayout Of(ImmutableArray<ServerEndpoint> configured, string data, int? shards)
    {
        var stored = Enumerable.Range(1, ShardsMax - 1).Where(number => Directory.Exists(DirectoryOf(data, number))).ToList();
        if (stored.Find(number => number >= shards) is > 0 and var surplus)
        {
            throw new ConfigurationProblemException(
                $"--shards {shards} would leave out the data in {DirectoryOf(data, surplus)}. Start without --shards. To shrink the "
                + "deployment, run `akkakv shard remove`, and then delete the directory of the removed shard.");
        }

        var stride = StrideOf([.. configured.SelectMany(static server => server.Ports)]);
        var stores = Enumerable.Range(0, shards ?? 1).Union(stored).Select(number =>
            new LocalShard(number, [.. configured.Select(server => Shift(server, number * stride))], DirectoryOf(data, number))).ToList();
        if (stores[^1].Servers.SelectMany(static server => server.Ports).DefaultIfEmpty().Max() is > ushort.MaxValue and var port)
            throw new ConfigurationProblemException($"Shard {stores[^1].Number} would need port {port}; configure lower ports.");
        return new([.. stores], shards is not null || stored.Count > 0 || File.Exists(Path.Combine(data, Marker)));
    }

    /// <summary>Records the mode for later starts.</summary>
    public void Save()
    {
        if (!IsClusterMode)
            return;
        foreach (var store in Stores)
            Directory.CreateDirectory(store.Directory);
        File.WriteAllText(Path.Combine(Stores[0].Directory, Marker), "While this file exists, `akkakv cluster` sets redis-cluster = on.\n");
    }

    /// <summary>Returns the variables that adapt the configuration file to a store.</summary>
    public Dictionary<string, string> EnvironmentOf(LocalShard store)
    {
        var variables = store.Servers.Where(_ => store.Number > 0).SelectMany(static server => new (string Name, int Port)[]
            {
                ("CLUSTER", server.ClusterPort), ("STREAM", server.StreamPort), ("CLIENT", server.ClientPort), ("HTTP", server.HttpPort),
                ("SENTINEL", server.SentinelPort), ("ANNOUNCE_CLIENT", server.AnnounceClientPort),
                ("ANNOUNCE_SENTINEL", server.AnnounceSentinelPort),
            }.Where(static setting => setting.Port != 0).Select(setting => KeyValuePair.Create(
                $"{ProgramSettings.ServersVariable}_{server.Id}_{setting.Name}_PORT", setting.Port.ToString(CultureInfo.InvariantCulture))))
            .ToDictionary();
        if (IsClusterMode)
            variables["AKKAKV_REDIS_CLUSTER"] = "on";
        return variables;
    }

    private static string DirectoryOf(string data, int number) => number == 0 ? data : Path.Combine(data, $"shard-{number}");

    /// <summary>Returns the smallest distance at which no two of <see cref="ShardsMax"/> stores share a port.</summary>
    private static int StrideOf(HashSet<int> ports)
    {
        var stride = PortStep;
        while (Enumerable.Range(1, ShardsMax - 1).Any(number => ports.Overlaps(ports.Select(port => port + (number * stride)))))
            stride += PortStep;
        return stride;
    }

    private static ServerEndpoint Shift(ServerEndpoint server, int offset)
    {
        return server with
        {
            ClusterPort = Shifted(server.ClusterPort),
            StreamPort = Shifted(server.StreamPort),
            ClientPort = Shifted(server.ClientPort),
            HttpPort = Shifted(server.HttpPort),
            SentinelPort = Shifted(server.SentinelPort),
            AnnounceClientPort = Shifted(server.AnnounceClientPort),
            AnnounceSentinelPort = Shifted(server.AnnounceSentinelPort),
        };

        int Shifted(int port) => port == 0 ? 0 : port + offset;
    }
}
