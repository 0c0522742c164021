using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Scripts;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Rule R25: a replica that applies the log differently is detected, serves nothing, and is repaired.</summary>
public sealed class DivergenceTests
{
    private const int ScheduleCount = 100;
    private const int Leader = 0;
    private const int Follower = 1;

    [Fact]
    public void A_diverged_replica_is_repaired_under_random_faults()
    {
        var (alarms, repairs, spread) = (0, 0, 0);
        for (ulong seed = 2_500_001; seed <= 2_500_000 + ScheduleCount; seed++)
        {
            var cluster = new SimulatedCluster(seed, change: WithCorruption);
            var failure = Schedules.Run(cluster);

            // A copy of the wrong state gets a vote when its server restarts, which is a documented limit of the rule.
            if (cluster.Corruption.HasSpread) spread++;
            else Assert.True(failure is null, $"seed {seed}: {failure}");
            (alarms, repairs) = (alarms + cluster.Corruption.Alarms, repairs + cluster.Corruption.Repairs);
        }

        Assert.True(repairs > ScheduleCount / 2 && spread < ScheduleCount / 10, $"{alarms} alarms, {repairs} repairs, {spread} spread");
    }

    [Theory]
    [InlineData(Leader, ReadMode.Lease)]
    [InlineData(Follower, ReadMode.Lease)]
    [InlineData(Leader, ReadMode.ReadIndex)]
    [InlineData(Follower, ReadMode.ReadIndex)]
    public void A_diverged_replica_in_an_idle_cluster_serves_nothing_until_it_is_repaired(int victim, ReadMode reads)
    {
        var stage = Begin(Scripted() with { ReadMode = reads });
        stage.Filter = static envelope => envelope.Message is Message.RequestSnapshot ? Delivery.Lost : Delivery.Normal;

        Diverge(stage, victim);
        var (read, write) = (stage.Get(victim), stage.Put(victim));
        stage.Run(1_000);

        Assert.Equal((ReplyStatus.Diverged, ReplyStatus.Diverged), (read.Refusal, write.Refusal));
        Assert.Equal(stage.Servers[victim].Id, Assert.Single(StatusOf(stage, 2).DivergedPeers));
        Assert.True(StatusOf(stage, 2).Ready);

        stage.Filter = static _ => Delivery.Normal;
        stage.RunUntil(() => StatusOf(stage, victim).Ready, "the replica is repaired");
        Assert.Equal(1, stage.Cluster.Corruption.Repairs);
        stage.Finish();
    }

    [Fact]
    public void A_repair_keeps_the_log_and_survives_a_restart()
    {
        var stage = Begin(Scripted() with { EntriesPerSnapshot = 1 });
        var victim = stage.Servers[Follower];
        stage.Filter = static envelope => envelope.Message is Message.SnapshotChunk ? Delivery.Held : Delivery.Normal;
        Diverge(stage, Follower);
        stage.RunUntil(() => stage.Held.Count > 0, "a snapshot is sent");

        // With the third server gone, these writes are committed by the diverged replica's vote.
        stage.Kill(2);
        for (var i = 0; i < 5; i++) Write(stage, Leader);
        var acknowledged = victim.Durable!.Last;
        stage.Filter = static _ => Delivery.Normal;
        stage.RunUntil(() => stage.Cluster.Corruption.Repairs == 1, "the replica is repaired");
        stage.Kill(Follower);
        victim.Start();

        Assert.True(victim.Durable.Holds(acknowledged));
        Assert.False(StateCorruption.IsIn(victim.Replica!.State));
        stage.Finish();
        Assert.Equal(1, stage.Cluster.Corruption.Alarms);
    }

    [Fact]
    public void While_builds_differ_a_repair_waits_for_the_operator()
    {
        var stage = Begin(Scripted() with { EntriesPerSnapshot = 1 }, static servers => servers[2].Build = 2);
        var victim = stage.Servers[Follower];

        Diverge(stage, Follower);
        stage.Run(10_000);
        Assert.Equal(Divergence.Detected, StatusOf(stage, Follower).Divergence);

        stage.Kill(Follower);
        victim.RepairsAcrossBuilds = true;
        victim.Start();
        Assert.True(StateCorruption.IsIn(victim.Replica!.State));
        stage.RunUntil(() => stage.Cluster.Corruption.Repairs == 1, "the replica is repaired");
        stage.Finish();
    }

    [Fact]
    public void A_leader_whose_replica_stays_diverged_steps_down_and_proposes_nothing()
    {
        var stage = Begin(Scripted(), static servers => servers[2].Build = 2);
        Diverge(stage, Leader);
        var state = stage.Servers[Leader].Replica!.State;
        var store = MutantCatalog.DatabasesOf(state).First;
        store.Write(store.LookupForWrite("expired"u8, state.Timestamp), "wrong"u8, null, state.AppliedIndex, state.Timestamp + 1);
        var visible = stage.Cluster.Checks.Visible;

        stage.RunUntil(() => stage.Servers[Leader].Leader is null, "the leader steps down", millisecondsMax: 10_000);

        Assert.Equal(visible, stage.Cluster.Checks.Visible);
    }

    [Fact]
    public void An_empty_store_is_not_filled_from_a_diverged_leader()
    {
        var stage = Begin(Scripted(servers: 5), static servers => servers[2].Build = 2);
        Diverge(stage, Leader);

        stage.LoseDisk(4);
        stage.RunUntil(() => StatusOf(stage, 4).Ready, "the empty store is filled");

        Assert.False(stage.Cluster.Corruption.HasSpread);
    }

    [Fact]
    public void Without_a_majority_the_alarm_is_raised_and_nothing_changes()
    {
        var stage = Begin(Scripted());
        stage.Kill(2);
        stage.Cluster.Corruption.Corrupt(stage.Servers[Leader]);
        Write(stage, Follower);

        stage.RunUntil(
            () => StatusOf(stage, Leader).IsChecksumDisputed && StatusOf(stage, Follower).IsChecksumDisputed, "both raise the alarm");
        stage.Run(3_000);
        Assert.True(StatusOf(stage, Leader).Ready && StatusOf(stage, Follower).Ready);
        Assert.Equal(0, stage.Cluster.Corruption.Alarms);

        stage.Servers[2].Start();
        stage.RunUntil(() => stage.Cluster.Corruption.Repairs == 1, "the third server decides");
        Assert.False(StatusOf(stage, Follower).IsChecksumDisputed);
        stage.Finish();
    }

    [Fact]
    public void A_copy_of_the_wrong_state_does_not_outvote_the_correct_one()
    {
        var stage = Begin(Scripted() with { EntriesPerSnapshot = 1 });
        stage.Kill(2);
        stage.Cluster.Corruption.Corrupt(stage.Servers[Leader]);
        Write(stage, Follower);
        stage.Run(100);

        stage.LoseDisk(2);
        stage.RunUntil(() => StatusOf(stage, 2).Ready, "the empty store is filled");
        stage.Run(3_000);

        Assert.True(stage.Cluster.Corruption is { HasSpread: true, IsDisputed: true, Alarms: 0 });
    }

    [Fact]
    public void Mutant_that_trusts_a_single_checksum_is_caught()
    {
        var stage = Begin(Scripted(), mutant: new Lie("one checksum decides") { Rules = static (_, _) => new SingleVoteRules() });

        var failure = Assert.Throws<SafetyViolationException>(() => Diverge(stage, Leader));

        Assert.StartsWith("I11:", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Mutant_that_publishes_no_checksum_is_caught()
    {
        var mutant = new Lie("no checksum is published")
        {
            Tamper = static () => static sent => sent.Message is Message.Heartbeat { Checksums: { } round } heartbeat
                ? sent with { Message = heartbeat with { Checksums = round with { Agreed = null } } }
                : sent,
        };
        var cluster = new SimulatedCluster(1, mutant, change: static plan => WithCorruption(plan) with { Faults = Faults.None });

        var failure = Schedules.Run(cluster);

        Assert.Contains("the wrong state is replaced", Assert.IsType<SafetyViolationException>(failure).Message, StringComparison.Ordinal);
    }

    private static Plan WithCorruption(Plan plan) => plan with { IsCurrentLevel = true, CorruptedAt = 5 + (plan.Steps % 20) };

    private static Plan Scripted(int servers = 3) => Plan.Scripted(servers) with { IsCurrentLevel = true };

    private static ScenarioDriver Begin(Plan plan, Action<SimulatedServer[]>? configure = null, Lie? mutant = null)
    {
        var stage = new ScenarioDriver(mutant ?? Lie.None, plan);
        configure?.Invoke(stage.Servers);
        stage.Begin(Leader);
        stage.RunUntil(() => stage.Servers.All(static server => server.Replica!.State.Checksum is not null), "checksums are kept");
        stage.Run(100);
        return stage;
    }

    /// <summary>Corrupts a replica. One more entry is enough for detection within a few heartbeats.</summary>
    private static void Diverge(ScenarioDriver stage, int victim)
    {
        stage.Cluster.Corruption.Corrupt(stage.Servers[victim]);
        Write(stage, 2);
        stage.RunUntil(() => StatusOf(stage, victim).Divergence != Divergence.None, "the divergence is detected", millisecondsMax: 200);
    }

    private static void Write(ScenarioDriver stage, int slot)
    {
        var write = stage.Put(slot);
        stage.RunUntil(() => write.HasResult, "the write is committed");
    }

    private static ReplicaStatus StatusOf(ScenarioDriver stage, int slot) => stage.Servers[slot].Replica!.Status;

    private sealed class SingleVoteRules : ProtocolRules
    {
        public override bool IsChecksumAgreed(int votes, int replicas) => votes > 0;
    }
}
