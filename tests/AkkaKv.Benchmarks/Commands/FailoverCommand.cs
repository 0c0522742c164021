using System.Diagnostics;
using System.Globalization;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures how long writes pause when the leader's process is killed or frozen, for AkkaKv and etcd.</summary>
internal static class FailoverCommand
{
    public const string Help = """
        failover [--times 10] [--port 21000]
          Repeatedly kills or freezes the leader while clients write to the other two servers, and prints how long writes pause.
          Measures etcd too if it is on the PATH.
        """;

    private static readonly TimeSpan SteadyPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FaultPeriodMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FaultPeriodMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(10);

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (times, port) = (flags.Count("--times", 10), flags.Number("--port", 21_000));
        flags.RejectUnknown();

        List<string> table = ["| Store | Leader | Write pause p50 (ms) | Longest (ms) | Failed writes |", "|---|---|--:|--:|--:|"];
        int failed;
        await using (var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false))
            failed = await MeasureAsync(cluster, times, table).ConfigureAwait(false);

        if (Peer.Etcd.Find() is { } program)
        {
            await using var etcd = await EtcdTarget.StartAsync(program, port + 30).ConfigureAwait(false);
            await MeasureAsync(etcd, times, table).ConfigureAwait(false);
        }

        output.Show("failover", $"{string.Join('\n', table)}\n\nFaults per row: {times}.");
        return failed == 0 ? 0 : 1;
    }

    /// <summary>Adds a row for each kind of fault, and returns the number of failed writes.</summary>
    private static async Task<int> MeasureAsync(IFailoverTarget target, int times, List<string> table)
    {
        var failedInAll = 0;
        foreach (var freezes in (bool[])[false, true])
        {
            var (fault, pauses, failed) = (freezes ? "frozen" : "killed", new List<double>(), 0);
            for (var i = 0; i < times; i++)
            {
                var writers = await FailLeaderAsync(target, freezes).ConfigureAwait(false);
                pauses.Add(writers.Max(static writer => writer.Pause.TotalMilliseconds));
                failed += writers.Sum(static writer => writer.Failed);
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{target.Name}: leader {fault}, pause {pauses[^1]:F0} ms"));
            }

            pauses.Sort();
            table.Add(string.Create(
                CultureInfo.InvariantCulture, $"| {target.Name} | {fault} | {pauses[times / 2]:F0} | {pauses[^1]:F0} | {failed} |"));
            failedInAll += failed;
        }

        return failedInAll;
    }

    private static async Task<(TimeSpan Pause, int Failed)[]> FailLeaderAsync(IFailoverTarget target, bool freezes)
    {
        await Task.Delay(SteadyPeriod).ConfigureAwait(false);
        var leader = await target.FindLeaderAsync().ConfigureAwait(false);
        var writers = Enumerable.Range(0, target.Servers.Length).Where(server => server != leader)
            .Select(server => Task.Run(() => WriteAsync(target, server))).ToList();
        await Task.Delay(SteadyPeriod).ConfigureAwait(false);
        if (freezes)
            target[leader].Freeze();
        else
            target[leader].Kill();

        var results = await Task.WhenAll(writers).ConfigureAwait(false);
        await target.RestartAsync(leader).ConfigureAwait(false);
        return results;
    }

    /// <summary>
    /// Writes at a fixed rate, without waiting for replies. A client that waited would measure its own timeout whenever a store loses a
    /// request with its leader. Stops at the first successful write that began after <see cref="FaultPeriodMin"/>.
    /// </summary>
    /// <returns>The longest time without a successful write, and the number of failed writes.</returns>
    private static async Task<(TimeSpan Pause, int Failed)> WriteAsync(IFailoverTarget target, int server)
    {
        var (clock, writes) = (Stopwatch.StartNew(), new List<Task<TimeSpan?>>());
        using var timer = new PeriodicTimer(WriteInterval);
        using var stop = new CancellationTokenSource(SteadyPeriod + FaultPeriodMax);
        while (!stop.IsCancellationRequested && await timer.WaitForNextTickAsync().ConfigureAwait(false))
            writes.Add(WriteOnceAsync());

        var stopped = clock.Elapsed;
        var ends = await Task.WhenAll(writes).ConfigureAwait(false);
        var marks = ends.OfType<TimeSpan>().Append(SteadyPeriod / 2).Append(stopped)
            .Where(static end => end >= SteadyPeriod / 2).Order().ToList(); // The first second opens connections and compiles code.
        return (marks.Zip(marks.Skip(1), static (earlier, later) => later - earlier).Max(), ends.Count(static end => end is null));

        async Task<TimeSpan?> WriteOnceAsync()
        {
            var isLate = clock.Elapsed >= SteadyPeriod + FaultPeriodMin;
            if (!await target.TryWriteAsync(server).ConfigureAwait(false))
                return null;
            if (isLate)
                await stop.CancelAsync().ConfigureAwait(false);
            return clock.Elapsed;
        }
    }
}
