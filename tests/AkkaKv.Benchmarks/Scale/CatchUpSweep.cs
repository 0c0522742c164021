using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Scale;

/// <summary>Measures how long a follower takes to catch up after downtime, and to rebuild after losing its disk.</summary>
internal sealed class CatchUpSweep : Sweep
{
    public override string Name => "catchup";

    public override string XLabel => "Missed writes";

    public override IReadOnlyList<int> Sizes => [1_000, 10_000, 100_000, 1_000_000];

    public override IReadOnlyList<ChartSpec> Charts =>
        [new("catchup", "Follower catch-up time by missed writes", "Seconds from process start",
            "Catch-up (s)", "Rebuild from empty disk (s)")];

    public override async Task RunAsync(
        LocalCluster cluster, IReadOnlyList<int> sizes, LoadOptions options, Action<ScaleResult> onResult)
    {
        var data = new Dataset(1, Workload.SmallValueBytes);
        foreach (var writes in sizes)
        {
            var follower = await cluster.FindFollowerAsync().ConfigureAwait(false);
            await cluster.StopAsync(follower).ConfigureAwait(false);
            data.Grow(data.Written + writes);
            options = options with { Servers = cluster.Servers.RemoveAt(follower) };
            var fill = await LoadCommand.FillAsync(options, data, () => cluster.Wire(data)).ConfigureAwait(false);
            var (ready, caughtUp) = await cluster.StartAndCatchUpAsync(follower).ConfigureAwait(false);

            await cluster.StopAsync(follower).ConfigureAwait(false);
            cluster.DeleteData(follower);
            var (_, rebuilt) = await cluster.StartAndCatchUpAsync(follower).ConfigureAwait(false);
            var values = new Dictionary<string, double>
            {
                ["Ready (s)"] = ready.TotalSeconds,
                ["Catch-up (s)"] = caughtUp.TotalSeconds,
                ["Total keys"] = data.Keys,
                ["Rebuild from empty disk (s)"] = rebuilt.TotalSeconds,
            };
            onResult(Result(writes, values, fill));
        }
    }
}
