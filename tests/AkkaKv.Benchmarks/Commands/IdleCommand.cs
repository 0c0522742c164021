using System.Globalization;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures the CPU and memory use of three idle servers.</summary>
internal static class IdleCommand
{
    public const string Help = """
        idle [--warmup 60] [--seconds 30] [--port 21000]
          Starts three servers, waits for --warmup seconds, and prints the CPU and memory use of each without any load.
        """;

    /// <summary>The default warm-up. In the first minute, tiered compilation uses as much CPU as the idle work itself.</summary>
    private const int WarmUpSeconds = 60;

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (warmUp, duration) = (flags.Seconds("--warmup", WarmUpSeconds), flags.Seconds("--seconds", 30));
        var port = flags.Number("--port", 21_000);
        flags.RejectUnknown();

        await using var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false);
        await Task.Delay(warmUp).ConfigureAwait(false);
        var before = cluster.Processes.Select(server => server.Cpu).ToList();
        await Task.Delay(duration).ConfigureAwait(false);
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Server | CPU (% of one core) | RSS (MB) |\n|---|--:|--:|");
        foreach (var (server, used, number) in cluster.Processes.Select((server, i) => (server, server.Cpu - before[i], i + 1)))
            table.WriteLine($"| {number} | {100 * (used / duration):F2} | {server.Memory / 1e6:F0} |");

        output.Show("idle", table.ToString());
        return 0;
    }
}
