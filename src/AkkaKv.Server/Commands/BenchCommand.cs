using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using AkkaKv.Cli;
using AkkaKv.Verification.Load;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Measures running servers with usual commands, one after the other. What it writes has names of its own, and is removed afterwards.
/// </summary>
/// <param name="servers">Connections go to all of them in turn.</param>
/// <param name="options">Connections, requests under way on each, and seconds for each command.</param>
/// <param name="data">How many keys, and how long values are.</param>
/// <param name="output">Gets a line for each command.</param>
internal sealed class BenchCommand(ImmutableArray<ServerAddress> servers, LoadOptions options, Dataset data, TextWriter output)
{
    private const string Name = "akkakv-bench";
    private const int KeysAtOnce = 500;

    private static readonly (string Name, string Put, string Get, bool IsRead, int Elements)[] Usual =
    [
        ("SET", $"SET {Name}:# value", "", false, 1),
        ("GET", $"SET {Name}:# value", $"GET {Name}:#", true, 1),
        ("INCR", $"INCR {Name}-number:#", "", false, 1),
        ("HSET", $"HSET {Name}-hash:# key value", "", false, CollectionCommands.ElementsUsual),
        ("HGET", $"HSET {Name}-hash:# key value", $"HGET {Name}-hash:# key", true, CollectionCommands.ElementsUsual),
        ("LPUSH", $"LPUSH {Name}-list:# value", "", false, CollectionCommands.ElementsUsual),
        ("LRANGE", $"LPUSH {Name}-list:# value", $"LRANGE {Name}-list:# 0 99", true, CollectionCommands.ElementsUsual),
        ("SADD", $"SADD {Name}-set:# key", "", false, CollectionCommands.ElementsUsual),
        ("ZADD", $"ZADD {Name}-ranking:# score key", "", false, CollectionCommands.ElementsUsual),
        ("ZRANGE", $"ZADD {Name}-ranking:# score key", $"ZRANGE {Name}-ranking:# 0 99", true, CollectionCommands.ElementsUsual),
    ];

    /// <summary>What is measured when nobody says it.</summary>
    public static IEnumerable<string> Names => Usual.Select(static usual => usual.Name);

    /// <param name="wanted">Names, or commands with several words; empty for all usual ones.</param>
    /// <returns>0 if every reply was right.</returns>
    public async Task<int> RunAsync(IReadOnlyCollection<string> wanted)
    {
        if (servers.Any(static server => server.Tls is not null))
            throw new IOException("`bench` speaks no TLS.");
        if (!OperatingSystem.IsLinux())
            throw new IOException("`bench` runs on Linux; the servers that it measures may be anywhere.");
        using var connection = Terminal.Connect(servers);
        connection.EnsureConnected();
        output.WriteLine($"{"",-12}{"a second",12}{"half",10}{"99 %",10}{"99.9 %",10}{"longest",10}  milliseconds");
        var isGood = true;
        try
        {
            foreach (var word in wanted.Count == 0 ? [.. Names] : wanted)
                isGood &= await MeasureAsync(word).ConfigureAwait(false);
        }
        finally
        {
            Remove(connection);
        }

        return isGood ? ExitCode.Stopped : ExitCode.RuntimeFailure;
    }

    private async Task<bool> MeasureAsync(string word)
    {
        var (name, put, get, isRead, elements) = word.Contains(' ', StringComparison.Ordinal)
            ? (word.Split(' ')[0].ToUpperInvariant(), word, "", false, 1)
            : Usual.First(usual => usual.Name.Equals(word, StringComparison.OrdinalIgnoreCase));
        var authCommand = servers[0].Credentials?.ToAuthCommand();
        Wire NewWire() => new CollectionWire(data, new CollectionCommands(put, get, elements), authCommand: authCommand);

        data.Written = 0;
        var fill = options with { IsFill = true, Depth = 16 };
        var result = isRead ? await LoadRun.RunAsync(fill, data, NewWire).ConfigureAwait(false) : null;
        if (result is null or { Problems.Count: 0 })
            result = await LoadRun.RunAsync(options with { PutPercent = isRead ? 0 : 100 }, data, NewWire).ConfigureAwait(false);

        var times = ((double[])[50, 99, 99.9, 100]).Select(result.Milliseconds).ToArray();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{name,-12}{result.PerSecond,12:N0}{times[0],10:0.00}{times[1],10:0.00}{times[2],10:0.00}{times[3],10:0.00}"));
        foreach (var (problem, count) in result.Problems)
            output.WriteLine($"  {count} times: {problem}");
        return result.Problems.Count == 0;
    }

    private static void Remove(Connection connection)
    {
        var cursor = "0";
        do
        {
            var found = connection.Ask("SCAN", cursor, "MATCH", $"{Name}*", "COUNT", "10000");
            if (found.IsError)
                throw new IOException($"What was written could not be removed: {found.Text}");
            cursor = found.Items[0].Text;
            foreach (var some in found.Items[1].Items.Select(static key => key.Text).Chunk(KeysAtOnce))
                connection.Ask(["UNLINK", .. some]);
        }
        while (cursor != "0");
    }

    /// <summary>Where to connect: the first address of each host.</summary>
    public static ImmutableArray<IPEndPoint> PlacesOf(ImmutableArray<ServerAddress> servers) =>
        [.. servers.Select(static server => new IPEndPoint(Dns.GetHostAddresses(server.Host)[0], server.Port))];
}
