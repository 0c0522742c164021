using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using AkkaKv.Cli;
using AkkaKv.Verification.Load;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Benchmarks running servers, one command after another. It writes only keys with its own prefix, and deletes them afterwards.
/// </summary>
/// <param name="servers">The servers, over which connections are spread evenly.</param>
/// <param name="options">The number of connections, the pipeline depth, and the duration for each command.</param>
/// <param name="data">The number of keys and the value size.</param>
/// <param name="output">Receives one line for each command.</param>
internal sealed class BenchCommand(ImmutableArray<ServerAddress> servers, LoadOptions options, Dataset data, TextWriter output)
{
    private const string KeyPrefix = "akkakv-bench";
    private const int KeysPerDelete = 500;

    private static readonly (string KeyPrefix, string Put, string Get, bool IsRead, int Elements)[] Workloads =
    [
        ("SET", $"SET {KeyPrefix}:# value", "", false, 1),
        ("GET", $"SET {KeyPrefix}:# value", $"GET {KeyPrefix}:#", true, 1),
        ("INCR", $"INCR {KeyPrefix}-number:#", "", false, 1),
        ("HSET", $"HSET {KeyPrefix}-hash:# key value", "", false, CollectionCommands.DefaultElements),
        ("HGET", $"HSET {KeyPrefix}-hash:# key value", $"HGET {KeyPrefix}-hash:# key", true, CollectionCommands.DefaultElements),
        ("LPUSH", $"LPUSH {KeyPrefix}-list:# value", "", false, CollectionCommands.DefaultElements),
        ("LRANGE", $"LPUSH {KeyPrefix}-list:# value", $"LRANGE {KeyPrefix}-list:# 0 99", true, CollectionCommands.DefaultElements),
        ("SADD", $"SADD {KeyPrefix}-set:# key", "", false, CollectionCommands.DefaultElements),
        ("ZADD", $"ZADD {KeyPrefix}-zset:# score key", "", false, CollectionCommands.DefaultElements),
        ("ZRANGE", $"ZADD {KeyPrefix}-zset:# score key", $"ZRANGE {KeyPrefix}-zset:# 0 99", true, CollectionCommands.DefaultElements),
    ];

    /// <summary>The names of the built-in workloads, which all run by default.</summary>
    public static IEnumerable<string> Names => Workloads.Select(static workload => workload.KeyPrefix);

    /// <param name="requested">Names of built-in workloads, or command templates with arguments; empty for all built-in workloads.</param>
    /// <returns>0 if every reply was correct, otherwise 1.</returns>
    public async Task<int> RunAsync(IReadOnlyCollection<string> requested)
    {
        if (servers.Any(static server => server.Tls is not null))
            throw new IOException("`bench` does not support TLS.");
        if (!OperatingSystem.IsLinux())
            throw new IOException("`bench` runs only on Linux. The servers that it measures may run on any system.");
        using var connection = Terminal.Connect(servers);
        connection.EnsureConnected();
        output.WriteLine($"{"",-12}{"ops/s",12}{"p50",10}{"p99",10}{"p99.9",10}{"max",10}  (latency in ms)");
        var succeeded = true;
        try
        {
            foreach (var nameOrTemplate in requested.Count == 0 ? [.. Names] : requested)
                succeeded &= await MeasureAsync(nameOrTemplate).ConfigureAwait(false);
        }
        finally
        {
            DeleteKeys(connection);
        }

        return succeeded ? ExitCode.Success : ExitCode.RuntimeFailure;
    }

    private async Task<bool> MeasureAsync(string nameOrTemplate)
    {
        var (name, put, get, isRead, elements) = nameOrTemplate.Contains(' ', StringComparison.Ordinal)
            ? (nameOrTemplate.Split(' ')[0].ToUpperInvariant(), nameOrTemplate, "", false, 1)
            : Workloads.First(workload => workload.KeyPrefix.Equals(nameOrTemplate, StringComparison.OrdinalIgnoreCase));
        var authCommand = servers[0].Credentials?.ToAuthCommand();
        WireProtocol NewWire() => new CollectionWire(data, new CollectionCommands(put, get, elements), authCommand: authCommand);

        data.Written = 0;
        var fill = options with { IsFill = true, Depth = 16 };
        var result = isRead ? await LoadRun.RunAsync(fill, data, NewWire).ConfigureAwait(false) : null;
        if (result is null or { Problems.Count: 0 })
            result = await LoadRun.RunAsync(options with { PutPercent = isRead ? 0 : 100 }, data, NewWire).ConfigureAwait(false);

        var latencies = ((double[])[50, 99, 99.9, 100]).Select(result.Milliseconds).ToArray();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name,-12}{result.PerSecond,12:N0}{latencies[0],10:0.00}{latencies[1],10:0.00}{latencies[2],10:0.00}{latencies[3],10:0.00}"));
        foreach (var (problem, count) in result.Problems)
            output.WriteLine($"  {count} times: {problem}");
        return result.Problems.Count == 0;
    }

    private static void DeleteKeys(FailoverConnection connection)
    {
        var cursor = "0";
        do
        {
            var page = connection.Execute("SCAN", cursor, "MATCH", $"{KeyPrefix}*", "COUNT", "10000");
            if (page.IsError)
                throw new IOException($"Cannot delete the benchmark keys ({KeyPrefix}*): {page.Text}");
            cursor = page.Items[0].Text;
            foreach (var batch in page.Items[1].Items.Select(static key => key.Text).Chunk(KeysPerDelete))
                connection.Execute(["UNLINK", .. batch]);
        }
        while (cursor != "0");
    }

    /// <summary>Resolves each server to the first IP address of its host.</summary>
    public static ImmutableArray<IPEndPoint> ResolveEndpoints(ImmutableArray<ServerAddress> servers) =>
        [.. servers.Select(static server => new IPEndPoint(Dns.GetHostAddresses(server.Host)[0], server.Port))];
}
