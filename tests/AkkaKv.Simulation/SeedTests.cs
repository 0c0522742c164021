using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Runs schedules with random faults, and checks that no write is lost or duplicated and no read is stale.</summary>
public sealed class SeedTests
{
    /// <summary>Beyond this seed, only the long run has schedules without an upgrade. Few upgrades get as far as the new command.</summary>
    private const ulong LastUsualSeed = 30;

    private const int TransfersOfSchedule = 4;
    private const int ScriptersOfSchedule = 3;

    private static readonly int ScheduleCount = LongRun.Count(730, 1_400);
    private static readonly int ScheduleCountOfFive = LongRun.Count(10, 200);
    private static readonly int ScheduleCountOfReuse = LongRun.Count(16, 200);
    private static readonly int ScheduleCountOfScripts = LongRun.Count(70, 140);
    private static readonly int ScheduleCountOfTransfers = LongRun.Count(16, 200);
    private static readonly int ScheduleCountOfWatchers = LongRun.Count(16, 40);

    /// <summary>
    /// Seeds that found a bug, each with its description. They reproduce it only with <see cref="Faults.OfFiles"/> disabled.
    /// </summary>
    public static TheoryData<ulong, string> RegressionSeedsWithoutFileFaults => new()
    {
        { 351, "storage was quarantined while the disk had no space for new storage" },
        { 2774, "with option R, a snapshot was activated while the disk still had conflicting entries" },
        { 49217, "a read index requested before a restart was used for a later read" },
    };

    /// <summary>Seeds that found a bug with all the faults they draw, each with its description.</summary>
    public static TheoryData<ulong, string> RegressionSeeds => new()
    {
        { 1942, "two servers sent snapshots to a third, and each restarted the other's transfer" },
        { 395, "a disk was rolled back to replaced storage, and its server was not notified" },
        { 6156, "rolled-back storage lost a promise, and waited for heartbeats of an unknown epoch" },
        { 26388, "a leader fetched entries of an older epoch from a follower and replicated them as its own" },
        { 30102279, "the checker mistook the time a paused leader sent an entry for the time it was created" },
    };

    [Fact]
    public void No_schedule_violates_an_invariant()
    {
        var (newCommands, faults) = (0, Faults.None);
        Schedules.AssertAllPass(
            1, ScheduleCount, default,
            cluster => (newCommands, faults) = (newCommands + cluster.Upgrades.NewCommandsSent, faults | cluster.Plan.Faults),
            static seed => LongRun.IsOn || seed <= LastUsualSeed || Upgrades.IsDrawnBy(seed));

        Assert.All(Enum.GetValues<Faults>(), fault => Assert.True(faults.HasFlag(fault), $"Too little coverage: no seed draws {fault}"));
        Assert.True(newCommands > 100, $"Too little coverage: clients sent the new command only {newCommands} times");
    }

    [Fact]
    public void No_schedule_of_five_servers_violates_an_invariant() =>
        Schedules.AssertAllPass(500_001, ScheduleCountOfFive, new() { Servers = 5 }, static _ => { });

    [Fact]
    public void Reused_segments_survive_the_faults_of_every_schedule()
    {
        var (reused, crashes) = (0, 0);
        for (var seed = 600_001UL; seed <= 600_000UL + (ulong)ScheduleCountOfReuse; seed++)
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan.WithReusedSegments());
            var failure = Schedules.Run(cluster);
            Assert.True(failure is null, $"seed {seed} with reused segments: {failure}");
            reused += cluster.Servers.Sum(static server => server.Disk.ReusedSegments);
            crashes += cluster.Crashes[(int)FileWork.Reuse];
        }

        Assert.True(reused > 40 && crashes > 10, $"Too little coverage: {reused} reused segments, {crashes} crashes while reusing one");
    }

    [Fact]
    public void Transactions_are_atomic_and_isolated_in_every_schedule()
    {
        var (done, aborted) = (0, 0);
        Schedules.AssertAllPass(700_001, ScheduleCountOfTransfers, new() { Transfers = TransfersOfSchedule }, cluster =>
        {
            done += cluster.Transfers.Sum(static client => client.Committed);
            aborted += cluster.Transfers.Sum(static client => client.Aborted);
        });

        Assert.True(Math.Min(done, aborted) > 100, $"Too little coverage: {done} transfers committed and {aborted} aborted");
    }

    [Fact]
    public void An_absent_watched_key_that_is_created_and_removed_aborts_in_every_schedule()
    {
        var (executed, aborted) = (0, 0);
        for (var seed = 750_001UL; seed <= 750_000UL + (ulong)ScheduleCountOfWatchers; seed++)
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { Watchers = 3 });
            var failure = Schedules.Run(cluster);
            Assert.True(failure is null, $"seed {seed} with three watchers: {failure}");
            executed += cluster.Watchers.Sum(static client => client.Executed);
            aborted += cluster.Watchers.Sum(static client => client.Aborted);
        }

        Assert.True(Math.Min(executed, aborted) > 100, $"only {executed} transactions were executed and {aborted} aborted");
    }

    [HeavyFact]
    public void Scripts_have_the_same_effect_and_cost_on_every_server_in_every_schedule()
    {
        var (values, errors, messages, large) = (0, 0, 0, 0);
        Schedules.AssertAllPass(800_001, ScheduleCountOfScripts, new() { Scripters = ScriptersOfSchedule }, cluster =>
        {
            values += cluster.Scripters.Sum(static client => client.Replies.Values);
            errors += cluster.Scripters.Sum(static client => client.Replies.Errors);
            messages += cluster.Checks.Reference.Published.Count;
            large += cluster.LargeEntries;
        });

        Assert.True(Math.Min(values, errors) > 1_000, $"Too little coverage: scripts returned {values} values and {errors} errors");
        Assert.True(messages > 100, $"Too little coverage: only {messages} entries published a message");
        Assert.True(large > 100, $"Too little coverage: only {large} large commands were executed");
    }

    [Theory]
    [MemberData(nameof(RegressionSeedsWithoutFileFaults))]
    public void Regression_seed_passes_without_file_faults(ulong seed, string bug) => Replay(seed, bug, Faults.OfFiles);

    [Theory]
    [MemberData(nameof(RegressionSeeds))]
    public void Regression_seed_passes_with_file_faults(ulong seed, string bug) => Replay(seed, bug, Faults.None);

    [Theory]
    [InlineData(3)]
    [InlineData(1_000_003)]
    public void The_same_seed_gives_the_same_run(ulong seed)
    {
        var first = Schedules.Create(seed);
        var second = Schedules.Create(seed, recordsLines: true);
        Schedules.Run(first);
        Schedules.Run(second);

        Assert.Equal(first.Trace.Hash, second.Trace.Hash);
        Assert.Equal(first.Timeline.Steps, second.Timeline.Steps);
        Assert.NotEmpty(second.Trace.Lines);
    }

    /// <summary>String hash codes differ between processes, so this test detects any order that depends on them.</summary>
    [Fact]
    public void The_same_seed_gives_the_same_run_in_another_process()
    {
        var local = Schedules.Create(3);
        Schedules.Run(local);

        var (_, output) = ChildProcess.TryRun(ServerBuild.DotNet, typeof(SeedTests).Assembly.Location, "--seed", "3");

        Assert.Contains($"{local.Timeline.Steps} steps", output, StringComparison.Ordinal);
        Assert.Contains($"hash {local.Trace.Hash:x16}", output, StringComparison.Ordinal);
    }

    private static void Replay(ulong seed, string bug, Faults without)
    {
        var failure = Schedules.Run(Schedules.Create(seed, new() { Without = without }));

        Assert.True(failure is null, failure is null ? bug : Schedules.Describe(seed, failure, new() { Without = without }));
    }
}
