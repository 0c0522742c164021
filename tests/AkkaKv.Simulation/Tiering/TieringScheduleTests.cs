using AkkaKv.Core.State;
using AkkaKv.Simulation.Shards;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tiering;

/// <summary>Runs the workloads on servers with different cold values, under all faults and with all checks (rule R38).</summary>
public sealed class TieringScheduleTests
{
    private static readonly Dictionary<string, Func<Plan, Plan>> Workloads = new()
    {
        ["registers"] = static plan => plan with { Transfers = 1 },
        ["all commands"] = static plan => plan with { UsesAllCommands = true, Restores = plan.Steps % 2 == 0 },
        ["module types"] = static plan => plan with { UsesModuleTypes = true },
        ["search"] = static plan => plan with { Searches = true },
        ["settings"] = static plan => plan with { ChangesSettings = true },
        ["membership"] = static plan => plan with { Servers = 5, Founders = 3 },
    };

    public static TheoryData<string> Names => [.. Workloads.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Servers_agree_and_no_replica_waits_for_a_data_file(string workload)
    {
        const int LoadsMin = 3;
        var loads = 0;
        foreach (var seed in LongRun.Seeds(1, workload == "all commands" ? 4 : 2, 60, () => loads >= LoadsMin))
        {
            var cluster = new SimulatedCluster(seed, change: plan => Workloads[workload](plan) with { HasTiering = true });
            foreach (var server in cluster.Servers) server.Tiering.Reader = workload == "registers" ? new DeferredReader() : null;
            if (Schedules.Run(cluster) is { } failure) Assert.Fail($"seed {seed}: {failure}");
            loads += LoadsOf(cluster);
        }

        Assert.InRange(loads, LoadsMin, int.MaxValue);
    }

    [Fact]
    public void Damaged_values_are_never_served_and_come_back_from_other_servers()
    {
        var (repairs, states) = (0, 0);

        Schedules.AssertAllPass(from: 1, LongRun.Count(25, 500), new() { DamagedValues = true }, cluster =>
        {
            repairs += cluster.Servers[0].Tiering.Repairs;
            states += cluster.Servers[0].Tiering.UnreadableStates;
        });

        Assert.True(repairs > 5 && states > 1, $"Too little coverage: {repairs} repairs of values, {states} replaced states");
    }

    [Fact]
    public void Mutant_that_does_not_wait_for_an_error_to_pass_is_caught() => Assert.Contains(Enumerable.Range(1, 60), static seed =>
    {
        var cluster = Schedules.Create((ulong)seed, new() { DamagedValues = true });
        foreach (var server in cluster.Servers) server.Tiering.SkipsRetries = true;
        return Schedules.Run(cluster) is ColdValueException { IsDamage: false };
    });

    [Fact]
    public void Mutant_whose_reads_do_not_keep_their_files_is_caught() => Assert.Contains(Enumerable.Range(1, 4), static seed =>
    {
        var cluster = new SimulatedCluster((ulong)seed, change: static plan => Workloads["registers"](plan) with { HasTiering = true });
        foreach (var server in cluster.Servers) server.Tiering.Reader = new DeferredReader { ReleasesFiles = true };
        return Schedules.Run(cluster) is ColdValueException { IsDamage: false };
    });

    [Fact]
    public void Cold_keys_survive_moves()
    {
        var (keys, loads) = (0, 0);
        for (var seed = 1UL; seed <= (ulong)LongRun.Count(3, 30); seed++)
        {
            var options = DeploymentMutant.None with { HasTiering = true, UsesSearch = seed % 3 == 0, UsesModuleTypes = seed % 6 == 4 };
            var run = new SimulatedDeployment(seed, options);
            if (DeploymentSchedules.Run(run) is { } failure) Assert.Fail(DeploymentSchedules.Describe(seed, run, failure));
            keys += run.Checks.MovedKeys.Keys;
            loads += run.Stores.Sum(static store => LoadsOf(store.Cluster));
        }

        Assert.True(keys > 10 && loads > 10, $"Too little coverage: {keys} moved keys, {loads} loads");
    }

    private static int LoadsOf(SimulatedCluster cluster) => cluster.Servers.Sum(static server => server.Tiering.Loads);
}
