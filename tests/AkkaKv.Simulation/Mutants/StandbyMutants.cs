using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Mutants;

/// <summary>The rules for standby leaders (R29, R30), each broken on its own. They affect only liveness.</summary>
internal static class StandbyMutants
{
    public const string NoVotes = "standbys get no votes";

    public static IEnumerable<Mutant> All =>
    [
        // Without time left, a standby would ask its own replica again at once, and the schedule would spend its steps on that.
        Changing(NoVotes, static message => message is Message.Inspected { Election.Promised.Round: > 0 } reply
            ? reply with { HasActiveLeader = true, Election = reply.Election with { TimeoutLeft = TimeSpan.FromMilliseconds(100) } }
            : message)
            with { Violation = "I12" },
        Changing("replicas that are led vote for a rival", static message =>
            message is Message.Inspected reply ? reply with { HasActiveLeader = false } : message)
            with { Violation = "I13: .* takes over", FirstSeed = 8 },
        Changing("a leader that waits for old leases counts as stalled", static message =>
            message is Message.Heartbeat { Commit.Value: 0 } heartbeat ? heartbeat with { IsStalled = true } : message)
            with { Violation = "I13: .* takes over" },
        Changing("a stalled leader is still followed", static message =>
            message is Message.Heartbeat heartbeat ? heartbeat with { IsStalled = false } : message) with { Violation = "I12" },
        Changing("the leader counts a hung disk as working", static message =>
            message is Message.HeartbeatAcknowledged reply ? reply with { Health = default } : message)
            with { Violation = "I12", FirstSeed = 74 },
        Changing("a hand-over ignores which servers answer the singleton", static message =>
            message is Message.RequestHandOver request ? request with { Answering = new ReplicaSet(uint.MaxValue) } : message),
        Changing("a standby never hands over", static message => message is Message.HandOver ? null : message)
            with { Violation = "liveness: .* under the singleton" },
        new("a recent promise does not count as being led") { Rules = static (_, _) => new MutantRules { IgnoresRecentPromise = true } },
    ];

    private static Mutant Changing(string name, Func<Message, Message?> change) => new(name)
    {
        Tamper = () => sent => change(sent.Message) is { } changed ? sent with { Message = changed } : null,
        AdjustPlan = static plan => plan with { HasSickMinority = true },
    };
}
