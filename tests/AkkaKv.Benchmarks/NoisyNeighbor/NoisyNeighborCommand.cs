using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification;

namespace AkkaKv.Benchmarks.NoisyNeighbor;

/// <summary>Measures how much one client's expensive requests delay other clients.</summary>
internal static class NoisyNeighborCommand
{
    public const string Help = """
        worst [--only TEXT,...] [--alone] [--seconds 5] [--max-command-time 50ms] [--port 21000]
          Noisy-neighbor test. Starts three servers and floods one with each kind of expensive request in turn, while probe clients read
          and write small values on every server. Prints the probes' latency and the peak server memory; the first row is the baseline.
          --only selects the scenarios whose name contains one of the texts. --alone runs a single server instead of three.
        """;

    private const string Baseline = "nobody (baseline)";

    /// <summary>The number of scenarios that documents show in addition to the baseline.</summary>
    private const int SlowestShown = 5;

    private const string Header = "| Noisy client | GET p50 / p99 / max (ms) | SET p50 / p99 / max (ms) | fsync p50 / p99 / max (ms) "
        + "| Errors | RSS (MB) |\n|---|--:|--:|--:|--:|--:|";

    private const int Elements = 1_000_000;
    private const int ElementsPerRequest = 10_000;

    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The pause between scenarios, in which the previous client's requests finish.</summary>
    private static readonly TimeSpan Cooldown = TimeSpan.FromSeconds(1);

    private static readonly NoisyClient[] Clients =
    [
        new(Baseline) { Connections = 0 },
        new("SET of 8 MiB", "SET", "long", NoisyClient.Value),
        new("SET of 8 MiB, 8 connections", "SET", "long", NoisyClient.Value) { Connections = 8 },
        new("GETEX of 8 MiB", "GETEX", "long", "PERSIST"),
        new("SETRANGE in 8 MiB", "SETRANGE", "long", "8388600", "x"),
        new("GETRANGE of 8 MiB", "GETRANGE", "long", "1", "-1"),
        new("APPEND to 7 MiB", "APPEND", "growing", "x"),
        new("PUBLISH of 8 MiB", "PUBLISH", "channel", NoisyClient.Value),
        new("MSET of 65,000 keys", ["MSET", .. Enumerable.Range(0, 130_000).Select(static number => $"key:{number}")]),
        new("BITOP on 8 MiB", "BITOP", "NOT", "other", "long"),
        new("MGET of 56 MiB, 150 connections, never read", "MGET", "long", "long", "long", "long", "long", "long", "long")
        {
            Connections = 150,
            NeverReads = true,
        },
        new("LREM in a million", "LREM", "list", "0", "none"),
        new("LPOS in a million", "LPOS", "list", "none"),
        new("HGETALL of a million", "HGETALL", "hash"),
        new("SUNIONSTORE of a million", "SUNIONSTORE", "other", "set", "set"),
        new("ZUNIONSTORE of a million", "ZUNIONSTORE", "other", "2", "zset", "zset"),
        new("SORT of a million", "SORT", "set", "ALPHA", "LIMIT", "0", "1"),
        new("COPY of a million", "COPY", "hash", "other", "REPLACE"),
        new("DUMP of a million", "DUMP", "zset"),
        new("KEYS", "KEYS", "*"),
        new("COMMAND DOCS of 100,000", ["COMMAND", "DOCS", .. Enumerable.Repeat("set", 100_000)]),
        new("EVAL without an end (infinite loop)", "EVAL", "while true do local i = 1 end", "0"),
        new("EVAL that makes strings", "EVAL", "local t = {} for i = 1, 1e7 do t[i] = string.rep('x', 1000000) .. i end", "0"),
    ];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (only, duration, port) = (flags.List("--only"), flags.Seconds("--seconds", 5), flags.Number("--port", 21_000));
        var isSingleServer = flags.Has("--alone");
        var settings = $"max-command-time = {flags.Texts("--max-command-time").LastOrDefault("50ms")}";
        flags.RejectUnknown();

        await using var cluster = await LocalCluster.StartAsync(port, settings, count: isSingleServer ? 1 : 3).ConfigureAwait(false);
        await FillAsync(cluster).ConfigureAwait(false);
        using var probes = new ProbeClients(cluster.Servers, cluster.Root);
        var rows = new List<(string Name, double MaxLatency, string Text)>();
        Console.WriteLine(Header);
        foreach (var client in Clients.Where(client => only is null || Array.Exists(only, client.Name.Contains)))
        {
            await Task.Delay(Cooldown).ConfigureAwait(false);
            probes.Take();
            using var stop = new CancellationTokenSource(duration);
            var noise = client.RunAsync(cluster.Servers[0], stop.Token);
            var memory = await PeakMemoryAsync(cluster, stop.Token).ConfigureAwait(false);
            await noise.ConfigureAwait(false);
            var (reads, writes, syncs, errors) = probes.Take();
            var row = FormattableString.Invariant(
                $"| {client.Name} | {Describe(reads)} | {Describe(writes)} | {Describe(syncs)} | {errors} | {memory / 1e6:F0} |");
            rows.Add((client.Name, Math.Max(reads.Max(), writes.Max()), row));
            Console.WriteLine(row);
        }

        var shown = rows.Where(row => row.Name == Baseline)
            .Concat(rows.Where(row => row.Name != Baseline).OrderByDescending(row => row.MaxLatency).Take(SlowestShown));
        var table = string.Join('\n', shown.Select(row => row.Text).Prepend(Header));
        output.Blocks["worst"] = table;
        return 0;
    }

    private static string Describe(List<double> latencies)
    {
        latencies.Sort();
        return FormattableString.Invariant(
            $"{latencies[latencies.Count / 2]:F0} / {latencies[(int)(latencies.Count * 0.99)]:F0} / {latencies[^1]:F0}");
    }

    private static async Task<long> PeakMemoryAsync(LocalCluster cluster, CancellationToken stop)
    {
        var peak = 0L;
        while (!stop.IsCancellationRequested)
        {
            peak = Math.Max(peak, cluster.Processes.Max(static server => server.Memory));
            await Task.Delay(MemoryInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return peak;
    }

    /// <summary>Creates the test data: two large strings and four collections of a million elements.</summary>
    private static async Task FillAsync(LocalCluster cluster)
    {
        using var client = new KvClient("127.0.0.1", cluster.Servers[0].Port, TimeSpan.FromSeconds(30));
        await client.ExecuteAsync("SETRANGE", "long", "8388600", "x").ConfigureAwait(false);
        await client.ExecuteAsync("SETRANGE", "growing", "7340032", "x").ConfigureAwait(false);
        for (var i = 0; i < Elements; i += ElementsPerRequest)
        {
            var names = Enumerable.Range(i, ElementsPerRequest).Select(static number => $"member:{number:D7}").ToList();
            var pairs = names.SelectMany(static name => new[] { name[^7..], name }).ToList();
            await client.ExecuteAsync(["RPUSH", "list", .. names]).ConfigureAwait(false);
            await client.ExecuteAsync(["SADD", "set", .. names]).ConfigureAwait(false);
            await client.ExecuteAsync(["HSET", "hash", .. pairs]).ConfigureAwait(false);
            await client.ExecuteAsync(["ZADD", "zset", .. pairs]).ConfigureAwait(false);
        }
    }
}
