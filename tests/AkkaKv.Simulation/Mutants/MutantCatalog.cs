using System.Runtime.CompilerServices;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>
/// All mutants: each rule broken on its own, numbered as in docs/internals/hazards.md, and environments that violate the protocol's
/// assumptions.
/// </summary>
internal static class MutantCatalog
{
    private const Faults CommonFaults = Faults.Loss | Faults.Delay | Faults.Partition | Faults.Pause | Faults.Kill;
    private const Faults DelayFaults = Faults.Delay | Faults.Partition | Faults.ManyLeaders;
    private const Faults CompetingLeaders = CommonFaults | Faults.ManyLeaders;

    // Violations that several mutants cause. A replica whose state differs shows it in a read, in the cost of an entry or in a comparison.
    private const string DifferentState = "I5|R18|R24: .* disagree";
    private const string ChangedView = "R7|a collection changed while";
    private const string LostOnDisk = @"storage:|I2: .* recovered|r\d refuses undamaged files";
    private const string DamagedSnapshot = @"r\d refuses undamaged files: .*/snapshot-";

    public static IReadOnlyList<Mutant> All { get; } =
    [
        .. StandbyMutants.All,
        .. RosterMutants.All,
        .. BootstrapMutants.All,
        .. FeatureLevelMutants.All,
        .. ModuleMutants.All,
        .. SearchMutants.All,
        WithRules("1 lease counted from the grant", new MutantRules { CountsLeaseFromGrant = true }, DelayFaults, lateShare: 0.1),
        WithRules("2 grant without evidence", new MutantRules { Evidence = static (_, _) => true }, CompetingLeaders)
            with { Violation = "I6", FirstSeed = 44 },
        WithRules("3 evidence not later than the anchor", new MutantRules { Evidence = static (by, sent) => sent <= by }, DelayFaults,
            lateShare: 0.1),
        WithRules("4 new leader does not wait", new MutantRules { WaitsForNoLease = true }, CompetingLeaders) with { Violation = "I6" },
        WithRules("4b a majority of promises counts as all",
            new MutantRules { All = static (promised, replicas) => promised * 2 > replicas }, CompetingLeaders) with { Violation = "I6" },
        WithRules("5 commit counts entries of old epochs",
            new MutantRules { CountsOldEntries = true }, Faults.Partition | Faults.ManyLeaders | Faults.Kill),
        new("6 best log chosen by latest promise")
        {
            Rules = static (cluster, _) => new MutantRules
            {
                Better = (one, best) => Rank(cluster, best).CompareTo(Rank(cluster, one)) < 0,
            },
            AdjustPlan = static plan => Intensify(plan, CompetingLeaders),
        },
        WithRules("6b own log always chosen as best", new MutantRules { Better = static (_, _) => false }, CompetingLeaders)
            with { Violation = "I4" },
        WithRules("7 best log chosen by length", new MutantRules { Better = static (one, best) => best.Last.Index < one.Last.Index },
            CompetingLeaders),
        WithRules("8 commit ignores lease holders", new MutantRules { IgnoresHolders = true }, CommonFaults) with { Violation = "I6" },
        WithRules(
            "9 commit beyond the verified index", new MutantRules { CommitLimit = static (announced, _) => announced }, CompetingLeaders)
            with { Violation = "I4", FirstSeed = 17 },
        WithRules("10 grant to a lagging replica", new MutantRules { GrantsToLaggingReplicas = true }, CommonFaults)
            with { Violation = "I6" },
        WithRules("11 leader expires leases early", new MutantRules { LeaseEnd = static (acknowledged, _) => acknowledged }, CommonFaults)
            with { Violation = "I6" },
        WithRules("11b leader expires leases 5% early",
            new MutantRules { LeaseEnd = static (acknowledged, wait) => acknowledged + (wait * 0.95) }, CommonFaults | Faults.ClockRate),
        new("12 restart forgets the last acknowledgement")
        {
            Rules = static (_, start) =>
                new MutantRules { TimeSinceAck = (now, last) => last == start ? TimeSpan.FromHours(1) : now - last },
            AdjustPlan = static plan => Intensify(plan, Faults.Partition | Faults.ManyLeaders | Faults.Kill) with
            {
                Servers = 3,
                MillisecondsBetweenFaults = 40,
            },
        },
        new("12b unloaded entries are never replaced", @"I[34]|Last\.Epoch <= entry\.Epoch")
        {
            Rules = static (_, _) => new MutantRules { KeepsUnloadedEntries = true },
            AdjustPlan = static plan => Intensify(plan, CompetingLeaders) with { LogTailBytes = Plan.LogTailBytesToCrash },
            FirstSeed = 179,
        },
        new("12c an entry's buffer is reused before it is written", "array is not null")
        {
            Rules = static (_, _) => new MutantRules { ReleasesUnwrittenEntries = true },
            AdjustPlan = static plan => Intensify(plan, Faults.SlowDisk) with { CountReceived = true },
        },
        new("12d entries that wait to be applied stay in memory", "R11: .* cannot apply")
        {
            Rules = static (_, _) => new MutantRules { KeepsBacklog = true },
            AdjustPlan = static plan => Intensify(plan, Faults.Kill) with { LogTailBytes = Plan.LogTailBytesToCrash },
            FirstSeed = 55,
        },
        new("12e entries queue for a slow disk without a limit", "R11: .* cannot write")
        {
            Rules = static (_, _) => new MutantRules { QueuesWithoutLimit = true },
            AdjustPlan = static plan => Intensify(plan, Faults.SlowDisk) with { LogTailBytes = Plan.LogTailBytesToCrash },
            FirstSeed = 5,
        },
        WithRules("13 read ignores pending entries", new MutantRules { ReadsIgnorePending = true }, CommonFaults)
            with { Violation = "stale read" },
        WithRules("13b read with a read index ignores pending entries",
            new MutantRules { ReadsIgnorePending = true }, CommonFaults, reads: ReadMode.ReadIndex) with { Violation = "stale read" },
        WithRules("13c read trusts the marks of a log that lacks its read index",
            new MutantRules { TrustsMarksOfShortLog = true }, CommonFaults, reads: ReadMode.ReadIndex)
            with { Violation = "stale read", FirstSeed = 7 },
        WithRules("14 lease survives a promise", new MutantRules { LeaseSurvivesPromise = true }, CompetingLeaders)
            with { Violation = "I6" },
        new("15 commit announced before lease holders acknowledge", "I7")
        {
            Tamper = static () => new EagerLeader().Change,
            AdjustPlan = static plan => Intensify(plan, CommonFaults),
        },
        WithRules("16 uninitialized storage votes", new MutantRules { Vote = static () => true }, CompetingLeaders | Faults.LostDisk)
            with { Violation = "R12" },
        WithRules("17 uninitialized storage seeded with only a majority",
            new MutantRules { Seed = static (_, promised, _, all) => promised * 2 > all }, CompetingLeaders | Faults.LostDisk, servers: 5),
        WithRules("18 reads before the barrier", new MutantRules { KnowsCommitAtOnce = true }, CompetingLeaders, reads: ReadMode.ReadIndex)
            with { Violation = "stale read", FirstSeed = 7 },
        WithRules("19 reads confirmed by old heartbeats", new MutantRules { ConfirmsByOldHeartbeats = true }, CompetingLeaders,
            reads: ReadMode.ReadIndex),
        WithRules("19b read ids reused after a restart",
            new MutantRules { ReusesReadIds = true }, CompetingLeaders, reads: ReadMode.ReadIndex),
        WithRules(
            "20, 23 replies before the write is durable", new MutantRules { Durable = static (_, _) => true },
            CommonFaults | Faults.PowerLoss) with { Violation = "I2: .* not durable|durability" },
        WithRules("21 grant for an earlier incarnation accepted",
            new MutantRules { TakesGrantsOfEarlierRuns = true }, CommonFaults | Faults.Repetition, countReceived: true),
        WithRules(
            "22 duplicate heartbeats count again", new MutantRules { CountsRepeatedHeartbeats = true }, CommonFaults | Faults.Repetition),
        WithRules("24 received entries count after a restart",
            new MutantRules { KeepsReceivedOfEarlierRuns = true }, CommonFaults | Faults.PowerLoss | Faults.SlowDisk, countReceived: true),
        WithRules("25 revoke keeps anchors", new MutantRules { RevokeKeepsAnchors = true }, CommonFaults | Faults.SlowDisk)
            with { Violation = "I6", FirstSeed = 172 },
        WithRules(
            "leader takes timestamps from its own wall clock", new MutantRules { UsesOwnWallClock = true }, Faults.Kill | Faults.WallClock)
            with { Violation = "I10", FirstSeed = 12 },
        WithRules(
            "promises count after the deadline", new MutantRules { CountsLatePromises = true }, Faults.PowerLoss | Faults.Pause),
        new("clock drift exceeds the bound", "I6")
        {
            ClockSpreadPerMillion = 600_000,
            AdjustPlan = static plan => Intensify(plan, CompetingLeaders | Faults.ClockRate),
            FirstSeed = 47,
        },
        new("one replica has a larger entry budget", DifferentState)
        {
            Budget = static id => id.Ordinal == 1 ? EntryBudget.Default : null,
            AdjustPlan = static plan =>
                Intensify(plan, CommonFaults) with { Budget = new EntryBudget(WorkBytes: 18, SessionResultBytes: 28) },
        },
        new("transactions ignore watched keys", "R21: .* accounts")
        {
            IgnoresWatchedKeys = true,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Transfers = 4 },
        },
        new("transactions ignore the removal history", "R21: .* absent watched key")
        {
            IgnoresRemovals = true,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Watchers = 3 },
        },
        new("transactions are split", "R21: .* accounts")
        {
            SplitsTransactions = true,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with
            {
                Transfers = 4,
                Budget = new EntryBudget(WorkBytes: 1, SessionResultBytes: 28),
            },
        },
        new("one replica evicts keys locally", DifferentState)
        {
            AfterReplicaStep = static server => LocalStateMutations.EvictLocally(server),
            AdjustPlan = static plan => Intensify(plan, CommonFaults),
        },
        new("a stalled transfer never ends") { Rules = static (_, _) => new MutantRules { KeepsStalledTransfers = true } },
        new("writes do not wait for eviction") { Rules = static (_, _) => new MutantRules { OutrunsEviction = true } },
        new("only origins enforce the memory limit") { Rules = static (_, _) => new MutantRules { OmitsMemoryLimits = true } },
        new("resident values evict cold keys") { Rules = static (_, _) => new MutantRules { EvictsAnyKeyForMemory = true } },
        new("any server switches tiering") { Rules = static (_, _) => new MutantRules { SwitchesTieringAtOnce = true } },
        new("an entry does not wait for a repair") { Rules = static (_, _) => new MutantRules { AppliesDespiteDamage = true } },
        new("servers do not take turns at eviction's room") { Rules = static (_, _) => new MutantRules { IgnoresTurns = true } },
        new("applying does not wait for memory") { Rules = static (_, _) => new MutantRules { IgnoresHeapShares = true } },
        new("withdrawn requests keep waiting") { Rules = static (_, _) => new MutantRules { KeepsWithdrawnRequests = true } },
        new("servers do not share their reads")
        {
            Tamper = static () => static sent => sent.Message is StoreMessage.KeysRead ? null : sent,
        },
        new("one replica modifies shared collections in place", ChangedView)
        {
            AfterReplicaStep = LocalStateMutations.ResetClaims,
            AdjustPlan = static plan => Intensify(plan, Faults.None),
            FirstSeed = 11,
        },
        new("one replica reuses memory that a snapshot has borrowed", ChangedView)
        {
            AfterReplicaStep = static server => (server.Replica is { } replica ? DatabasesOf(replica.State) : null)?.Writer.EndBorrows(),
            AdjustPlan = static plan => Plan.WithWritesInPlace(Intensify(plan, Faults.Snapshots)),
        },
        new("a Lua function costs one more step on one replica", "R18")
        {
            AfterReplicaStep = LuaMutants.WithCostlyFloor,
            AdjustPlan = static plan => Intensify(plan, CommonFaults) with { Scripters = 3 },
            FirstSeed = 5,
        },
        new("math.random differs on one replica", DifferentState)
        {
            AfterReplicaStep = LuaMutants.WithDifferentRandom,
            AdjustPlan = static plan => Intensify(plan, CommonFaults) with { Scripters = 3 },
        },
        new("pairs iterates in reverse on one replica", DifferentState)
        {
            AfterReplicaStep = LuaMutants.WithReversedPairs,
            AdjustPlan = static plan => Intensify(plan, CommonFaults) with { Scripters = 3 },
        },
        new("a script's live memory includes cached code") { AfterReplicaStep = LuaMutants.CountCachedCode },
        new("a full store refuses each call of a script") { AfterReplicaStep = LuaMutants.RefuseEachCall },
        new("a compiled script counts as cached") { Operations = LuaMutants.WithLoadOfNewScriptsOnly },
        new("a restarted server republishes script messages", "R24: .* published twice")
        {
            AfterReplicaStep = static server => server.Replica?.State.ReplayedUpTo = LogIndex.Zero,
            AdjustPlan = static plan => Intensify(plan, CommonFaults) with { Scripters = 3 },
            FirstSeed = 11,
        },
        new("a replay ends at the first commit index") { Rules = static (_, _) => new MutantRules { TrustsFirstCommit = true } },
        new("commands before a large one are resubmitted with it", "R27")
        {
            Rules = static (_, _) => new MutantRules { ResubmitsExecutedCommands = true },
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Scripters = 3 },
        },
        new("a large command follows other requests in its entry", "R38: a large command")
        {
            Rules = static (_, _) => new MutantRules { BatchesLargeCommands = true },
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Scripters = 3 },
            FirstSeed = 13,
        },
        new("the commit of an upload marks no keys", "stale read")
        {
            Rules = static (_, _) => new MutantRules { UploadsMarkNoKeys = true },
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { IsCurrentLevel = true, UploadChunkBytes = 6 },
        },
        new("abandoned uploads only expire", "liveness: .* drop abandoned uploads")
        {
            Rules = static (_, _) => new MutantRules { KeepsAbandonedUploads = true },
            AdjustPlan = static plan => Intensify(plan, CommonFaults) with { IsCurrentLevel = true, UploadChunkBytes = 6 },
            FirstSeed = 47,
        },
        new("snapshots do not store uploads", DifferentState)
        {
            AfterReplicaStep = StagingMutants.ForgetUploadsAtStart,
            AdjustPlan = static plan =>
                Intensify(plan, Faults.Kill | Faults.CrashInside) with { IsCurrentLevel = true, UploadChunkBytes = 6 },
        },
        new("a staging commit marks no keys", "R26: .* reads restore")
        {
            AfterReplicaStep = StagingMutants.MarkNoKeys,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Restores = true },
        },
        new("snapshots do not store the staging area", DifferentState)
        {
            AfterReplicaStep = StagingMutants.ForgetAreaAtStart,
            AdjustPlan = static plan => Intensify(plan, Faults.Kill | Faults.CrashInside) with { Restores = true },
        },
        new("a server without a lease trusts its users", "I22: .* authorizes")
        {
            Rules = static (_, _) => new MutantRules { CurrentUsers = static (_, areChanging) => !areChanging },
            AdjustPlan = static plan => Intensify(plan, Faults.Partition | Faults.Pause) with { ChangesUsers = true },
            FirstSeed = 22,
        },
        new("a lease holder ignores a pending change of users", "I22: .* authorizes")
        {
            Rules = static (_, _) => new MutantRules { CurrentUsers = static (holdsLease, _) => holdsLease },
            AdjustPlan = static plan => Intensify(plan, Faults.Delay) with { ChangesUsers = true },
        },
        new("snapshots store users as rules", "(R24|I5): .* their users")
        {
            AfterReplicaStep = StagingMutants.ReparseUsersAtStart,
            AdjustPlan = static plan => plan with { UsesAllCommands = true },
        },
        new("a staging commit depends on which empty databases exist")
        {
            Operations = new OperationSet([.. OperationTable.All.Where(static known => known.Level <= FeatureLevel.V5)], FeatureLevel.V5),
        },
        new("snapshots do not store the cluster settings", "(R24|I5): .* disagree: settings")
        {
            AfterReplicaStep = LocalStateMutations.ForgetSettingsAtStart,
            AdjustPlan = static plan => Intensify(plan, Faults.Kill | Faults.CrashInside) with { ChangesSettings = true },
        },
        new("a step of the clocks counts at once") { Rules = static (_, _) => new MutantRules { FollowsClockStepsAtOnce = true } },
        new("requests pass before the lead of the time is logged")
        {
            Rules = static (_, _) => new MutantRules { IgnoresClockLead = true },
        },
        new("snapshots do not store the lead of the time")
        {
            AfterReplicaStep = static server =>
            {
                if (server.Replica?.State is { WorkDone: 0 } loaded) loaded.Parts.ClockLead.Value = 0;
            },
        },
        new("snapshots do not store the time of scripts")
        {
            AfterReplicaStep = static server =>
            {
                if (server.Replica?.State is { WorkDone: 0 } loaded) loaded.Parts.ScriptClock.Last = 0;
            },
        },
        new("snapshots do not store the time of the last backup", "(R24|I5): .* their time of the last backup")
        {
            AfterReplicaStep = static server =>
            {
                if (server.Replica?.State is { WorkDone: 0 } loaded) loaded.Parts.BackupTime.Value = 0;
            },
            AdjustPlan = static plan => plan with { UsesAllCommands = true },
            FirstSeed = 6,
        },
        new("staged data is visible before the commit", "R26")
        {
            AfterReplicaStep = StagingMutants.PublishEarly,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Restores = true },
            FirstSeed = 4,
        },
        new("a server claims the next feature level", "R22")
        {
            Tamper = static () => static sent => sent.Message is Message.HeartbeatAcknowledged { Levels: var levels } acknowledged
                ? sent with { Message = acknowledged with { Levels = levels with { Known = Upgrades.Next.Level } } }
                : sent,
            AdjustPlan = static plan => Intensify(plan, Faults.None) with { Upgrades = true },
        },
        new("a paused leader replaces the primary") { Rules = static (_, _) => new MutantRules { BlamesPrimaryForPause = true } },
        new("replicas do not report the primary")
        {
            Tamper = static () => static sent =>
                sent.Message is Message.HeartbeatAcknowledged report ? sent with { Message = report with { Primary = null } } : sent,
        },
        new("a replica always declines leases", "liveness: .* hold leases")
        {
            AfterReplicaStep = static server =>
            {
                if (server.Replica is { Status: { Id.Ordinal: 1, Leader: { } leader } status } replica)
                    replica.Ready.ToLeader(leader, new Message.DeclineLease(status.Epoch));
            },
            AdjustPlan = static plan => Intensify(plan, Faults.None),
        },
        new("two leaders share a nonce", "I1:")
        {
            Nonce = 7,
            AdjustPlan = static plan => Intensify(plan, CompetingLeaders),
            FirstSeed = 24,
        },
        new("disk acknowledges syncs without syncing", LostOnDisk)
        {
            Disk = static disk => new NoSyncDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.PowerLoss),
            FirstSeed = 8,
        },
        new("snapshot is activated before it is synced", DamagedSnapshot)
        {
            Disk = static disk => new LateSnapshotDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.CrashInside),
        },
        new("old snapshot is deleted before the new one is activated", DamagedSnapshot)
        {
            Disk = static disk => new EarlyCleanupDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.CrashInside),
            FirstSeed = 12,
        },
        new("reused segment gets entries before its name is durable", LostOnDisk)
        {
            Disk = static disk => new LateReuseDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.None).WithReusedSegments(),
        },
        new("reused segment is named before its header is durable", LostOnDisk)
        {
            Disk = static disk => new StaleHeaderDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.None).WithReusedSegments(),
            FirstSeed = 2,
        },
        new("disk is rolled back although a majority depends on it", "I4")
        {
            AllowsUnsafeRollback = true,
            AdjustPlan = static plan => Intensify(plan, CompetingLeaders | Faults.OlderCopy),
            FirstSeed = 40,
        },
        new("identity is written before the log is synced")
        {
            Disk = static disk => new EarlyIdentityDisk(disk),
            AdjustPlan = static plan => Intensify(plan, Faults.CrashInside | Faults.LostDisk),
        },
    ];

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_databases")]
    internal static extern ref readonly Databases DatabasesOf(KeyValueState state);

    private static Mutant WithRules(
        string name, MutantRules rules, Faults faults, int? servers = null, ReadMode reads = ReadMode.Lease, bool countReceived = false,
        double lateShare = 0.01) =>
        new(name)
        {
            Rules = (_, _) => rules,
            AdjustPlan = plan => Intensify(plan, faults) with
            {
                Servers = servers ?? plan.Servers,
                ReadMode = reads,
                CountReceived = countReceived,
                LateShare = lateShare,
            },
        };

    /// <summary>
    /// Ranks a promise by the storage's previous promise, because all candidates are for the same epoch, and then by log length.
    /// </summary>
    private static (Epoch, LogIndex) Rank(SimulatedCluster cluster, Message.Promised promise) =>
        (cluster.PromisedBefore.GetValueOrDefault((promise.Storage, promise.Epoch), Epoch.None), promise.Last.Index);

    private static Plan Intensify(Plan plan, Faults faults) =>
        plan with
        {
            Faults = faults,
            MillisecondsBetweenFaults = 80,
            ThinkMilliseconds = 3,
            ReadMode = ReadMode.Lease,
            OverlapBytes = 0,
            Budget = EntryBudget.Default,
            EvictionPolicy = EvictionPolicy.NoEviction,
            Upgrades = false,
        };

    /// <summary>State changes that one server makes outside the log.</summary>
    private static class LocalStateMutations
    {
        public static void ResetClaims(SimulatedServer server)
        {
            if (server.Id.Ordinal != 1 || server.Replica?.State is not { } state) return;
            var items = new List<Item>();
            state.Scan(0, int.MaxValue, items);
            foreach (var item in items.OfType<CollectionItem>()) item.Ownership = new TreeOwnership(isPinned: false);
        }

        /// <summary>Resets the settings of a state that has just been loaded from a snapshot.</summary>
        public static void ForgetSettingsAtStart(SimulatedServer server)
        {
            if (server.Replica?.State is { WorkDone: 0 } state) state.Parts.Settings.Reset(null);
        }

        /// <summary>Evicts a key after every 20th entry.</summary>
        public static void EvictLocally(SimulatedServer server)
        {
            if (server.Id.Ordinal != 1 || server.Replica?.State is not { Count: > 0 } state || state.AppliedIndex.Value % 20 != 0) return;
            var items = new List<Item>();
            state.Scan(0, 1, items);
            DatabasesOf(state).First.Remove(items[0]);
        }
    }

    /// <summary>Announces every entry that it has sent as committed.</summary>
    private sealed class EagerLeader
    {
        private readonly Dictionary<Epoch, LogIndex> _sent = [];

        public Outgoing? Change(Outgoing outgoing)
        {
            switch (outgoing.Message)
            {
                case Message.Replicate { Entries.IsEmpty: false } replicate:
                    _sent[replicate.Epoch] = LogIndex.Max(_sent.GetValueOrDefault(replicate.Epoch), replicate.Entries[^1].Index);
                    break;
                case Message.Advance advance when _sent.TryGetValue(advance.Epoch, out var sent):
                    return outgoing with { Message = advance with { Commit = sent } };
                case Message.Heartbeat heartbeat when _sent.TryGetValue(heartbeat.Epoch, out var sent):
                    return outgoing with { Message = heartbeat with { Commit = sent } };
                default:
                    break;
            }

            return outgoing;
        }
    }
}
