namespace AkkaKv.Simulation.Mutants;

/// <summary>The result of a search for a schedule that reports a mutant's <see cref="Mutant.Violation"/>.</summary>
/// <param name="Seed">The seed of that schedule; null if there is none.</param>
/// <param name="Report">That violation, and the other failures that were passed over, each with its seed.</param>
internal sealed record MutantSearch(ulong? Seed, string Report)
{
    private const ulong SeedsMax = 2_000;

    /// <summary>A bug may have other effects too. After so many, the mutant's pattern is probably wrong, and the search ends.</summary>
    private const int OtherFailuresMax = 20;

    /// <param name="first">The seed to try before the others.</param>
    public static MutantSearch Run(Mutant mutant, ulong first = 1)
    {
        var others = new List<string>();
        foreach (var seed in Enumerable.Sequence(1UL, SeedsMax, 1UL).Prepend(first).Distinct())
        {
            if (Schedules.Run(Schedules.Create(seed, new() { Mutant = mutant })) is not { } failure) continue;
            var line = $"seed {seed}: {failure.Message.Split('\n')[0]}";
            if (mutant.IsCaughtBy(failure)) return new(seed, line + string.Concat(others));
            others.Add($"\n    does not count: {failure.GetType().Name} at {line}");
            if (others.Count == OtherFailuresMax) break;
        }

        return new(null, $"no schedule reports '{mutant.Violation}'{string.Concat(others)}");
    }
}
