using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Refresh;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>Checks that three servers with tiering keep their data, their leader and their memory limit through faults.</summary>
internal static class EnduranceCommand
{
    public const string Help = """
        endurance [--data-mib 5120] [--memory-mib 512] [--clients 24] [--seconds 20] [--port 21000] [--write]
          Loads three servers that have tiering with 4 KiB values. Zipfian reads and writes then run through a backup, a follower's restart,
          a follower's rebuild and a leader kill, and every key is verified on every server. --seconds is the length of the steady phases.
          Fails on a crash, any other failover, a wrong or stale value, or resident memory above --memory-mib, and then keeps the logs.
          --write replaces the table in docs/performance.md if the run passes.
        """;

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var setup = TieringSetup.From(flags, dataMebibytes: 5120);
        var (clients, seconds, writes) = (flags.Count("--clients", 24), flags.Count("--seconds", 20), flags.Has("--write"));
        flags.RejectUnknown();

        var machine = Machine.Describe();
        await using var cluster = await setup.StartAkkaKvAsync(servers: 3);
        var limits = DescribeLimits(cluster);
        await Console.Error.WriteLineAsync($"The servers run in {cluster.Root}, with {limits}.");
        var monitor = new EnduranceMonitor(cluster, setup);
        try
        {
            await new EnduranceTrial(cluster, setup, monitor, TimeSpan.FromSeconds(seconds)).RunAsync(clients);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            monitor.Fail(failure.ToString());
        }

        output.Show(
            Documents.EnduranceBlock, $"{monitor.Render()}\nAkkaKv {cluster.Version}, with {limits}; {clients} clients.\n{machine}");
        if (monitor.Failures.Count > 0)
        {
            Console.WriteLine($"\nFAILED. The servers' logs are in {KeepLogs(cluster)}.\n{string.Join('\n', monitor.Failures)}");
            return 1;
        }

        Console.WriteLine("\nPassed.");
        if (writes)
            new Documents(Checkout.Root).Update(output);
        return 0;
    }

    private static string DescribeLimits(LocalCluster cluster)
    {
        using var client = new RawClient(cluster.Servers[0]);
        var (heap, data) = (client.Info("memory", "heap_limit"), client.Info("memory", "maxmemory"));
        return $"a `heap_limit` of {heap / TieringSetup.Mebibyte} MiB and a `max-memory` of {data / TieringSetup.Mebibyte} MiB";
    }

    /// <summary>Moves the logs out of the cluster's directory, which is too large to keep.</summary>
    private static string KeepLogs(LocalCluster cluster)
    {
        var directory = Directory.CreateTempSubdirectory("akkakv-endurance-").FullName;
        foreach (var log in Directory.GetFiles(cluster.Root, "*.log"))
            File.Move(log, Path.Combine(directory, Path.GetFileName(log)));
        return directory;
    }
}
