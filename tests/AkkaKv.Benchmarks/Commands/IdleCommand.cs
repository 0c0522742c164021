using System.Globalization;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures the CPU and memory use of three idle servers.</summary>
internal static class IdleCommand
{
    public const string Help = """
        idle [--seconds 30] [--port 21000] [--update FILE ...]
          Starts three servers, waits one minute, and prints the CPU and memory use of each without any load.
          --update replaces the block "idle" in the given documents with the table.
        """;

    /// <summary>The delay before measuring. In the first minute, tiered compilation uses as much CPU as the idle work itself.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(1);

    public static async Task<int> RunAsync(Flags flags)
    {
        var (duration, port) = (flags.Seconds("--seconds", 30), flags.Number("--port", 21_000));
        var documents = new Documents(flags.Texts("--update"));
        flags.RejectUnknown();

        await using var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false);
        await Task.Delay(SettleTime).ConfigureAwait(false);
        var before = cluster.Processes.Select(server => server.Cpu).ToList();
        await Task.Delay(duration).ConfigureAwait(false);
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Server | CPU (% of one core) | RSS (MB) |\n|---|--:|--:|");
        foreach (var (server, used, number) in cluster.Processes.Select((server, i) => (server, server.Cpu - before[i], i + 1)))
            table.WriteLine($"| {number} | {100 * (used / duration):F2} | {server.Memory / 1e6:F0} |");

        Console.Write(table);
        documents.Update("idle", _ => $"{table}\n{Machine.Caption()}");
        return 0;
    }
}
