using System.Diagnostics;
using System.Globalization;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Verification;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Shards;

/// <summary>Measures a rebalance from one shard to two: its speed, and the pauses that clients of moving and other slots see.</summary>
internal static class RebalanceMeasurement
{
    /// <summary>A rebalance keeps the lowest slots, and moves the others in ascending order.</summary>
    private const int FirstMovingSlot = HashSlot.Count / 2;

    private const int StayingProbes = 3;

    /// <summary>A probe for every move would saturate a small machine.</summary>
    private const int MovingProbes = 16;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the table of results.</summary>
    /// <param name="rate">The requests per second of the load on all keys, of which half are writes.</param>
    public static async Task<string> RunAsync(int port, int keys, int rate, TimeSpan warmUp)
    {
        await using var store = new MeasuredStore(port, isClusterMode: true);
        await store.GrowAsync().ConfigureAwait(false);
        var data = new Dataset(keys, ShardsCommand.ValueBytes);
        await LoadCommand.FillAsync(store.CreateLoadOptions(), data, () => new RespWire(data)).ConfigureAwait(false);
        await store.GrowAsync().ConfigureAwait(false);

        var (slots, moving) = (store.ReadSlots()!, MovingProbeSlots());
        string[] probed = [.. Enumerable.Range(1, StayingProbes).Concat(moving).Select(KeyIn)];
        await ProbeAsync(Task.Delay(warmUp)).ConfigureAwait(false);
        var started = Stopwatch.GetTimestamp();
        var elapsed = TimeSpan.Zero;
        var pauses = await ProbeAsync(RebalanceAsync()).ConfigureAwait(false);

        var after = store.ReadSlots()!;
        if (moving.Any(slot => after.ShardOf(slot) == after.ShardOf(0)))
            throw new InvalidOperationException("A slot that was probed as a moving one has stayed.");
        var moved = store.ReadReports()[1].Keys;
        var (ofStaying, ofMoving) = (pauses[..StayingProbes], pauses[StayingProbes..].Order().ToArray());
        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Keys | Moved | Seconds | Keys moved/s | Longest pause, moving slot (ms) | Median of the moving slots (ms) "
            + "| Longest pause, staying slot (ms) |\n|--:|--:|--:|--:|--:|--:|--:|");
        table.WriteLine($"| {keys:N0} | {moved:N0} | {elapsed.TotalSeconds:F1} | {moved / elapsed.TotalSeconds:N0} "
            + $"| {ofMoving[^1]:F0} | {ofMoving[ofMoving.Length / 2]:F0} | {ofStaying.Max():F0} |");
        return table.ToString();

        async Task RebalanceAsync()
        {
            await store.RebalanceAsync().ConfigureAwait(false);
            elapsed = Stopwatch.GetElapsedTime(started);
        }

        async Task<double[]> ProbeAsync(Task until)
        {
            var probes = Task.WhenAll(probed.Select((key, rank) => LongestPauseAsync(slots, key, rank, until)));
            await Task.WhenAll(until, probes, LoadAsync(store, data, rate, until)).ConfigureAwait(false);
            return await probes.ConfigureAwait(false);
        }
    }

    /// <summary>Returns evenly spaced slots of the moving half, up to the last slot.</summary>
    private static int[] MovingProbeSlots() =>
        [.. Enumerable.Range(0, MovingProbes).Select(static probe => HashSlot.Count - 1 - (probe * FirstMovingSlot / MovingProbes))];

    private static string KeyIn(int slot) =>
        Enumerable.Range(0, int.MaxValue).Select(static number => $"probe:{number}").First(key => ClusterClient.SlotOf(key) == slot);

    /// <summary>Returns the longest time between two acknowledged writes to a key, in milliseconds.</summary>
    private static async Task<double> LongestPauseAsync(SlotTable slots, string key, int rank, Task until)
    {
        using var client = new ClusterClient(slots, rank, ProbeTimeout);
        var (longest, last) = (0.0, (long?)null);
        for (var isLast = false; !isLast; await Task.Delay(ProbeInterval).ConfigureAwait(false))
        {
            isLast = until.IsCompleted;
            if (await client.ExecuteAsync("INCR", key).ConfigureAwait(false) is { IsDone: false } failure)
                throw new InvalidOperationException($"A write to {key} failed: {failure}");
            if (last is not null)
                longest = Math.Max(longest, Stopwatch.GetElapsedTime(last.Value).TotalMilliseconds);
            last = Stopwatch.GetTimestamp();
        }

        return longest;
    }

    private static async Task LoadAsync(MeasuredStore store, Dataset data, int rate, Task until)
    {
        while (!until.IsCompleted)
        {
            var options = store.CreateLoadOptions() with
            {
                Connections = 12,
                Depth = 16,
                PutPercent = 50,
                Rate = rate,
                WarmUp = TimeSpan.Zero,
                Duration = TimeSpan.FromSeconds(2),
            };
            if (await LoadRun.RunAsync(options, data, () => new RespWire(data)).ConfigureAwait(false) is { Problems.Count: > 0 } result)
                throw new InvalidOperationException($"The load failed:\n{result.ToText()}");
        }
    }
}
