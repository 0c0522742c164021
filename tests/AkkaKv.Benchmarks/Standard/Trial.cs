using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Standard;

/// <summary>Measures one workload against one store, in short time slices that are interleaved with those of other trials.</summary>
internal sealed class Trial(Target target, Workload workload, Dataset data, LoadOptions options)
{
    /// <summary>The length of a time slice. It is short so that a snapshot, which takes seconds, spreads over several workloads.</summary>
    public static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(250);

    /// <summary>The unmeasured time before each slice, which absorbs connection setup and cold caches.</summary>
    private static readonly TimeSpan SliceWarmUp = TimeSpan.FromMilliseconds(50);

    private LoadResult? _result;
    private TimeSpan _serversCpu;
    private TimeSpan _loadCpu;
    private long _problems;

    public string Name => workload.Name;

    /// <summary>Preloads a store and warms it up with each workload that it supports. All workloads must have one value size.</summary>
    public static async Task<List<Trial>> PrepareAsync(Target target, IEnumerable<Workload> workloads, LoadOptions options)
    {
        await Console.Error.WriteLineAsync($"Warming up: {target.Name}").ConfigureAwait(false);
        var trials = new List<Trial>();
        foreach (var group in workloads.GroupBy(workload => workload.Collections?.Put))
        {
            var first = group.First();
            var data = first.CreateDataset();

            // Standalone Redis adds nothing for collections: its reads equal the replicated primary's, and its writes are not durable.
            if (first.CreateWire(target, data) is null || (first.Collections is not null && target.Name == RedisTarget.StandaloneName))
                continue;
            await LoadCommand.FillAsync(
                options with { Servers = target.Servers }, data, () => target.BulkWire(data, first.Collections)!, target.CanPipeline)
                .ConfigureAwait(false);
            await target.DrainAsync().ConfigureAwait(false);
            trials.AddRange(group.Select(workload => new Trial(target, workload, data, options)));
        }

        foreach (var trial in trials)
            await trial.RunAsync(options.WarmUp).ConfigureAwait(false);
        return trials;
    }

    public async Task RunSliceAsync()
    {
        var before = CpuSample.Take(target);
        var result = await RunAsync(Slice).ConfigureAwait(false);
        var cpu = CpuSample.Take(target).Since(before);
        (_result, _serversCpu, _loadCpu) = (_result?.Merge(result) ?? result, _serversCpu + cpu.Servers, _loadCpu + cpu.Load);
    }

    /// <summary>Returns the combined result of all slices. At least one slice must have run.</summary>
    public StandardResult Result() => new()
    {
        Target = target.Name,
        Guarantees = target.Guarantees,
        Workload = workload.Name,
        Title = workload.Title,
        Seconds = _result!.Elapsed.TotalSeconds,
        WarmUpSeconds = options.WarmUp.TotalSeconds,
        PerSecond = Math.Round(_result.PerSecond, 1),
        P50Ms = _result.Milliseconds(50),
        P99Ms = _result.Milliseconds(99),
        P999Ms = _result.Milliseconds(99.9),
        MaxMs = _result.Milliseconds(100),
        ServersMicroseconds = Math.Round(CpuSample.MicrosecondsPerOperation(_serversCpu, _result.Replies), 2),
        LoadMicroseconds = Math.Round(CpuSample.MicrosecondsPerOperation(_loadCpu, _result.Replies), 2),
        Problems = _problems,
        Version = target.Version,
    };

    private async Task<LoadResult> RunAsync(TimeSpan duration)
    {
        var result = await workload.RunAsync(target, data, options with { WarmUp = SliceWarmUp, Duration = duration })
            .ConfigureAwait(false);
        if (workload.IsBulk)
            await target.DrainAsync().ConfigureAwait(false);
        _problems += result.Problems.Values.Sum();
        if (result.Problems.Count > 0)
            await Console.Error.WriteAsync($"{target.Name}, {Name}: {result.ToText()}").ConfigureAwait(false);
        return result;
    }
}
