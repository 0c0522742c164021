using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Searches for commands that take more memory or time than they are charged for (rule R27). They come from the templates of the
/// differential test and from the command table, so a new command is searched without an entry here.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class CommandCostTests
{
    private const int SmallSize = 32 * 1024, LargeSize = 2 * 1024 * 1024;

    /// <summary>A visited element is charged as 32 bytes, and may allocate a few objects.</summary>
    private const int AllocationFactor = 8;

    /// <summary>Covers the first slab of a size, and the buffers of a script.</summary>
    private const int FreeBytes = 256 * 1024;

    /// <summary>The memory of a command on a full heap, scaled down, and what all its repetitions may allocate with that.</summary>
    private const int ScarceBytes = 128 * 1024, ScarceFreeBytes = 32 * ScarceBytes;

    /// <summary>A library with many functions, which share one string.</summary>
    private const string Library = """
        #!lua name=library
        local text = string.rep('x', 20000)
        for i = 0, 99 do
          redis.register_function{function_name = i > 0 and 'f' .. i or 'function', description = text, callback = function() end}
        end
        """;

    private static readonly CommandGroup[] Groups = [.. RandomCommands.Groups, OtherCommands()];

    public static TheoryData<Extreme> Extremes =>
    [
        .. Enum.GetValues<Extreme>(),
        Extreme.LongElements | Extreme.ManyElements,
        Extreme.LongArgument | Extreme.ManyElements,
        Extreme.ManyArguments | Extreme.ManyElements,
        Extreme.ManyArguments | Extreme.LongElements,
        Extreme.ManyArguments | Extreme.LongNames,
        Extreme.ManyArguments | Extreme.LongArgument,
    ];

    [Fact]
    public void EveryCommandOfClientsIsSearched() => Assert.Empty(WithoutTemplate(Groups).Select(static operation => operation.Name));

    /// <summary>The ordinary run has a few seconds of the search.</summary>
    [Theory]
    [InlineData(Extreme.LongElements, "set", "sorted-set")]
    [InlineData(Extreme.ManyExpired, "generic", "other")]
    public void NothingAllocatesMoreThanItIsCharged(Extreme extreme, params string[] groups) =>
        Cost.AssertNone(Probes(extreme, samples: 1, groups), FindAllocation);

    [HeavyTheory]
    [MemberData(nameof(Extremes))]
    public void NothingTakesMoreMemoryOrTimeThanItIsCharged(Extreme extreme)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        var probes = Probes(extreme, samples: 4, Groups.Select(static group => group.Name));
        Cost.AssertNone(probes, static probe => FindAllocation(probe) ?? FindSlowness(probe));
    }

    /// <summary>The search would be worthless if it did not find what level 7 leaves out.</summary>
    [HeavyTheory]
    [InlineData(Extreme.LongElements, "set", "SINTERCARD")]
    [InlineData(Extreme.LongElements, "sorted-set", "ZINTERCARD")]
    [InlineData(Extreme.ManyExpired, "generic", "RANDOMKEY")]
    [InlineData(Extreme.LongNames, "other", "FUNCTION")]
    public void TheSearchFindsWhatLevel7LeavesOut(Extreme extreme, string group, string command) => Assert.Contains(
        Probes(extreme, samples: 4, [group], FeatureLevel.V7).Where(probe => $"{probe}".Split(' ')[0] == command),
        static probe => FindAllocation(probe) is not null);

    /// <summary>The servers bound what they submit themselves.</summary>
    private static IEnumerable<Operation> WithoutTemplate(IEnumerable<CommandGroup> groups)
    {
        var random = new Random(1);
        var drawn = groups.SelectMany(static group => group.Commands)
            .SelectMany(template => Enumerable.Range(0, 20).Select(_ => RandomCommands.Find([.. template.Generate(random)])));
        return OperationTable.All.Except(drawn.OfType<Operation>())
            .Where(static operation => !operation.Is(CommandFlags.Internal | CommandFlags.Composed | CommandFlags.Staging));
    }

    /// <summary>The commands that the differential test leaves out, beside keys and libraries. Most have a sample.</summary>
    private static CommandGroup OtherCommands()
    {
        var samples = OneOfEach.Operations.Select(static line => line.Split(' ')).ToLookup(TestCommands.FindFor);
        var commands = WithoutTemplate(RandomCommands.Groups).Select(operation =>
            samples[operation].FirstOrDefault() ?? [.. CommandSpec.RequiredTokensOf($"{operation.Name} {operation.Syntax}")]);
        string[] library = ["FUNCTION", "LOAD", "REPLACE", Library];
        var setup = RandomCommands.Groups.Single(static group => group.Name == "generic").Setup;
        return new("other", [.. setup, new(library)], [.. commands.Append(library).Select(static words => new ArgumentTemplate(words))]);
    }

    private static string? FindAllocation(Probe probe) =>
        probe.Measure(probe.Large).FindAllocation(AllocationFactor, FreeBytes) ?? FindLateRefusal(probe);

    /// <summary>
    /// A command that lacks memory must be refused before it allocates much, whatever it is charged. Each repetition may copy the input,
    /// and set algebra copies one element before it checks its limit. A visit of many elements makes garbage, which would hide the peak.
    /// </summary>
    private static string? FindLateRefusal(Probe probe) => probe.Data.Is(Extreme.ManyElements | Extreme.ManyExpired)
        ? null
        : probe.Large.Run(probe.Template, probe.Seed, ScarceBytes)
            .FindAllocation(factor: 0, ScarceFreeBytes + LargeSize + (CommandBench.Repetitions * probe.InputBytes));

    private static string? FindSlowness(Probe probe) =>
        Cost.FindSlowness(() => probe.Measure(probe.Large), () => probe.Measure(probe.Small.Value));

    private static IEnumerable<Probe> Probes(Extreme extreme, int samples, IEnumerable<string> groups, int level = FeatureLevel.Current)
    {
        foreach (var group in Groups.IntersectBy(groups, static group => group.Name))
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
        public long InputBytes => Data.Draw(Template, Seed).Sum(static word => (long)word.Length);

        public Cost Measure(CommandBench bench) => bench.Run(Template, Seed);

        public override string ToString() => string.Join(
            ' ', Data.Draw(Template, Seed).Take(10).Select(static word => word.Length > 20 ? $"({word.Length} bytes)" : word));
    }
}
