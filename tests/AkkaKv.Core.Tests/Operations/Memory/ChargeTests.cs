using System.Text.RegularExpressions;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>
/// Compares what commands pay with the real heap (rule R27). Each case first runs with ample memory, and then under limits that are too
/// small for what it took. There it must be refused in time, or make do with less. The search in <c>Costs</c> covers every
/// command, but cannot tell live memory from garbage, so the commands that hold much have cases here.
/// </summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed partial class ChargeTests
{
    /// <summary>A command may hold this multiple of its limit, and <see cref="SlackBytes"/> more.</summary>
    private const double Factor = 1.5;

    /// <summary>Covers the last chunk of a reply, partly filled slabs, and small pools.</summary>
    private const long SlackBytes = 1024 * 1024;

    /// <summary>The position of an argument, which counts as input, and with the item that a read has looked up for it.</summary>
    private const long ArgumentBytes = 8, ReadArgumentBytes = 144;

    private const long AmpleBytes = Limits.CommandMemoryBytesMax;

    private static readonly Route[] Routes = LongRun.Cases(
        [Route.Alone, Route.LargeTransaction, Route.Read], [Route.Large, Route.Transaction, Route.Script, Route.LargeScript]);

    public static TheoryData<string> Sections => [.. Cases.Select(static one => one.Section).Distinct()];

    private static IEnumerable<ChargeCase> Cases => ChargeCase.All.Where(static one => one.IsEssential || LongRun.IsOn);

    [Theory]
    [MemberData(nameof(Sections))]
    public void ACommandHoldsNoMoreThanItsLimit(string section)
    {
        var bench = new ChargeBench(section, hasListener: section.EndsWith("notifications", StringComparison.Ordinal));
        var faults = new List<string>();
        foreach (var one in Cases.Where(one => one.Section == section))
        {
            var commands = one.Expand(bench.Dump);
            var routes = Array.FindAll(Routes, route => ChargeBench.MayTake(commands, route));
            if (routes.Length == 0) faults.Add($"{one.Line}: no route takes it");
            foreach (var route in routes)
                if (FaultOf(bench, commands, route) is { } fault) faults.Add($"{one.Line} ({route}): {fault}");
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private static string? FaultOf(ChargeBench bench, List<string[]> commands, Route route)
    {
        var ample = bench.Run(commands, route, AmpleBytes, SlackBytes);
        if (Error().IsMatch(ample.Reply)) return $"the case fails with {ample.Reply.ReplaceLineEndings(" ")}";

        // A script's values may take as much again, together with its input. The gateway counts the keys and the reply of a read.
        var runsScript = route is Route.Script or Route.LargeScript || TestCommands.FindFor(commands[0]).Group == "scripting";
        var (shares, input) = (runsScript ? 2 : 1, ChargeBench.InputBytesOf(commands));
        var inputOverhead = commands.Max(static command => command.Length) * (route == Route.Read ? ReadArgumentBytes : ArgumentBytes);
        long PeakOf(ChargeRun run) =>
            run.PeakBytes - inputOverhead + (shares == 2 ? input : 0) - (route == Route.Read ? run.ReplyBytes : 0);

        var tooSmall = (long)(0.9 * (PeakOf(ample) - SlackBytes) / Factor / shares);
        var belowGrowth = route == Route.Alone ? (long)(0.9 * (ample.GrowthBytes - SlackBytes)) : 0;
        foreach (var limit in ((long[])[tooSmall, tooSmall / 4, belowGrowth]).Where(limit => limit > Math.Max(input, SlackBytes / 4)))
        {
            var allowed = (long)(Factor * shares * limit) + SlackBytes;
            var run = bench.Run(commands, route, limit, allowed - input);
            if (PeakOf(run) > allowed)
                return $"it held {Text(PeakOf(run))} under a limit of {Text(limit)}{(run.IsRefused ? ", before it was refused" : "")}";
            if (route == Route.Alone && run.GrowthBytes > limit + SlackBytes)
                return $"it grew the data by {Text(run.GrowthBytes)} under a limit of {Text(limit)}";
            if (run.IsRefused && run.HasChanged) return "it was refused, but has changed the data";
            if (!run.IsRefused && Error().IsMatch(run.Reply)) return $"it failed with {run.Reply.ReplaceLineEndings(" ")}";
            if (LeakOf(run) is { } leak) return $"under a limit of {Text(limit)}, {leak}";
        }

        return LeakOf(ample);
    }

    private static string? LeakOf(ChargeRun run) => run.KeptBytes > (Factor * Math.Max(0, run.GrowthBytes)) + SlackBytes
        ? $"the heap kept {Text(run.KeptBytes)}, but the data grew by {Text(run.GrowthBytes)}"
        : null;

    private static string Text(long bytes) => $"{bytes / 1048576.0:F1} MiB";

    /// <summary>Matches an error, also as the first reply of a transaction.</summary>
    [GeneratedRegex(@"^(\*\d+\r\n)?-")]
    private static partial Regex Error();
}
