using System.Collections.Immutable;
using System.Globalization;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// Checks that the protocol satisfies its invariants in every state within small bounds, and that the search finds a violation in each
/// mutant. Use <see cref="ModelCommand"/> for larger bounds.
/// </summary>
public class ProtocolModelTests(Xunit.Abstractions.ITestOutputHelper output)
{
    /// <summary>With a lease of one tick, the search finds some violations in a fifth of the states.</summary>
    private static readonly string ShortLease = LongRun.IsOn ? "" : "lease=1";

    /// <summary>
    /// For each mutant: its number, the servers of the leaders, their heartbeats, and the other options that it needs to fail.
    /// </summary>
    public static TheoryData<int, string, string, string> MutantBounds => new()
    {
        { 1, "0", "2", "established" },
        { 2, "0,1", "2,0", "established" },
        { 3, "0,1", "2,0", $"established {ShortLease}" },
        { 4, "0,1", "2,0", "established" },
        { 5, "0,2,0,2", "0,0,0,0", "writes=0" },
        { 6, "0,1,2", "0,0,0", "" },
        { 7, "0,1,2", "0,0,0", "" },
        { 8, "0", "2", "established" },
        { 9, "0,1", "0,0", "" },
        { 10, "0", "2", "established" },
        { 11, "0", "2", "established" },
        { 12, "0,1", "2,0", "established restarts=1" },
        { 13, "0", "2", "established" },
        { 14, "0,1", "2,0", "established" },
        { 15, "0", "2", "established" },
        { 16, "0,1", "0,0", "losses=1" },
        { 17, "3,0", "0,0", "replicas=5 losses=1" },
        { 18, "0,1", "0,1", "reads=1" },
        { 19, "0,1", "1,1", "established reads=1" },
        { 20, "0,1", "0,0", "restarts=1" },
        { 21, "0", "2", "established received restarts=1" },
        { 23, "0,1", "0,0", "restarts=1" },
        { 24, "0", "2", "established received restarts=1" },
        { 25, "0", "2", "established revokes=1" },
        { 26, "0", "2", $"established restarts=1 {ShortLease}" },
        { 27, "0", "2", $"established {ShortLease}" },
        { 28, "0", "2", "established revokes=1" },
        { 29, "0", "2", $"established revokes=1 {ShortLease}" },
    };

    /// <summary>Bounds that together cover every kind of fault, and are small enough for the heavy tests.</summary>
    public static TheoryData<string, string, string> ProtocolBounds => new()
    {
        { "0,1", "2,1", "established reads=1" },
        { "0,1", "2,0", "established restarts=1" },
        { "0", "2", "established restarts=1 revokes=1" },
        { "0,1", "2,0", "established lease=1" },
        { "0", "2", "established restarts=1 lease=1" },
        { "0", "2", "established revokes=1 lease=1" },
        { "0,1", "2,0", $"established revokes=1 {ShortLease}" },
        { "0,1", "2,0", "established received" },
        { "0,1", "0,0", "writes=2 restarts=1" },
        { "0,1", "0,0", "losses=1" },
    };

    [Fact]
    public void The_protocol_breaks_no_invariant_in_two_epochs_with_leases()
    {
        var result = Search(new Bounds { Heartbeats = [2, 1], Reads = 1 });

        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
    }

    [HeavyTheory]
    [MemberData(nameof(ProtocolBounds))]
    public void The_protocol_breaks_no_invariant(string owners, string heartbeats, string options)
    {
        var result = Search(Parse(0, owners, heartbeats, options));

        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
    }

    [HeavyTheory]
    [MemberData(nameof(MutantBounds))]
    public void Search_finds_a_violation_in_each_mutant(int mutant, string owners, string heartbeats, string options)
    {
        var result = Search(Parse(mutant, owners, heartbeats, options));

        Assert.NotNull(result.Violation);
    }

    [Fact]
    public void Every_mutant_is_tested()
    {
        var tested = MutantBounds.Select(row => (ModelMutant)(int)row[0]).ToHashSet();

        Assert.Equal(Enum.GetValues<ModelMutant>().Where(mutant => mutant != ModelMutant.None), tested.Order());
    }

    /// <summary>
    /// With durable acknowledgements the log survives a restart, so the lease safely can too. Only option R makes that unsafe.
    /// </summary>
    [HeavyFact]
    public void Lease_that_survives_a_restart_is_harmless_when_only_durable_entries_count()
    {
        var result = Search(Parse(21, "0,1", "2,0", "established restarts=1"));

        Assert.Null(result.Violation);
        Assert.True(result.IsComplete);
    }

    [HeavyTheory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(8)]
    [InlineData(13)]
    public void Normalization_does_not_change_the_verdict(int mutant)
    {
        var bounds =
            new Bounds { Mutant = (ModelMutant)mutant, Heartbeats = [2, 0], Established = true, Replicas = 3, Writes = 1, Lease = 1 };

        var normal = Search(bounds);
        var verbatim = Search(bounds with { Verbatim = true });

        Assert.Equal(verbatim.Violation, normal.Violation);
        Assert.Equal(verbatim.Schedule.Count, normal.Schedule.Count);
        Assert.True(normal.States <= verbatim.States);
    }

    [HeavyFact]
    public void Random_walks_find_no_violation_in_the_protocol_and_one_in_a_mutant()
    {
        var bounds = new Bounds
        {
            Owners = [0, 1, 2, 0],
            Heartbeats = [4, 4, 3, 2],
            Writes = 3,
            Restarts = 2,
            Losses = 1,
            Revokes = 2,
            Reads = 1,
        };

        var healthy = Walk(bounds, LongRun.Count(40_000, 400_000));
        var broken = Walk(bounds with { Mutant = ModelMutant.IgnoreHolders }, 2_000_000);

        Assert.Null(healthy.Violation);
        Assert.NotNull(broken.Violation);
    }

    [Fact]
    public void Exit_code_reports_the_outcome_of_the_search()
    {
        Assert.Equal(0, ModelCommand.Run(["--heartbeats", "0,0"]));
        Assert.Equal(1, ModelCommand.Run(["--heartbeats", "0,0", "--mutant", "9"]));
        Assert.Equal(2, ModelCommand.Run(["--memory", "1"]));
        Assert.Equal(64, ModelCommand.Run(["--mutant", "22"]));
    }

    private static Bounds Parse(int mutant, string owners, string heartbeats, string options)
    {
        var bounds = new Bounds { Mutant = (ModelMutant)mutant, Owners = Numbers(owners), Heartbeats = Numbers(heartbeats) };
        foreach (var option in options.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var (name, value) = option.Split('=') is [var left, var right] ? (left, Numbers(right)[0]) : (option, 0);
            bounds = name switch
            {
                "established" => bounds with { Established = true },
                "received" => bounds with { CountReceived = true },
                "replicas" => bounds with { Replicas = value },
                "writes" => bounds with { Writes = value },
                "restarts" => bounds with { Restarts = value },
                "losses" => bounds with { Losses = value },
                "revokes" => bounds with { Revokes = value },
                "lease" => bounds with { Lease = value },
                "reads" => bounds with { Reads = value },
                _ => throw new ArgumentException(name),
            };
        }

        return bounds;
    }

    private static ImmutableArray<int> Numbers(string text) =>
        [.. text.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture))];

    private SearchResult Search(Bounds bounds) => Print(new ExhaustiveSearch(new Protocol(bounds), SearchLimits.None).Run());

    private SearchResult Walk(Bounds bounds, long steps) =>
        Print(new RandomWalk(bounds, seed: 1, length: 80, steps, TimeSpan.MaxValue).Run());

    private SearchResult Print(SearchResult result)
    {
        output.WriteLine(result.ToString());
        return result;
    }
}
