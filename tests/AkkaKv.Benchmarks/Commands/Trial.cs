using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>One workload against one store, measured in short turns between those of others.</summary>
internal sealed class Trial(Target target, Workload workload, Dataset data, LoadOptions options)
{
    /// <summary>Short, so that there are many: a snapshot takes a second or two, and should not fall to one workload alone.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(250);

    /// <summary>In front of each turn, for new connections and cold caches.</summary>
    private static readonly TimeSpan RunUp = TimeSpan.FromMilliseconds(50);

    private LoadResult? _result;
    private TimeSpan _serversCpu;
    private TimeSpan _loadCpu;
    private long _problems;

    public string Name => workload.Name;

    /// <summary>Fills a store, and warms it up with each of the workloads that it knows.</summary>
    public static async Task<List<Trial>> PrepareAsync(Target target, List<Workload> workloads, LoadOptions options)
    {
        await Console.Error.WriteLineAsync(target.Name).ConfigureAwait(false);
        var trials = new List<Trial>();
        foreach (var sharing in workloads.GroupBy(workload => workload.Collections?.Put))
        {
            var data = new Dataset(Workload.Keys, Workload.ValueBytes);
            if (sharing.First().WireTo(target, data) is null)
                continue;
            await LoadCommand.FillAsync(
                options with { Servers = target.Servers }, data, () => sharing.First().WireTo(target, data)!, target.CanPipeline)
                .ConfigureAwait(false);
            trials.AddRange(sharing.Select(workload => new Trial(target, workload, data, options)));
        }

        foreach (var trial in trials)
            await trial.RunAsync(options.WarmUp).ConfigureAwait(false);
        return trials;
    }

    public async Task TakeTurnAsync()
    {
        var before = CpuMeter.Take(target);
        var result = await RunAsync(Turn).ConfigureAwait(false);
        var cpu = CpuMeter.Take(target).Since(before);
        (_result, _serversCpu, _loadCpu) = (_result?.And(result) ?? result, _serversCpu + cpu.Servers, _loadCpu + cpu.Load);
    }

    /// <summary>Of all turns together, one or more.</summary>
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
        ServersMicroseconds = Math.Round(CpuMeter.MicrosecondsEach(_serversCpu, _result.Answers), 2),
        LoadMicroseconds = Math.Round(CpuMeter.MicrosecondsEach(_loadCpu, _result.Answers), 2),
        Problems = _problems,
        Version = target.Version,
    };

    private async Task<LoadResult> RunAsync(TimeSpan duration)
    {
        var result = await workload.RunAsync(target, data, options with { WarmUp = RunUp, Duration = duration }).ConfigureAwait(false);
        _problems += result.Problems.Values.Sum();
        if (result.Problems.Count > 0)
            await Console.Error.WriteAsync($"{target.Name}, {Name}: {result.ToText()}").ConfigureAwait(false);
        return result;
    }
}
