using AkkaKv.Benchmarks.Churn;
using AkkaKv.Benchmarks.Json;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.NoisyNeighbor;
using AkkaKv.Benchmarks.Persistence;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Scale;
using AkkaKv.Benchmarks.Search;
using AkkaKv.Benchmarks.Shards;
using AkkaKv.Benchmarks.Sizing;
using AkkaKv.Benchmarks.Standard;
using AkkaKv.Benchmarks.Start;
using AkkaKv.Benchmarks.Tiering;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>A command that runs against real servers.</summary>
/// <param name="Name">The first argument of the program.</param>
/// <param name="Help">The usage text.</param>
/// <param name="Body">Runs the command, and returns the exit code.</param>
internal sealed record Command(string Name, string Help, Func<Flags, Output, Task<int>> Body)
{
    public static readonly IReadOnlyList<Command> All =
    [
        new("load", LoadCommand.Help, static (flags, _) => LoadCommand.RunAsync(flags)),
        new("standard", StandardCommand.Help, StandardCommand.RunAsync),
        new("start", StartCommand.Help, StartCommand.RunAsync),
        new("churn", ChurnCommand.Help, ChurnCommand.RunAsync),
        new("tiering", TieringCommand.Help, TieringCommand.RunAsync),
        new("endurance", EnduranceCommand.Help, EnduranceCommand.RunAsync),
        new("sizing", SizingCommand.Help, SizingCommand.RunAsync),
        new("scale", ScaleCommand.Help, ScaleCommand.RunAsync),
        new("json", JsonCommand.Help, JsonCommand.RunAsync),
        new("search", SearchCommand.Help, SearchCommand.RunAsync),
        new("vectors", VectorCommand.Help, VectorCommand.RunAsync),
        new("shards", ShardsCommand.Help, ShardsCommand.RunAsync),
        new("latency", LatencyCommand.Help, LatencyCommand.RunAsync),
        new("failover", FailoverCommand.Help, FailoverCommand.RunAsync),
        new("cache", CacheCommand.Help, CacheCommand.RunAsync),
        new("persistence", PersistenceCommand.Help, PersistenceCommand.RunAsync),
        new("idle", IdleCommand.Help, IdleCommand.RunAsync),
        new("worst", NoisyNeighborCommand.Help, NoisyNeighborCommand.RunAsync),
        new("fuzz", FuzzCommand.Help, static (flags, _) => FuzzCommand.RunAsync(flags)),
    ];

    public static Command? Find(string name) => All.FirstOrDefault(command => command.Name == name);

    public async Task<int> RunAsync(string[] options, Output output)
    {
        var flags = new Flags(options);
        using var spinners = flags.Has("--awake") ? new IdleSpinners() : null;
        return await Body(flags, output).ConfigureAwait(false);
    }
}
