namespace AkkaKv.Core.Search.Hybrid;

/// <summary>Combines the two lists of a hybrid query. The candidates may come from one store or from many shards, in any order.</summary>
/// <param name="NearestMax">The length of the list of VSIM, which may be less than the window.</param>
internal sealed record Fusion(Combination Combination, int NearestMax, DistanceMetric Metric)
{
    /// <summary>Returns the candidates that are within a window, in their <see cref="TieOrder"/>.</summary>
    public List<(TSource Source, HybridScores Scores)> Fuse<TSource>(IEnumerable<Candidate<TSource>> candidates)
    {
        // OrderBy is stable, so this order breaks the ties of all later sorts.
        var all = candidates.ToList();
        all.Sort(static (left, right) => TieOrder.Current.Compare(left.Version, left.Key.Span, right.Version, right.Key.Span));
        var scores = new HybridScores[all.Count];

        var best = Enumerable.Range(0, all.Count).Where(i => all[i].TextScore is not null).OrderByDescending(i => all[i].TextScore);
        foreach (var (before, i) in best.Take(Combination.Window).Index())
        {
            var score = all[i].TextScore!.Value;
            scores[i] = new HybridScores(score, Vector: null, ShareOf(rank: before + 1, Combination.TextWeight * score));
        }

        var nearest = Enumerable.Range(0, all.Count).Where(i => all[i].Distance is not null).OrderBy(i => all[i].Distance);
        foreach (var (before, i) in nearest.Take(NearestMax).Index())
        {
            var score = ScoreOf(all[i].Distance!.Value);
            var combined = scores[i].Combined + ShareOf(rank: before + 1, Combination.VectorWeight * score);
            scores[i] = scores[i] with { Vector = score, Combined = combined };
        }

        var fused = new List<(TSource, HybridScores)>(all.Count);
        for (var i = 0; i < all.Count; i++)
            if (scores[i] is not { Text: null, Vector: null }) fused.Add((all[i].Source, scores[i]));
        return fused;
    }

    /// <summary>Returns what one list adds to the combined score of a document.</summary>
    private double ShareOf(int rank, double weightedScore) =>
        Combination.Method == CombinationMethod.Linear ? weightedScore : 1 / (Combination.Constant + rank);

    private double ScoreOf(double distance) => Metric switch
    {
        DistanceMetric.L2 => 1 / (1 + distance),
        DistanceMetric.Cosine => (1 + (1 - distance)) / 2,

        // Unlike the others, Redis's score for the inner product grows with the distance.
        _ => (1 + distance) / 2,
    };
}
