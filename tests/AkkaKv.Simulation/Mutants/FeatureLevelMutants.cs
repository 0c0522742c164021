using AkkaKv.Core.Replication;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>The rules for raising the feature level (R22), each broken on its own.</summary>
internal static class FeatureLevelMutants
{
    public static IEnumerable<Mutant> All =>
    [
        With("a new store serves before its first level", new Rules { ServesWithoutLevel = true }),
        With("the first level needs all servers", new Rules { RaisesWithoutAll = false }),
        With("every level needs only a majority", new Rules { RaisesWithoutAll = true }),
        new("a replica that has not replayed its log awaits the first level")
        {
            Tamper = static () => static sent => sent.Message is Message.HeartbeatAcknowledged { Levels.Agreed: 1 } acknowledged
                ? sent with { Message = acknowledged with { AwaitsFirstLevel = true } }
                : sent,
        },
        With("the level is raised behind other requests", new Rules { BatchesRaiseLevel = true }) with
        {
            Violation = "R22: the command",
            AdjustPlan = static plan => plan with { IsCurrentLevel = true, ThinkMilliseconds = 1, Reads = 0, Budget = Plan.SmallBudget },
            FirstSeed = 95,
        },
    ];

    private static Mutant With(string name, StoreRules rules) => new(name) { Rules = (_, _) => rules };

    private sealed class Rules : StoreRules
    {
        public bool ServesWithoutLevel { get; init; }

        public bool? RaisesWithoutAll { get; init; }

        public bool BatchesRaiseLevel { get; init; }

        public override bool BeginsEntryWithRaiseLevel => !BatchesRaiseLevel;

        public override bool ServesAt(int level, bool leaderSetsFirstLevel) =>
            ServesWithoutLevel || base.ServesAt(level, leaderSetsFirstLevel);

        public override bool RaisesLevelWithoutAll(bool isFirstLevel) => RaisesWithoutAll ?? base.RaisesLevelWithoutAll(isFirstLevel);
    }
}
