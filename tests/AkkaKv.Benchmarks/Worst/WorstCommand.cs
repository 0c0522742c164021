using System.Globalization;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification;

namespace AkkaKv.Benchmarks.Worst;

/// <summary>What one client can do to all others by what it asks for.</summary>
internal static class WorstCommand
{
    public const string Help = """
        worst [--only TEXT,...] [--alone] [--seconds 5] [--port 21000] [--update FILE ...]
          Starts three servers and lets one client after another ask for the worst, as fast as it can, while others read and write small
          values at every server: how long these wait, and how much memory the largest server takes. The first row is without a bad client.
          With --only those whose name contains one of the texts; with --update the table takes the place of the block "worst" in these
          documents. With --alone there is one server, which shares cores and disk with no other, and the block is "worst-alone".
        """;

    private const int Elements = 1_000_000;
    private const int ElementsAtOnce = 10_000;

    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>What a bad client has begun is over by then.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    private static readonly BadClient[] Clients =
    [
        new("nobody") { Connections = 0 },
        new("SET of 8 MiB", "SET", "long", BadClient.Value),
        new("SET of 8 MiB, 8 connections", "SET", "long", BadClient.Value) { Connections = 8 },
        new("GETEX of 8 MiB", "GETEX", "long", "PERSIST"),
        new("SETRANGE in 8 MiB", "SETRANGE", "long", "8388600", "x"),
        new("GETRANGE of 8 MiB", "GETRANGE", "long", "1", "-1"),
        new("APPEND to 7 MiB", "APPEND", "growing", "x"),
        new("PUBLISH of 8 MiB", "PUBLISH", "channel", BadClient.Value),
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
        new("EVAL without an end", "EVAL", "while true do end", "0"),
        new("EVAL that makes strings", "EVAL", "local t = {} for i = 1, 1e7 do t[i] = string.rep('x', 1000000) .. i end", "0"),
    ];

    public static async Task<int> RunAsync(Flags flags)
    {
        var (only, time, port) = (flags.List("--only"), flags.Seconds("--seconds", 5), flags.Number("--port", 21_000));
        var documents = new Documents(flags.Texts("--update"));
        var isAlone = flags.Has("--alone");
        flags.RefuseOthers();

        await using var cluster = await LocalCluster.StartAsync(port, count: isAlone ? 1 : 3).ConfigureAwait(false);
        await FillAsync(cluster).ConfigureAwait(false);
        using var others = new Bystanders(cluster);
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        Write(table, "| one client asks for | GETs of others: p50, p99, max ms | their SETs | a bare fsync | refused | memory MB |");
        Write(table, "|---|--:|--:|--:|--:|--:|");
        foreach (var client in Clients.Where(client => only is null || Array.Exists(only, client.Name.Contains)))
        {
            await Task.Delay(Rest).ConfigureAwait(false);
            others.Take();
            using var stop = new CancellationTokenSource(time);
            var bad = client.RunAsync(cluster.Servers[0], stop.Token);
            var memory = await WatchMemoryAsync(cluster, stop.Token).ConfigureAwait(false);
            await bad.ConfigureAwait(false);
            var (reads, writes, syncs, refused) = others.Take();
            Write(table, FormattableString.Invariant(
                $"| {client.Name} | {Describe(reads)} | {Describe(writes)} | {Describe(syncs)} | {refused} | {memory / 1e6:F0} |"));
        }

        documents.Update(isAlone ? "worst-alone" : "worst", _ => $"{table}\n{Machine.Describe()} Version {Machine.Version}.");
        return 0;
    }

    private static void Write(StringWriter table, string row)
    {
        table.WriteLine(row);
        Console.WriteLine(row);
    }

    private static string Describe(List<double> waits)
    {
        waits.Sort();
        return FormattableString.Invariant($"{waits[waits.Count / 2]:F0}, {waits[(int)(waits.Count * 0.99)]:F0}, {waits[^1]:F0}");
    }

    private static async Task<long> WatchMemoryAsync(LocalCluster cluster, CancellationToken stop)
    {
        var most = 0L;
        while (!stop.IsCancellationRequested)
        {
            most = Math.Max(most, cluster.Processes.Max(static server => server.Memory));
            await Task.Delay(MemoryInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return most;
    }

    /// <summary>Makes what bad clients ask for: two long values, and four collections of a million elements.</summary>
    private static async Task FillAsync(LocalCluster cluster)
    {
        using var client = new KvClient("127.0.0.1", cluster.Servers[0].Port, TimeSpan.FromSeconds(30));
        await client.AskAsync("SETRANGE", "long", "8388600", "x").ConfigureAwait(false);
        await client.AskAsync("SETRANGE", "growing", "7340032", "x").ConfigureAwait(false);
        for (var i = 0; i < Elements; i += ElementsAtOnce)
        {
            var names = Enumerable.Range(i, ElementsAtOnce).Select(static number => $"member:{number:D7}").ToList();
            var pairs = names.SelectMany(static name => new[] { name[^7..], name }).ToList();
            await client.AskAsync(["RPUSH", "list", .. names]).ConfigureAwait(false);
            await client.AskAsync(["SADD", "set", .. names]).ConfigureAwait(false);
            await client.AskAsync(["HSET", "hash", .. pairs]).ConfigureAwait(false);
            await client.AskAsync(["ZADD", "zset", .. pairs]).ConfigureAwait(false);
        }
    }
}
