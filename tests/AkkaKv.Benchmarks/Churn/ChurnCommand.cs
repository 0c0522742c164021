using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Churn;

/// <summary>Measures what realistic data costs one server in memory, CPU, disk and restart time, beside other stores.</summary>
internal static class ChurnCommand
{
    public const string Help = """
        churn [--only sessions,hashes,cache] [--stores akkakv,redis,valkey,garnet] [--against DIRECTORY [--gate]]
              [--keys 1000000] [--seconds 20] [--times 1] [--cache-mib 200] [--port 21000]
          Loads one new server with keys of varying length, overwrites them at random for --seconds, then kills and restarts it and
          verifies its data. Prints memory, CPU, disk use, the longest waits of other clients, and the restart time.
          Measures redis-server, valkey-server and garnet-server too, if they are on the PATH; --stores selects and requires stores.
          --against also measures the server build in DIRECTORY. --times repeats the runs by turns, and prints the medians.
          --gate fails if the replication thread needs over 5% more CPU time per write than in that build.
        """;

    private const double ReplicationRatioMax = 1.05;

    private static readonly Peer[] Peers = [Peer.Redis, Peer.Valkey, Peer.Garnet];

    private delegate Task<IRestartableTarget> Starter(ChurnWorkload workload);

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var workloads = flags.Select("--only", ChurnWorkload.All, static workload => workload.Name);
        var (keys, duration, times) = (flags.Count("--keys", 1_000_000), flags.Count("--seconds", 20), flags.Count("--times", 1));
        var cacheMebibytes = flags.Count("--cache-mib", 200);
        var cacheBytes = cacheMebibytes * 1024L * 1024;
        var stores = SelectStores(flags, keys, cacheBytes);
        var (isGate, exitCode) = (flags.Has("--gate"), 0);
        flags.RejectUnknown();
        if (isGate && stores.Count(static store => store.Name is ChurnReport.ThisBuildName or ChurnReport.OtherBuildName) < 2)
            throw new ArgumentException("--gate requires --against, and akkakv among --stores.");

        var reports = new List<ChurnReport>();
        foreach (var workload in workloads)
        {
            // Twice its size fills a cache and warms up its eviction. The overwrites choose among all keys.
            var loadedKeys = workload.Evicts ? (int)Math.Min(keys, 2 * cacheBytes / workload.PayloadBytes) : keys;
            var results = new List<ChurnResult>();
            foreach (var (store, start) in Enumerable.Repeat(stores, times).SelectMany(static round => round))
            {
                await using var target = await start(workload).ConfigureAwait(false);
                results.Add(await new ChurnTrial(target, store, workload, keys, loadedKeys, TimeSpan.FromSeconds(duration)).RunAsync());
                output.Record("churn.jsonl", results[^1]);
            }

            var report = new ChurnReport(workload, keys, results);
            reports.Add(report);
            Console.WriteLine(report.Details());
            output.Blocks[$"churn-{workload.Name}"] = report.Summary();
            if (isGate && report.ReplicationRatio is not <= ReplicationRatioMax)
            {
                await Console.Error.WriteLineAsync(FormattableString.Invariant(
                    $"FAILED: {workload.Name} take {report.ReplicationRatio:F2} times the replication thread's CPU time."));
                exitCode = 1;
            }
        }

        output.Blocks["churn-headline"] = ChurnReport.Headline(reports);
        output.Show("churn-method", $"Overwrites last {duration} s, and the cache is limited to {cacheMebibytes} MiB. "
            + Table.DescribeRuns(times));
        return exitCode;
    }

    private static List<(string Name, Starter Start)> SelectStores(Flags flags, int keys, long cacheBytes)
    {
        var port = flags.Number("--port", 21_000);
        var names = flags.Select("--stores", [ChurnReport.ThisBuildName, .. Peers.Select(static peer => peer.Name)], static name => name);
        List<(string, Starter)> stores = [];
        if (names.Contains(ChurnReport.ThisBuildName))
            stores.Add((ChurnReport.ThisBuildName, AkkaKv(build: null)));
        if (flags.Text("--against") is { } other)
        {
            stores.Add(ServerBuild.In(other).Exists
                ? (ChurnReport.OtherBuildName, AkkaKv(other))
                : throw new ArgumentException($"--against: {other} holds no server build."));
        }

        foreach (var peer in Peers.Where(peer => names.Contains(peer.Name)))
        {
            if ((flags.Has("--stores") ? peer.Require() : peer.Find()) is { } program)
                stores.Add((peer.Name, peer == Peer.Garnet ? Garnet(program) : Redis(program)));
        }

        return stores;

        Starter AkkaKv(string? build) => async workload => await LocalCluster.StartAsync(
            port, workload.Evicts ? $"max-memory = {cacheBytes}, max-memory-policy = allkeys-lru" : "", count: 1, build);

        Starter Redis(string program) => async workload => await RedisTarget.StartAsync(
            program, port, RedisMode.Durable, workload.Evicts ? ["--maxmemory", $"{cacheBytes}", "--maxmemory-policy", "allkeys-lru"] : []);

        Starter Garnet(string program) => async workload => await GarnetTarget.StartAsync(
            program, port, keys, workload.Evicts ? ["--memory", $"{cacheBytes}", "--page", "1m"] : []);
    }
}
