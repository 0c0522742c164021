using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using AkkaKv.RespClient;
using AkkaKv.Verification.Load;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Benchmarks running servers, one command after another. It writes only keys with its own prefix, and deletes them afterwards.
/// </summary>
/// <param name="servers">The servers, over which connections are spread evenly. In cluster mode they only list the slots.</param>
/// <param name="options">The number of connections, the pipeline depth, and the duration for each command.</param>
/// <param name="data">The number of keys and the value size.</param>
/// <param name="output">Receives one line for each command.</param>
internal sealed class BenchCommand(ImmutableArray<ServerAddress> servers, LoadOptions options, Dataset data, TextWriter output)
{
    private const string KeyPrefix = "akkakv-bench";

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
        using var connection = new FailoverConnection(servers);
        connection.EnsureConnected();
        output.WriteLine($"{"",-12}{"ops/s",12}{"p50",10}{"p99",10}{"p99.9",10}{"max",10}  (latency in ms)");
        var succeeded = true;
        try
        {
            foreach (var nameOrTemplate in requested.Count == 0 ? [.. Names] : requested)
                succeeded &= await MeasureAsync(nameOrTemplate, ClusterMode.ReadSlots(connection)).ConfigureAwait(false);
        }
        finally
        {
            KeyCleanup.DeleteAll(connection, KeyPrefix);
        }

        return succeeded ? ExitCode.Success : ExitCode.RuntimeFailure;
    }

    private async Task<bool> MeasureAsync(string nameOrTemplate, SlotTable? slots)
    {
        var (name, put, get, isRead, elements) = nameOrTemplate.Contains(' ', StringComparison.Ordinal)
            ? (nameOrTemplate.Split(' ')[0].ToUpperInvariant(), nameOrTemplate, "", false, 1)
            : Workloads.First(workload => workload.KeyPrefix.Equals(nameOrTemplate, StringComparison.OrdinalIgnoreCase));
        var authCommand = servers[0].Credentials?.ToAuthCommand();
        var commands = new CollectionCommands(put, get, elements) { UsesHashTags = slots is not null };
        WireProtocol NewWire() => new CollectionWire(data, commands, authCommand: authCommand);

        data.Written = 0;
        var run = options with { Slots = slots, PutPercent = isRead ? 0 : 100 };
        var fill = run with { IsFill = true, Depth = 16 };
        var result = isRead ? await LoadRun.RunAsync(fill, data, NewWire).ConfigureAwait(false) : null;
        if (result is null or { Problems.Count: 0 })
            result = await LoadRun.RunAsync(run, data, NewWire).ConfigureAwait(false);

        var latencies = ((double[])[50, 99, 99.9, 100]).Select(result.Milliseconds).ToArray();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name,-12}{result.PerSecond,12:N0}{latencies[0],10:0.00}{latencies[1],10:0.00}{latencies[2],10:0.00}{latencies[3],10:0.00}"));
        foreach (var (problem, count) in result.Problems)
            output.WriteLine($"  {count} times: {problem}");
        return result.Problems.Count == 0;
    }

    /// <summary>Resolves each server to the first IP address of its host.</summary>
    public static ImmutableArray<IPEndPoint> ResolveEndpoints(ImmutableArray<ServerAddress> servers) =>
        [.. servers.Select(static server => SlotRoutes.Resolve(server.Host, server.Port))];
}
