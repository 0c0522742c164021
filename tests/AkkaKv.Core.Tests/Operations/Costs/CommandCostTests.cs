namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Searches for commands that take more memory or time than they are charged for (rule R27). They come from the templates of the
/// differential test, so a new command is searched without an entry here.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class CommandCostTests
{
    private const int SmallSize = 32 * 1024, LargeSize = 2 * 1024 * 1024;

    /// <summary>A visited element is charged as 32 bytes, and may allocate a few objects.</summary>
    private const int AllocationFactor = 8;

    /// <summary>Covers the first slab of a size, and the buffers of a script.</summary>
    private const int FreeBytes = 256 * 1024;

    public static TheoryData<Extreme> Extremes => [.. Enum.GetValues<Extreme>()];

    /// <summary>The ordinary run has a few seconds of the search.</summary>
    [Theory]
    [InlineData(Extreme.LongElements, "set", "sorted-set")]
    [InlineData(Extreme.ManyExpired, "generic")]
    public void NothingAllocatesMoreThanItIsCharged(Extreme extreme, params string[] groups) =>
        Cost.AssertNone(Probes(extreme, samples: 1, groups), FindAllocation);

    [HeavyTheory]
    [MemberData(nameof(Extremes))]
    public void NothingTakesMoreMemoryOrTimeThanItIsCharged(Extreme extreme)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        var probes = Probes(extreme, samples: 4, RandomCommands.GroupNames);
        Cost.AssertNone(probes, static probe => FindAllocation(probe) ?? FindSlowness(probe));
    }

    /// <summary>The search would be worthless if it did not find what level 7 leaves out.</summary>
    [HeavyTheory]
    [InlineData(Extreme.LongElements, "set", "SINTERCARD")]
    [InlineData(Extreme.LongElements, "sorted-set", "ZINTERCARD")]
    [InlineData(Extreme.ManyExpired, "generic", "RANDOMKEY")]
    public void TheSearchFindsWhatLevel7LeavesOut(Extreme extreme, string group, string command) => Assert.Contains(
        Probes(extreme, samples: 4, [group], FeatureLevel.V7).Where(probe => $"{probe}".Split(' ')[0] == command),
        static probe => FindAllocation(probe) is not null);

    private static string? FindAllocation(Probe probe) => probe.Measure(probe.Large).FindAllocation(AllocationFactor, FreeBytes);

    private static string? FindSlowness(Probe probe) =>
        Cost.FindSlowness(() => probe.Measure(probe.Large), () => probe.Measure(probe.Small.Value));

    private static IEnumerable<Probe> Probes(Extreme extreme, int samples, IEnumerable<string> groups, int level = FeatureLevel.Current)
    {
        foreach (var group in RandomCommands.Groups.IntersectBy(groups, static group => group.Name))
        {
            var data = new ExtremeData(group, extreme, LargeSize);
            var large = new CommandBench(data, level);
            var small = new Lazy<CommandBench>(() => new CommandBench(data with { Size = SmallSize }, level));
            foreach (var (index, template) in group.Commands.Index())
            {
                for (var i = 0; i < samples; i++) yield return new Probe(data, large, small, template, Seed: (index * 100) + i);
            }
        }
    }

    private sealed record Probe(ExtremeData Data, CommandBench Large, Lazy<CommandBench> Small, ArgumentTemplate Template, int Seed)
    {
        public Cost Measure(CommandBench bench) => bench.Run(Template, Seed);

        public override string ToString() => string.Join(
            ' ', Data.Draw(Template, Seed).Take(10).Select(static word => word.Length > 20 ? $"({word.Length} bytes)" : word));
    }
}
