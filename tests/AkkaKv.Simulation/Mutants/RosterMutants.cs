using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>The rules for rosters (M1 to M9), each broken on its own.</summary>
internal static class RosterMutants
{
    private const Faults Competition = Faults.Loss | Faults.Delay | Faults.Partition | Faults.Kill | Faults.ManyLeaders;

    public static IEnumerable<Mutant> All =>
    [
        Counting("only old voters count for commits", QuorumPurpose.Commits, static roster => roster.Quorum.Old)
            with { Violation = "durability" },
        Counting("only new voters count for commits", QuorumPurpose.Commits, static roster => roster.Quorum.New)
            with { Violation = "durability" },
        Counting("learners count for commits", QuorumPurpose.Commits, static roster => roster.Ordinals) with { Violation = "durability" },
        Counting("only old voters count for promises", QuorumPurpose.Promises, static roster => roster.Quorum.Old)
            with { Violation = "I15", FirstSeed = 7 },
        Counting("only new voters count for promises", QuorumPurpose.Promises, static roster => roster.Quorum.New)
            with { Violation = "I15", FirstSeed = 4 },
        Counting("learners confirm leases", QuorumPurpose.Heartbeats, static roster => roster.Ordinals),
        Counting("learners confirm read indexes", QuorumPurpose.Heartbeats, static roster => roster.Ordinals, ReadMode.ReadIndex),
        With("a takeover counts by the leader's own roster", new Rules { UsesOwnRoster = true }),
        With("the roster changes on top of an uncommitted barrier", new Rules { ChangesAtOnce = true }) with { Violation = "I14" },
        With("the roster changes by a stale plan", new Rules { ContinuesAnyPlan = true }) with { Violation = "I14" },
        With("the voters change without a joint roster", new Rules { SkipsJoint = true }) with { Violation = "I14" },
        With("members without a vote get leases", new Rules { Holders = static roster => roster.Ordinals }) with { Violation = "I6" },
        With("leaving voters get leases in the joint epoch", new Rules { Holders = static roster => roster.Voters }),
        With("a leader ignores the leases of a rival's epoch", new Rules { KnowsAnyLeases = true })
            with { Violation = "I6", FirstSeed = 5 },
        With("a reused ordinal keeps its former storage", new Rules { KeepsStorage = true }) with { Violation = "H33", FirstSeed = 2 },
        With("a joining server may bootstrap", new Rules { BootstrapsAlways = true }),
        With("snapshots do not store the roster", StoreRules.Default)
            with { Violation = "I14", AfterReplicaStep = ForgetRosterOfSnapshot, FirstSeed = 53 },
    ];

    private static Mutant Counting(string name, QuorumPurpose purpose, Func<Roster, ReplicaSet> voters, ReadMode reads = ReadMode.Lease) =>
        With(name, new Rules { Purpose = purpose, Voters = voters }, reads);

    private static Mutant With(string name, StoreRules rules, ReadMode reads = ReadMode.Lease) => new(name)
    {
        Rules = (_, _) => rules,
        AdjustPlan = plan => plan with { Founders = 3, Faults = Competition, ReadMode = reads, MillisecondsBetweenFaults = 60 },
    };

    private static void ForgetRosterOfSnapshot(SimulatedServer server)
    {
        if (server.Replica?.State is { Stores.Roster: not null } state && state.RestoredIndex == state.AppliedIndex)
            typeof(KeyValueState).GetProperty(nameof(KeyValueState.Stores))!.SetValue(state, StoreRegistry.Empty);
    }

    private sealed class Rules : StoreRules
    {
        public QuorumPurpose? Purpose { get; init; }

        public Func<Roster, ReplicaSet>? Voters { get; init; }

        public Func<Roster, ReplicaSet>? Holders { get; init; }

        public bool UsesOwnRoster { get; init; }

        public bool ChangesAtOnce { get; init; }

        public bool ContinuesAnyPlan { get; init; }

        public bool SkipsJoint { get; init; }

        public bool KnowsAnyLeases { get; init; }

        public bool KeepsStorage { get; init; }

        public bool BootstrapsAlways { get; init; }

        public override Quorum QuorumOf(Roster roster, QuorumPurpose purpose) =>
            purpose == Purpose ? new Quorum(Voters!(roster), Voters(roster)) : base.QuorumOf(roster, purpose);

        public override StoreRegistry TakeoverRegistry(StoreRegistry best, StoreRegistry own) => UsesOwnRoster ? own : best;

        public override bool MayChangeRoster(bool isBarrierCommitted) => ChangesAtOnce || isBarrierCommitted;

        public override bool ContinuesPlan(Epoch bestLog, Epoch previous) => ContinuesAnyPlan || base.ContinuesPlan(bestLog, previous);

        public override Roster AfterLearning(Roster joint) => SkipsJoint ? joint.LeaveJoint() with { Version = joint.Version } : joint;

        public override bool MayHoldLease(Roster roster, ReplicaId member) =>
            Holders?.Invoke(roster).Contains(member) ?? base.MayHoldLease(roster, member);

        public override bool KnowsOldLeases(Epoch bestLog, Epoch previous) => KnowsAnyLeases || base.KnowsOldLeases(bestLog, previous);

        public override bool RecordsStorage(Roster roster, ReplicaId ordinal) => KeepsStorage || base.RecordsStorage(roster, ordinal);

        public override bool MayBootstrap(Roster roster) => BootstrapsAlways || base.MayBootstrap(roster);
    }
}
