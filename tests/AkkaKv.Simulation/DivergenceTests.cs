using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Rule R25: a replica that applies the log differently is detected, serves nothing, and is repaired.</summary>
public sealed class DivergenceTests
{
    private const int Leader = 0;
    private const int Follower = 1;

    [HeavyFact]
    public void A_diverged_replica_is_repaired_under_random_faults()
    {
        var (alarms, repairs, spread) = (0, 0, 0);
        var schedules = 0;
        foreach (var seed in LongRun.Seeds(2_500_001, 30, 100, IsCovered))
        {
            schedules++;
            var cluster = new SimulatedCluster(seed, change: WithCorruption);
            var failure = Schedules.Run(cluster);

            // A copy of the wrong state gets a vote when its server restarts, which is a documented limit of the rule.
            if (cluster.Corruption.HasSpread) spread++;
            else Assert.True(failure is null, $"seed {seed}: {failure}");
            (alarms, repairs) = (alarms + cluster.Corruption.Alarms, repairs + cluster.Corruption.Repairs);
        }

        Assert.True(IsCovered(), $"{schedules} schedules, {alarms} alarms, {repairs} repairs, {spread} spread");

        bool IsCovered() => repairs > schedules / 2 && spread < schedules / 10;
    }

    [Theory]
    [InlineData(Leader, ReadMode.Lease)]
    [InlineData(Follower, ReadMode.Lease)]
    [InlineData(Leader, ReadMode.ReadIndex)]
    [InlineData(Follower, ReadMode.ReadIndex)]
    public void A_diverged_replica_in_an_idle_cluster_serves_nothing_until_it_is_repaired(int victim, ReadMode reads)
    {
        var driver = Begin(ScenarioPlan() with { ReadMode = reads });
        driver.Filter = static envelope => envelope.Message is Message.RequestSnapshot ? Delivery.Lost : Delivery.Normal;

        Diverge(driver, victim);
        var (read, write) = (driver.Get(victim), driver.Put(victim));
        driver.Run(1_000);

        Assert.Equal((ReplyStatus.Diverged, ReplyStatus.Diverged), (read.Refusal, write.Refusal));
        Assert.Equal(driver.Servers[victim].Id, Assert.Single(StatusOf(driver, 2).DivergedPeers));
        Assert.True(StatusOf(driver, 2).Ready);

        driver.Filter = static _ => Delivery.Normal;
        driver.RunUntil(() => StatusOf(driver, victim).Ready, "the replica is repaired");
        Assert.Equal(1, driver.Cluster.Corruption.Repairs);
        driver.Finish();
    }

    [Fact]
    public void A_repair_keeps_the_log_and_survives_a_restart()
    {
        var driver = Begin(ScenarioPlan() with { EntriesPerSnapshot = 1 });
        var victim = driver.Servers[Follower];
        driver.Filter = static envelope => envelope.Message is Message.SnapshotChunk ? Delivery.Held : Delivery.Normal;
        Diverge(driver, Follower);
        driver.RunUntil(() => driver.Held.Count > 0, "a snapshot is sent");

        // With the third server gone, these writes are committed by the diverged replica's vote.
        driver.Kill(2);
        for (var i = 0; i < 5; i++) Write(driver, Leader);
        var acknowledged = victim.Durable!.Last;
        driver.Filter = static _ => Delivery.Normal;
        driver.RunUntil(() => driver.Cluster.Corruption.Repairs == 1, "the replica is repaired");
        driver.Kill(Follower);
        victim.Start();

        Assert.True(victim.Durable.Holds(acknowledged));
        Assert.False(StateCorruption.IsIn(victim.Replica!.State));
        driver.Finish();
        Assert.Equal(1, driver.Cluster.Corruption.Alarms);
    }

    [Fact]
    public void While_builds_differ_a_repair_waits_for_the_operator()
    {
        var driver = Begin(ScenarioPlan() with { EntriesPerSnapshot = 1 }, static servers => servers[2].Build = 2);
        var victim = driver.Servers[Follower];

        Diverge(driver, Follower);
        driver.Run(10_000);
        Assert.Equal(Divergence.Detected, StatusOf(driver, Follower).Divergence);

        driver.Kill(Follower);
        victim.RepairsAcrossBuilds = true;
        victim.Start();
        Assert.True(StateCorruption.IsIn(victim.Replica!.State));
        driver.RunUntil(() => driver.Cluster.Corruption.Repairs == 1, "the replica is repaired");
        driver.Finish();
    }

    [Fact]
    public void A_leader_whose_replica_stays_diverged_steps_down_and_proposes_nothing()
    {
        var driver = Begin(ScenarioPlan(), static servers => servers[2].Build = 2);
        Diverge(driver, Leader);
        var state = driver.Servers[Leader].Replica!.State;
        var keyspace = MutantCatalog.DatabasesOf(state).First;
        keyspace.Write(keyspace.LookupForWrite("expired"u8, state.Timestamp), "wrong"u8, null, state.AppliedIndex, state.Timestamp + 1);
        var visible = driver.Cluster.Checks.Visible;

        driver.RunUntil(() => driver.Servers[Leader].Leader!.Phase == LeaderPhase.Dormant, "the leader steps down", 10_000);

        Assert.Equal(visible, driver.Cluster.Checks.Visible);
    }

    [Fact]
    public void Empty_storage_is_not_filled_from_a_diverged_leader()
    {
        var driver = Begin(ScenarioPlan(servers: 5), static servers => servers[2].Build = 2);
        Diverge(driver, Leader);

        driver.LoseDisk(4);
        driver.RunUntil(() => StatusOf(driver, 4).Ready, "the empty storage is seeded");

        Assert.False(driver.Cluster.Corruption.HasSpread);
    }

    [Fact]
    public void Without_a_majority_the_alarm_is_raised_and_nothing_changes()
    {
        var driver = Begin(ScenarioPlan());
        driver.Kill(2);
        driver.Cluster.Corruption.Corrupt(driver.Servers[Leader]);
        Write(driver, Follower);

        driver.RunUntil(
            () => StatusOf(driver, Leader).IsChecksumDisputed && StatusOf(driver, Follower).IsChecksumDisputed, "both raise the alarm");
        driver.Run(3_000);
        Assert.True(StatusOf(driver, Leader).Ready && StatusOf(driver, Follower).Ready);
        Assert.Equal(0, driver.Cluster.Corruption.Alarms);

        driver.Servers[2].Start();
        driver.RunUntil(() => driver.Cluster.Corruption.Repairs == 1, "the third server decides");
        Assert.False(StatusOf(driver, Follower).IsChecksumDisputed);
        driver.Finish();
    }

    [Fact]
    public void A_copy_of_the_wrong_state_does_not_outvote_the_correct_one()
    {
        var driver = Begin(ScenarioPlan() with { EntriesPerSnapshot = 1 });
        driver.Kill(2);
        driver.Cluster.Corruption.Corrupt(driver.Servers[Leader]);
        Write(driver, Follower);
        driver.Run(100);

        driver.LoseDisk(2);
        driver.RunUntil(() => StatusOf(driver, 2).Ready, "the empty storage is seeded");
        driver.Run(3_000);

        Assert.True(driver.Cluster.Corruption is { HasSpread: true, IsDisputed: true, Alarms: 0 });
    }

    [Fact]
    public void Mutant_that_trusts_a_single_checksum_is_caught()
    {
        var driver = Begin(ScenarioPlan(), mutant: new Mutant("one checksum decides") { Rules = static (_, _) => new SingleVoteRules() });

        var failure = Assert.Throws<SafetyViolationException>(() => Diverge(driver, Leader));

        Assert.StartsWith("I11:", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Mutant_that_publishes_no_checksum_is_caught()
    {
        var mutant = new Mutant("no checksum is published")
        {
            Tamper = static () => static sent => sent.Message is Message.Heartbeat { Checksums: { } round } heartbeat
                ? sent with { Message = heartbeat with { Checksums = round with { Agreed = null } } }
                : sent,
        };
        var cluster = new SimulatedCluster(1, mutant, change: static plan => WithCorruption(plan) with { Faults = Faults.None });

        var failure = Schedules.Run(cluster);

        Assert.Contains("the wrong state is replaced", Assert.IsType<SafetyViolationException>(failure).Message, StringComparison.Ordinal);
    }

    /// <summary>Clients must not notice the corruption. It changes the size of the data, so there is no memory limit.</summary>
    private static Plan WithCorruption(Plan plan) =>
        plan with { IsCurrentLevel = true, EvictionPolicy = default, CorruptedAt = 5 + (plan.Steps % 20) };

    private static Plan ScenarioPlan(int servers = 3) => Plan.ForScenario(servers) with { IsCurrentLevel = true };

    private static ScenarioDriver Begin(Plan plan, Action<SimulatedServer[]>? configure = null, Mutant? mutant = null)
    {
        var driver = new ScenarioDriver(mutant ?? Mutant.None, plan);
        configure?.Invoke(driver.Servers);
        driver.Begin(Leader);
        driver.RunUntil(() => driver.Servers.All(static server => server.Replica!.State.Checksum is not null), "checksums are enabled");
        driver.Run(100);
        return driver;
    }

    /// <summary>Corrupts a replica and waits for detection, which takes one more entry and a few heartbeats.</summary>
    private static void Diverge(ScenarioDriver driver, int victim)
    {
        driver.Cluster.Corruption.Corrupt(driver.Servers[victim]);
        Write(driver, 2);
        driver.RunUntil(() => StatusOf(driver, victim).Divergence != Divergence.None, "the divergence is detected", millisecondsMax: 200);
    }

    private static void Write(ScenarioDriver driver, int ordinal)
    {
        var write = driver.Put(ordinal);
        driver.RunUntil(() => write.HasResult, "the write is committed");
    }

    private static ReplicaStatus StatusOf(ScenarioDriver driver, int ordinal) => driver.Servers[ordinal].Replica!.Status;

    private sealed class SingleVoteRules : StoreRules
    {
        public override bool IsChecksumAgreed(ReplicaSet votes, Quorum quorum) => !votes.IsEmpty;
    }
}
