using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>
/// Hand-written scenarios for situations that random schedules rarely reach. The product passes each of them. With a mutant, the same
/// scenario must fail with the expected violation.
/// </summary>
public sealed class ScenarioTests
{
    private static readonly Dictionary<string, (Action<ScenarioDriver> Scenario, Plan Plan, string MessagePrefix)> Cases = new()
    {
        ["1 lease counted from the grant"] = (LeaseScenarios.LateGrant, Plan.ForScenario(3), "I6"),
        ["7 best log chosen by length"] = (LeaderScenarios.LongLogOfAnOldEpoch, Plan.ForScenario(3), "I4"),
        ["24 received entries count after a restart"] =
            (LeaseScenarios.EntryInMemoryBeforeARestart, Plan.ForScenario(3) with { CountReceived = true }, "I6"),
        ["3 evidence not later than the anchor"] = (LeaseScenarios.GrantOnOldEvidence, Plan.ForScenario(3), "I6"),
        ["5 commit counts entries of old epochs"] = (LeaderScenarios.Figure8, Figure8Plan, "I4"),
        ["6 best log chosen by latest promise"] = (LeaderScenarios.LatePromiseWithOldLog, Plan.ForScenario(3), "I4"),
        ["identity is written before the log is synced"] = (DiskScenarios.NewStorageAtEveryCall, Plan.ForScenario(3), "r1 refuses"),
        ["11b leader expires leases 5% early"] = (LeaseScenarios.DriftAtTheBound, Plan.ForScenario(3), "I6"),
        ["12 restart forgets the last acknowledgement"] = (LeaseScenarios.TakeoverAfterRestarts, Plan.ForScenario(3), "I6"),
        ["17 uninitialized storage seeded with only a majority"] = (LeaderScenarios.PromiseFromBeforeTheLoss, Plan.ForScenario(5), "I4"),
        ["19 reads confirmed by old heartbeats"] =
            (LeaderScenarios.ReadAtDeposedLeader, Plan.ForScenario(3) with { ReadMode = ReadMode.ReadIndex }, "stale read"),
        ["19b read ids reused after a restart"] =
            (LeaderScenarios.ReadIndexOfEarlierIncarnation, Plan.ForScenario(3) with { ReadMode = ReadMode.ReadIndex }, "stale read"),
        ["21 grant for an earlier incarnation accepted"] =
            (LeaseScenarios.LeaseAfterRestart, Plan.ForScenario(3) with { CountReceived = true }, "I6"),
        ["22 duplicate heartbeats count again"] = (LeaseScenarios.LateRepetition, Plan.ForScenario(3), "I6"),
        ["learners confirm read indexes"] =
            (MembershipScenarios.ReadAtLeaderWithReadReplicas, ChangingPlan(3) with { ReadMode = ReadMode.ReadIndex }, "stale read"),
        ["learners confirm leases"] = (MembershipScenarios.ReadAtLeaderWithReadReplicas, ChangingPlan(3), "I6"),
        ["a takeover counts by the leader's own roster"] = (MembershipScenarios.TakeoverWithStaleRoster, ChangingPlan(3), "I15"),
        ["leaving voters get leases in the joint epoch"] = (MembershipScenarios.TakeoverAfterTheJointEpoch, ChangingPlan(3), "I6"),
        ["a joining server may bootstrap"] = (MembershipScenarios.EmptyStorageAfterAJoin, ChangingPlan(1), "M9"),
        ["an empty server bootstraps without listening"] = (BootstrapScenarios.ClaimedAtTheStart, ChangingPlan(1), "R15: an empty"),
        ["an empty server bootstraps despite a claim"] = (BootstrapScenarios.ClaimedAtTheStart, ChangingPlan(1), "R15: an empty"),
        ["matching ordinals hide a claim"] = (BootstrapScenarios.ReachedWithMatchingOrdinals, GuardedPlan, "R15: an empty"),
        ["bootstrap = off is ignored"] = (BootstrapScenarios.UnreachableWithBootstrapOff, ChangingPlan(1), "R15: an empty"),
        ["a server bootstraps after discarding its data"] = (BootstrapScenarios.DiscardedData, ChangingPlan(1), "R15: an empty"),
        ["the permission of init lingers"] = (BootstrapScenarios.UnreachableWithBootstrapOff, ChangingPlan(1), "R15: an empty"),
        ["a second store never yields"] = (BootstrapScenarios.ClaimedAfterTheBootstrap, ChangingPlan(1), "R15: a second"),
        ["a confirmed store yields"] = (BootstrapScenarios.UnreachableWithBootstrapOff, ChangingPlan(1), "R15: a claim"),
        ["a store yields to a typing error"] =
            (static driver => BootstrapScenarios.TypingError(driver, movesVoter: false), GuardedPlan, "R15: a claim"),
        ["a restart forgets which members have run"] =
            (static driver => BootstrapScenarios.TypingError(driver, movesVoter: true), GuardedPlan, "R15: a claim"),
        ["a moved member is proven at once"] =
            (static driver => BootstrapScenarios.TypingError(driver, movesVoter: true), GuardedPlan, "R15: a claim"),
        ["a store yields to an old roster"] = (BootstrapScenarios.RemovedWhileAMemberWasDown, GuardedPlan, "R15: a claim"),
        ["a server is seeded before it knows the roster"] =
            (BootstrapScenarios.StartedBeforeItIsAdded, GuardedPlan, "M9"),
        ["a new store serves before its first level"] = (FeatureLevelScenarios.ServerDiesAfterTheBootstrap, ChangingPlan(3), "R22: r"),
        ["the first level needs all servers"] = (FeatureLevelScenarios.ServerDiesAfterTheBootstrap, ChangingPlan(3), "R22: a majority"),
        ["every level needs only a majority"] = (FeatureLevelScenarios.UpgradeWhileAServerIsDown, CurrentPlan, "R22: the level"),
        ["a replica that has not replayed its log awaits the first level"] =
            (FeatureLevelScenarios.UpgradeWhileAServerIsDown, CurrentPlan, "R22: the level"),
        ["a replay ends at the first commit index"] = (DiskScenarios.LateCommitAfterARollback, Plan.ForScenario(3), "R24: the messages"),
        ["a stalled transfer never ends"] =
            (static driver => DiskScenarios.TransferIsCutOff(driver, receiverDies: true), Plan.ForScenario(3), "R19: server 1"),
        ["writes do not wait for eviction"] = (CacheScenarios.WritersOutpaceEviction, CacheScenarios.Plan, "R23: the data"),
        ["only origins enforce the memory limit"] = (
            CacheScenarios.ShortCommandsCreateLongValues, CacheScenarios.Plan with { IsCurrentLevel = true, EntriesPerSnapshot = 20 },
            "R23: the data"),
        ["servers do not take turns at eviction's room"] =
            (CacheScenarios.LeadersClientUsesAllRoom, CacheScenarios.Plan with { IsCurrentLevel = true }, "R23: a write of server"),
        ["applying does not wait for memory"] = (HeapScenarios.WritesOutpaceASnapshot, HeapScenarios.Plan, "R23: the share OldVersions"),
        ["a script's live memory includes cached code"] = (CommandMemoryScenarios.ScriptMakesGarbage, CommandMemoryScenarios.Plan, "R18"),
        ["a full store refuses each call of a script"] =
            (CommandMemoryScenarios.ScriptsMoveJobsInAFullStore, CommandMemoryScenarios.Plan, "R18"),
        ["a document is indexed with its server's own memory"] =
            (CommandMemoryScenarios.DocumentNeedsTooMuchMemory, CommandMemoryScenarios.Plan, "R18"),
        ["a compiled script counts as cached"] = (ScriptScenarios.FlushedScriptIsCachedAgain, ScriptScenarios.Plan, "R18"),
        ["resident values evict cold keys"] = (TieringScenarios.ResidentValuesFillTheMemory, TieringScenarios.Plan, "R38: cold keys"),
        ["any server switches tiering"] = (TieringScenarios.MemberReturnsWithoutTiering, TieringScenarios.Plan, "R38: keys were evicted"),
        ["an entry does not wait for a repair"] = (
            static driver => TieringScenarios.EachServerHasAnotherDamagedValue(driver, isOneWrite: true), TieringScenarios.Plan,
            "R38: intact copies"),
        ["withdrawn requests keep waiting"] =
            (CacheScenarios.WaitingClientsDisconnect, CacheScenarios.Plan with { IsCurrentLevel = true }, "R27: a withdrawn"),
        ["servers do not share their reads"] = (CacheScenarios.SessionsAreReadAtAFollower, CacheScenarios.Plan, "R23: session"),
        ["snapshots do not store the time of scripts"] = (
            ClockScenarios.RestartAfterAScriptReadTheTime, Plan.ForScenario(3) with { IsCurrentLevel = true, EntriesPerSnapshot = 3 },
            "I5"),
        ["a staging commit depends on which empty databases exist"] = (
            StagingScenarios.RestartWhileAnEmptyDatabaseIsStaged,
            Plan.ForScenario(3) with { IsCurrentLevel = true, EntriesPerSnapshot = 3 },
            "I5: r1 and the visible log disagree: they differ in their removal history"),
        ["replicas do not report the primary"] =
            (PrimaryScenarios.LeaderMovesAndPrimaryDies, CurrentPlan, "R33: after a change"),
        ["a paused leader replaces the primary"] =
            (PrimaryScenarios.AllServersPause, CurrentPlan, "R33: after a pause"),
        ["a step of the clocks counts at once"] = (ClockScenarios.AllClocksJumpDuringAFailover, CurrentPlan, "I10"),
        ["requests pass before the lead of the time is logged"] =
            (ClockScenarios.AllClocksAreCorrected, CurrentPlan with { EntriesPerSnapshot = 3 }, "R14: an expiry"),
        ["snapshots do not store the lead of the time"] =
            (ClockScenarios.AllClocksAreCorrected, CurrentPlan with { EntriesPerSnapshot = 3 }, "I5"),
        ["promises count after the deadline"] = (ClockScenarios.LeaderPausesAfterAllServersRestarted, Plan.ForScenario(3), "I10"),
        ["a hand-over ignores which servers answer the singleton"] = (LeaderScenarios.SingletonBehindACutLink, Plan.ForScenario(3), "I13"),
        ["a recent promise does not count as being led"] = (LeaderScenarios.SlowAdoption, Plan.ForScenario(3), "I13"),
        [StandbyMutants.NoVotes] = (LeaderScenarios.LeaderDiesWithTheSingleton, Plan.ForScenario(3), "I12"),
    };

    /// <summary>A plan with one entry per message, as in figure 8 of the Raft paper.</summary>
    private static Plan Figure8Plan => Plan.ForScenario(5) with { MessageBytes = 1 };

    private static Plan CurrentPlan => Plan.ForScenario(3) with { IsCurrentLevel = true };

    private static Plan GuardedPlan => ChangingPlan(1) with { Bootstrap = BootstrapMode.Automatic };

    /// <summary>Returns whether a scenario covers the mutant.</summary>
    internal static bool HasScenario(Mutant mutant) => Cases.ContainsKey(mutant.Name);

    [Fact]
    public void Lease_counted_from_its_grant_is_caught() => AssertCaught("1 lease counted from the grant");

    [Fact]
    public void Clock_readings_from_before_a_pause_are_caught() => AssertCaught("promises count after the deadline");

    [Theory]
    [InlineData("a step of the clocks counts at once")]
    [InlineData("requests pass before the lead of the time is logged")]
    [InlineData("snapshots do not store the lead of the time")]
    public void Wrong_handling_of_clocks_that_are_corrected_is_caught(string mutant) => AssertCaught(mutant);

    [Fact]
    public void Time_of_scripts_that_a_restart_forgets_is_caught() => AssertCaught("snapshots do not store the time of scripts");

    [Fact]
    public void Staging_commit_that_a_restart_changes_is_caught() =>
        AssertCaught("a staging commit depends on which empty databases exist");

    [Fact]
    public void Primary_that_follows_the_leader_is_caught() => AssertCaught("replicas do not report the primary");

    [Fact]
    public void Primary_that_moves_after_a_pause_of_all_servers_is_caught() => AssertCaught("a paused leader replaces the primary");

    [Fact]
    public void Choosing_the_best_log_by_length_is_caught() => AssertCaught("7 best log chosen by length");

    [Fact]
    public void Counting_entries_in_memory_after_a_restart_is_caught() => AssertCaught("24 received entries count after a restart");

    [Fact]
    public void Lease_granted_on_old_evidence_is_caught() => AssertCaught("3 evidence not later than the anchor");

    [Fact]
    public void Counting_an_entry_of_an_old_epoch_is_caught_in_Raft_figure_8() => AssertCaught("5 commit counts entries of old epochs");

    [Fact]
    public void Old_entry_survives_figure_8_when_a_barrier_after_it_reaches_a_majority() =>
        Run(Mutant.None, LeaderScenarios.Figure8WithBarrier, Figure8Plan);

    [Fact]
    public void Choosing_the_best_log_by_promise_is_caught() => AssertCaught("6 best log chosen by latest promise");

    [Fact]
    public void Lease_wait_that_is_five_percent_too_short_is_caught_at_maximum_clock_drift() =>
        AssertCaught("11b leader expires leases 5% early");

    [Fact]
    public void Restart_that_forgets_the_last_acknowledgement_is_caught() => AssertCaught("12 restart forgets the last acknowledgement");

    [Fact]
    public void Seeding_uninitialized_storage_with_only_a_majority_of_promises_is_caught() =>
        AssertCaught("17 uninitialized storage seeded with only a majority");

    [Fact]
    public void Read_confirmed_by_earlier_heartbeats_is_caught() => AssertCaught("19 reads confirmed by old heartbeats");

    [Fact]
    public void Read_that_uses_the_read_index_of_an_earlier_incarnation_is_caught() =>
        AssertCaught("19b read ids reused after a restart");

    /// <summary>
    /// With durable acknowledgements, a lease that survives a restart is harmless, because its holder's log survives too (see the mutants
    /// in docs/internals/hazards.md). This test therefore uses option R, where it is unsafe.
    /// </summary>
    [Fact]
    public void Lease_that_survives_a_restart_is_caught_when_received_entries_count() =>
        AssertCaught("21 grant for an earlier incarnation accepted");

    /// <summary>
    /// Without option R, mutant 21 is unsafe if a duplicate heartbeat arrives after the leader considers the lease expired.
    /// </summary>
    [Fact]
    public void Late_grant_for_an_earlier_incarnation_is_caught() =>
        AssertCaught("21 grant for an earlier incarnation accepted", LeaseScenarios.LateGrantAfterRestart, Plan.ForScenario(3), "I6");

    [Fact]
    public void Duplicate_heartbeat_that_restarts_a_lease_is_caught() => AssertCaught("22 duplicate heartbeats count again");

    [Fact]
    public void Identity_written_before_the_log_is_synced_is_caught() =>
        AssertCaught("identity is written before the log is synced");

    [Fact]
    public void Storage_rolled_back_within_the_same_epoch_does_not_vote() =>
        Run(Mutant.None, DiskScenarios.BackupOfTheSameEpoch, Plan.ForScenario(3));

    [Fact]
    public void Storage_rolled_back_to_an_older_epoch_does_not_vote() =>
        Run(Mutant.None, DiskScenarios.BackupOfAnOlderEpoch, Plan.ForScenario(3));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copy_of_replaced_storage_is_rejected(bool leads) =>
        Run(Mutant.None, driver => DiskScenarios.CopyFromBeforeTheLoss(driver, leads), Plan.ForScenario(3));

    [Fact]
    public void Deposing_a_leader_before_its_first_heartbeat_is_caught() => AssertCaught("a recent promise does not count as being led");

    [Theory]
    [InlineData("learners confirm read indexes")]
    [InlineData("learners confirm leases")]
    [InlineData("a takeover counts by the leader's own roster")]
    [InlineData("leaving voters get leases in the joint epoch")]
    [InlineData("a joining server may bootstrap")]
    [InlineData("a server is seeded before it knows the roster")]
    public void Broken_roster_rule_is_caught(string mutant) => AssertCaught(mutant);

    [Theory]
    [InlineData("an empty server bootstraps without listening")]
    [InlineData("an empty server bootstraps despite a claim")]
    [InlineData("matching ordinals hide a claim")]
    [InlineData("bootstrap = off is ignored")]
    [InlineData("a server bootstraps after discarding its data")]
    [InlineData("the permission of init lingers")]
    [InlineData("a second store never yields")]
    [InlineData("a confirmed store yields")]
    [InlineData("a store yields to a typing error")]
    [InlineData("a moved member is proven at once")]
    [InlineData("a store yields to an old roster")]
    [InlineData("a restart forgets which members have run")]
    public void Broken_guard_against_a_second_store_is_caught(string mutant) => AssertCaught(mutant);

    [Theory]
    [InlineData("writes do not wait for eviction")]
    [InlineData("only origins enforce the memory limit")]
    [InlineData("servers do not take turns at eviction's room")]
    [InlineData("servers do not share their reads")]
    [InlineData("withdrawn requests keep waiting")]
    public void Broken_eviction_rule_is_caught(string mutant) => AssertCaught(mutant);

    [HeavyTheory]
    [InlineData("resident values evict cold keys")]
    [InlineData("any server switches tiering")]
    [InlineData("an entry does not wait for a repair")]
    public void Broken_tiering_rule_is_caught(string mutant) => AssertCaught(mutant);

    [HeavyTheory]
    [InlineData("a script's live memory includes cached code")]
    [InlineData("a full store refuses each call of a script")]
    [InlineData("a document is indexed with its server's own memory")]
    public void Memory_limit_that_differs_between_replicas_is_caught(string mutant) => AssertCaught(mutant);

    [Fact]
    public void Load_that_depends_on_what_a_server_has_compiled_is_caught() => AssertCaught("a compiled script counts as cached");

    [Fact]
    public void Old_versions_beyond_their_share_are_caught() => AssertCaught("applying does not wait for memory");

    [Fact]
    public void Clients_beyond_their_share_are_caught() => AssertCaught(
        "applying does not wait for memory", HeapScenarios.DataOutpacesTheEvictionOfClients, HeapScenarios.Plan, "R23: the share Clients");

    [Fact]
    public void Second_store_with_matching_ordinals_yields() =>
        AssertCaught("matching ordinals hide a claim", BootstrapScenarios.ClaimedLateWithMatchingOrdinals, GuardedPlan, "R15: a second");

    [Fact]
    public void Cluster_of_the_same_servers_only_delays_a_bootstrap_and_stops_no_store() => Run(
        Mutant.None, BootstrapScenarios.TwoUnconfirmedStoresOfTheSameServers,
        Plan.ForScenario(3) with { Bootstrap = BootstrapMode.Automatic });

    [Fact]
    public void Voter_that_is_moved_to_a_mistyped_address_stops_no_store() => AssertCaught(
        "a store yields to a typing error", static driver => BootstrapScenarios.TypingError(driver, movesVoter: true), GuardedPlan,
        "R15: a claim");

    [Fact]
    public void Emptied_read_replica_yields_to_a_member_without_a_majority() =>
        AssertCaught("a second store never yields", BootstrapScenarios.ReadReplicaAfterAPowerFailure, GuardedPlan, "R15: a second");

    [Theory]
    [InlineData("a new store serves before its first level")]
    [InlineData("the first level needs all servers")]
    [InlineData("every level needs only a majority")]
    [InlineData("a replica that has not replayed its log awaits the first level")]
    public void Broken_rule_for_the_first_feature_level_is_caught(string mutant) => AssertCaught(mutant);

    [Fact]
    public void Upgraded_server_serves_under_a_leader_that_sets_no_first_level() =>
        Run(Mutant.None, FeatureLevelScenarios.UpgradedFollowerOfAnOldLeader, Plan.ForScenario(3));

    [Fact]
    public void Store_with_data_at_the_initial_level_is_upgraded_by_a_majority() =>
        Run(Mutant.None, FeatureLevelScenarios.UpgradeFromTheInitialLevel, Plan.ForScenario(3));

    [Fact]
    public void Servers_continue_when_each_of_three_writes_needs_another_damaged_value() => Run(
        Mutant.None, static driver => TieringScenarios.EachServerHasAnotherDamagedValue(driver, isOneWrite: false), TieringScenarios.Plan);

    [Fact]
    public void Damage_is_repaired_while_a_server_is_down() =>
        Run(Mutant.None, TieringScenarios.DamageWhileAServerIsDown, TieringScenarios.Plan);

    [Fact]
    public void Damaged_value_is_repaired_after_its_key_has_got_another_expiry() =>
        Run(Mutant.None, TieringScenarios.DamagedValueGetsAnotherExpiry, TieringScenarios.Plan);

    [Fact]
    public void Standby_that_gets_no_votes_is_caught() => AssertCaught(StandbyMutants.NoVotes);

    [Fact]
    public void Hand_over_that_cuts_a_server_off_is_caught() => AssertCaught("a hand-over ignores which servers answer the singleton");

    [Fact]
    public void Lost_disk_does_not_let_a_stale_leader_bootstrap_the_cluster_again() =>
        Run(Mutant.None, LeaderScenarios.StaleBootstrapObservation, Plan.ForScenario(3));

    [Fact]
    public void Leader_forgets_which_storage_was_uninitialized_after_another_server_has_led() =>
        Run(Mutant.None, DiskScenarios.LossesUnderTwoLeaders, Plan.ForScenario(3));

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Uninitialized_storage_is_seeded_and_writes_resume_once_a_full_disk_has_space(bool leaderIsFull, bool restarts) =>
        Run(Mutant.None, driver => DiskScenarios.RejoinBesideFullDisk(driver, leaderIsFull, restarts), Plan.ForScenario(3));

    [Fact]
    public void Cluster_with_full_disks_elects_a_leader_and_recovers_through_deletions() =>
        Run(Mutant.None, DiskScenarios.FullCluster, Plan.ForScenario(3));

    [Fact]
    public void Replay_that_ends_at_an_outdated_commit_index_is_caught() => AssertCaught("a replay ends at the first commit index");

    [Fact]
    public void Sender_closes_the_snapshot_of_a_dead_receiver() => AssertCaught("a stalled transfer never ends");

    [Fact]
    public void Receiver_deletes_a_snapshot_that_is_never_completed() => AssertCaught(
        "a stalled transfer never ends", static driver => DiskScenarios.TransferIsCutOff(driver, receiverDies: false), Plan.ForScenario(3),
        "R19: server 3");

    [Fact]
    public void Full_disks_recover_from_data_that_is_larger_than_its_log() =>
        Run(Mutant.None, DiskScenarios.DataOutgrowsItsLog, CurrentPlan);

    [Fact]
    public void Reserve_that_allocates_no_space_is_caught()
    {
        var mutant = new Mutant("the reserve allocates no space") { Disk = static disk => new NoPreallocationDisk(disk) };
        Assert.Throws<ScenarioFailedException>(() => Run(mutant, DiskScenarios.FullCluster, Plan.ForScenario(3)));
    }

    private static Plan ChangingPlan(int founders) => Plan.ForScenario(5) with { Founders = founders, IsCurrentLevel = true };

    private static void AssertCaught(string mutantName)
    {
        var (scenario, plan, messagePrefix) = Cases[mutantName];
        AssertCaught(mutantName, scenario, plan, messagePrefix);
    }

    private static void AssertCaught(string mutantName, Action<ScenarioDriver> scenario, Plan plan, string messagePrefix)
    {
        Run(Mutant.None, scenario, plan);

        var mutant = MutantCatalog.All.Single(mutant => mutant.Name == mutantName);
        var violation = Assert.Throws<SafetyViolationException>(() => Run(mutant, scenario, plan));
        Assert.StartsWith(messagePrefix, violation.Message, StringComparison.Ordinal);
    }

    private static void Run(Mutant mutant, Action<ScenarioDriver> scenario, Plan plan) => scenario(new ScenarioDriver(mutant, plan));
}
