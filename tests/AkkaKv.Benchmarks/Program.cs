using AkkaKv.Benchmarks.Churn;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Micro;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.NoisyNeighbor;
using AkkaKv.Benchmarks.Scale;
using AkkaKv.Benchmarks.Shards;
using AkkaKv.Benchmarks.Standard;

(string Name, string Help, Func<Flags, Task<int>> Run)[] commands =
[
    ("load", LoadCommand.Help, LoadCommand.RunAsync),
    ("standard", StandardCommand.Help, StandardCommand.RunAsync),
    ("churn", ChurnCommand.Help, ChurnCommand.RunAsync),
    ("scale", ScaleCommand.Help, ScaleCommand.RunAsync),
    ("shards", ShardsCommand.Help, ShardsCommand.RunAsync),
    ("latency", LatencyCommand.Help, LatencyCommand.RunAsync),
    ("failover", FailoverCommand.Help, FailoverCommand.RunAsync),
    ("cache", CacheCommand.Help, CacheCommand.RunAsync),
    ("idle", IdleCommand.Help, IdleCommand.RunAsync),
    ("worst", NoisyNeighborCommand.Help, NoisyNeighborCommand.RunAsync),
    ("report", ReportCommand.Help, ReportCommand.RunAsync),
    ("fuzz", FuzzCommand.Help, FuzzCommand.RunAsync),
];

try
{
    var wantsHelp = args is [] or ["help", ..] || Array.Exists(args, argument => argument is "--help" or "-h");
    var name = args is ["help", _, ..] ? args[1] : args.Length > 0 ? args[0] : string.Empty;
    if (name == "parts" && !wantsHelp)
        return MicroCommand.Run(args[1..]);

    var command = Array.Find(commands, command => command.Name == name);
    if (command.Name is not null && !wantsHelp)
    {
        var flags = new Flags(args.AsSpan(1));
        using var spinners = flags.Has("--awake") ? new IdleSpinners() : null;
        return await command.Run(flags);
    }

    PrintHelp(name == "parts" ? MicroCommand.Help : command.Help);
    return wantsHelp ? 0 : 2;
}
catch (ArgumentException error)
{
    Console.Error.WriteLine(error.Message);
    return 2;
}

void PrintHelp(string? commandHelp)
{
    if (commandHelp is not null)
    {
        Console.WriteLine(commandHelp);
        return;
    }

    Console.WriteLine("Benchmarks for AkkaKv. Use a Release build on an otherwise idle machine.\n");
    foreach (var command in commands)
        Console.WriteLine(command.Help);
    Console.WriteLine(MicroCommand.Help);
    Console.WriteLine(IdleSpinners.Help);
}
