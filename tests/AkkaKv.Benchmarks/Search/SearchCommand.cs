using System.Diagnostics;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Search;

/// <summary>Measures what a search index costs: in a query, in a write, in memory and at a restart.</summary>
internal static class SearchCommand
{
    public const string Help = """
        search [--keys 1000000] [--warmup 3] [--seconds 3] [--port 21000]
          Indexes five fields of hashes. On one server, measures a query, the memory and a restart at a tenth of the keys and at all of
          them. On three, compares HSET on a tenth of the keys with and without the index, interleaved in 250 ms slices.
        """;

    private const string Indexed = "product:";
    private const string Plain = "article:";

    private static readonly (int Connections, int Depth)[] Clients = [(64, 1), (16, 16)];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (keys, port) = (flags.Number("--keys", 1_000_000), flags.Number("--port", 21_000));
        var (warmUp, duration) = (flags.Seconds("--warmup", 3), flags.Seconds("--seconds", 3));
        flags.RejectUnknown();

        var sizes = new List<string[]>();
        foreach (var count in new[] { keys / 10, keys })
            sizes.Add(await MeasureOneServerAsync(port, count, warmUp, duration).ConfigureAwait(false));
        string[] figures =
        [
            "Query, one connection: p50 (ms)", "Query, one connection: p99 (ms)", "Data (MB)", "Index (MB)",
            "Restart without the index (s)", "Restart with it, until GET (s)", "Restart with it, until FT.SEARCH (s)",
        ];
        output.Show("search", Table.Render(
            ["Hashes on one server", Table.Number(keys / 10), Table.Number(keys)],
            figures.Select((figure, i) => sizes.Select(size => size[i]).Prepend(figure))));
        output.Show("search-writes", await MeasureWritesAsync(port, keys / 10, warmUp, duration).ConfigureAwait(false));
        return 0;
    }

    private static async Task<string[]> MeasureOneServerAsync(int port, int keys, TimeSpan warmUp, TimeSpan duration)
    {
        await using var cluster = await LocalCluster.StartAsync(port, count: 1).ConfigureAwait(false);
        var (options, data) = (new LoadOptions { Servers = cluster.Servers, WarmUp = warmUp }, new Dataset(keys, Dataset.Digits * 4));
        WireProtocol Wire() => new ProductWire(data, Indexed, changesFields: false);
        await LoadCommand.FillAsync(options, data, Wire, true).ConfigureAwait(false);
        var (dataBytes, plain) = (UsedMemory(cluster), await RestartAsync(cluster).ConfigureAwait(false));

        CreateIndex(cluster);
        var queries = await RunAsync(options with { Connections = 1, Depth = 1, PutPercent = 0, Duration = duration }, data, Wire)
            .ConfigureAwait(false);
        var indexBytes = UsedMemory(cluster) - dataBytes;
        await WaitUntilSavedAsync(cluster, indexBytes).ConfigureAwait(false);
        var start = Stopwatch.GetTimestamp();
        var ready = await RestartAsync(cluster).ConfigureAwait(false);
        Require(cluster, "FT.SEARCH products @stock:[0,0] LIMIT 0 0");
        double[] figures =
        [
            queries.Milliseconds(50), queries.Milliseconds(99), dataBytes / 1e6, indexBytes / 1e6, plain.TotalSeconds, ready.TotalSeconds,
            Stopwatch.GetElapsedTime(start).TotalSeconds,
        ];
        return [.. figures.Select(static figure => Table.Number(figure))];
    }

    private static async Task<string> MeasureWritesAsync(int port, int keys, TimeSpan warmUp, TimeSpan duration)
    {
        await using var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false);
        var options = new LoadOptions { Servers = cluster.Servers, WarmUp = TimeSpan.FromMilliseconds(50), PutPercent = 100 };
        var data = new Dataset(keys, Dataset.Digits * 4);
        CreateIndex(cluster);
        foreach (var prefix in new[] { Plain, Indexed })
            await LoadCommand.FillAsync(options, data, () => new ProductWire(data, prefix, true), true).ConfigureAwait(false);

        var rates = new double[2, Clients.Length];
        var (skipped, rounds) = ((int)(warmUp / Trial.Slice), (int)Math.Max(1, duration / Trial.Slice));
        for (var turn = 0; turn < rates.Length * (skipped + rounds); turn++)
        {
            var (row, column) = (turn % 2, turn / 2 % Clients.Length);
            var slice = await RunAsync(
                options with { Connections = Clients[column].Connections, Depth = Clients[column].Depth, Duration = Trial.Slice },
                data,
                () => new ProductWire(data, row == 0 ? Plain : Indexed, changesFields: true)).ConfigureAwait(false);
            rates[row, column] += turn < rates.Length * skipped ? 0 : slice.PerSecond / rounds;
        }

        return Table.Render(
            [$"HSET on three servers, {Table.Number(keys)} hashes (ops/s)", "64 connections", "16 x 16 pipelined"],
            [
                Clients.Select((_, i) => Table.Number(rates[0, i])).Prepend("Without an index"),
                Clients.Select((_, i) => $"{Table.Number(rates[1, i])} ({Table.Number(rates[1, i] / rates[0, i])})").Prepend("With one"),
            ]);
    }

    private static async Task<LoadResult> RunAsync(LoadOptions options, Dataset data, Func<WireProtocol> wire)
    {
        var result = await LoadRun.RunAsync(options, data, wire).ConfigureAwait(false);
        return result.Problems.Count == 0 ? result : throw new InvalidOperationException(result.ToText());
    }

    /// <summary>A server that has run for a while has saved its index, unless that is small.</summary>
    private static Task WaitUntilSavedAsync(LocalCluster cluster, long indexBytes) => Wait.UntilAsync(
        () => indexBytes < 2_000_000 || Directory.EnumerateFiles(cluster.DataDirectory(0), "*.index", SearchOption.AllDirectories)
            .Any(static file => Path.GetFileName(file) != "unfinished.index"),
        "the index is saved");

    private static async Task<TimeSpan> RestartAsync(LocalCluster cluster)
    {
        var start = Stopwatch.GetTimestamp();
        await cluster.RestartAsync(0).ConfigureAwait(false);
        Require(cluster, "GET key");
        return Stopwatch.GetElapsedTime(start);
    }

    /// <summary>The query waits until the index is built.</summary>
    private static void CreateIndex(LocalCluster cluster)
    {
        Require(cluster, $"FT.CREATE products PREFIX 1 {Indexed} {ProductWire.Schema}");
        Require(cluster, "FT.SEARCH products @stock:[0,0] LIMIT 0 0");
    }

    private static void Require(LocalCluster cluster, string command)
    {
        using var client = new RawClient(cluster.Servers[0], timeout: TimeSpan.FromMinutes(1));
        client.Require(command.Split(' '));
    }

    private static long UsedMemory(LocalCluster cluster)
    {
        using var client = new RawClient(cluster.Servers[0].Port);
        return client.Info("memory", "used_memory");
    }
}
