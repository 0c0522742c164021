using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;
using static AkkaKv.Simulation.Scenarios.SlowServerScenarios;

namespace AkkaKv.Simulation;

/// <summary>One slow or distant server does not delay writes (R10, R18), and each rule for that is needed.</summary>
public sealed class SlowServerTests
{
    /// <summary>For each flaw, a scenario that the product passes, and the start of the message with which the mutant fails it.</summary>
    private static readonly Dictionary<TimingFlaw, (Action<StoreRules> Scenario, string Failure)> Cases = new()
    {
        [TimingFlaw.ToleratesAnyLateness] = (static rules => DistantFollower(rules, Light, roundTrip: 40), "writes take"),
        [TimingFlaw.ToleratesNoLateness] = (static rules => BusyMachine(rules, Light, 30_000), "all servers hold leases"),
        [TimingFlaw.IgnoresMajorityTime] = (SharedDisk, "all servers hold leases"),
        [TimingFlaw.IgnoresEntrySize] = (LargeEntries, "all servers hold leases"),
        [TimingFlaw.ReadmitsLateReplicas] = (static rules => SlowDisk(rules, Light, ordinal: 2, 15), "the sick server is readmitted"),
        [TimingFlaw.ReadmitsDistantReplicas] = (DistantFollowerInIdleCluster, "the distant follower is readmitted"),
        [TimingFlaw.ForgetsLatenessOnReadmission] = (SlowDiskInIdleCluster, "writes take"),
        [TimingFlaw.ThrottlesForAnyReplica] = (FollowerThatDoesNotGain, "writes take"),
        [TimingFlaw.NeverThrottles] = (FollowerThatDoesNotGain, "writes are not throttled"),
        [TimingFlaw.IgnoresRoundTrip] = (static rules => LongLinks(rules, roundTrip: 100, ordinal: 0), "a write takes"),
        [TimingFlaw.AlwaysWidensWindow] = (static rules => BatchesOnFastNetwork(rules, syncMilliseconds: 20), "an entry has"),
    };

    public static TheoryData<string> Flaws => [.. Enum.GetNames<TimingFlaw>()];

    [Theory]
    [MemberData(nameof(Flaws))]
    public void Product_passes_the_scenario_that_catches_the_mutant(string name)
    {
        var flaw = Enum.Parse<TimingFlaw>(name);
        var (scenario, failure) = Cases[flaw];
        scenario(StoreRules.Default);

        var caught = Assert.Throws<ScenarioFailedException>(() => scenario(new TimingMutant(flaw)));

        Assert.StartsWith(failure, caught.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 30)]
    [InlineData(false, 300)]
    [InlineData(true, 30)]
    public void Follower_with_a_slow_disk_delays_no_write_after_a_second(bool isLoadHeavy, double syncMilliseconds) =>
        SlowDisk(StoreRules.Default, isLoadHeavy ? Heavy : Light, ordinal: 2, syncMilliseconds);

    [Theory]
    [InlineData(15)]
    [InlineData(100)]
    public void Leader_with_a_slow_disk_delays_no_write_of_a_follower_after_a_second(double syncMilliseconds) =>
        SlowDisk(StoreRules.Default, Light with { Ordinal = 1 }, ordinal: 0, syncMilliseconds);

    [Theory]
    [InlineData(false, 80)]
    [InlineData(true, 5)]
    public void Distant_follower_delays_no_write_after_a_second(bool isLoadHeavy, double roundTrip) =>
        DistantFollower(StoreRules.Default, isLoadHeavy ? Heavy : Light, roundTrip);

    [Fact]
    public void Stuttering_follower_stays_suspended() => StutteringFollower(StoreRules.Default);

    [Fact]
    public void Slow_disk_keeps_its_lease_when_received_entries_count() => SlowDiskWithCountReceived(StoreRules.Default);

    [Fact]
    public void Servers_on_a_busy_machine_keep_their_leases_under_heavy_load() => BusyMachine(StoreRules.Default, Heavy, 5_000);

    [Theory]
    [InlineData(30, 0)]
    [InlineData(100, 1)]
    public void Concurrent_writes_on_long_links_do_not_wait_for_each_other(double roundTrip, int ordinal) =>
        LongLinks(StoreRules.Default, roundTrip, ordinal);

    [Fact]
    public void Fast_network_and_fast_disks_get_large_batches() => BatchesOnFastNetwork(StoreRules.Default, syncMilliseconds: 1);
}
