namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>
/// Converts between values and ranks of a t-digest that is not empty. A centroid of one observation is exact, and fills its rank. A
/// larger one lies at the middle of its ranks, and the values between centroids are interpolated.
/// </summary>
internal sealed class Distribution
{
    private readonly Centroid[] _centroids;

    /// <summary>The weight before each centroid, and then the total.</summary>
    private readonly long[] _before;

    /// <param name="digest">It is compressed.</param>
    public Distribution(TDigest digest)
    {
        digest.Compress();
        _centroids = digest.Centroids.ToArray();
        Min = digest.Header.Min;
        Max = digest.Header.Max;
        _before = new long[_centroids.Length + 1];
        for (var i = 0; i < _centroids.Length; i++) _before[i + 1] = _before[i] + _centroids[i].Weight;
    }

    public double Min { get; }

    public double Max { get; }

    /// <summary>The number of observations.</summary>
    public long Count => _before[^1];

    /// <summary>Estimates the value that has a number of observations before it.</summary>
    public double ValueAt(double rank)
    {
        if (rank < 1) return Min;
        if (rank >= Count - 1) return Max;
        var next = CountWhile(i => StartOf(i).Rank <= rank);
        var (from, to) = (EndOf(next - 1), StartOf(next));
        return rank <= from.Rank ? from.Value : Centroid.Between(from.Value, to.Value, rank - from.Rank, to.Rank - from.Rank);
    }

    /// <summary>Estimates the number of observations below a value, plus half of those that equal it.</summary>
    public double RankOf(double value)
    {
        if (value < Min || value > Max) return value < Min ? 0 : Count;
        var (next, above) = (CountWhile(i => _centroids[i].Mean < value), CountWhile(i => _centroids[i].Mean <= value));
        if (next < above) return (_before[next] + _before[above]) / 2.0;
        if (value == Min || value == Max) return value == Min ? 0.5 : Count - 0.5;
        var (from, to) = (EndOf(next - 1), StartOf(next));

        // The difference of the halves cannot overflow. That of the smallest doubles may vanish.
        var (part, whole) = ((value / 2) - (from.Value / 2), (to.Value / 2) - (from.Value / 2));
        return whole > 0 ? Centroid.Between(from.Rank, to.Rank, part, whole) : from.Rank;
    }

    /// <summary>Estimates the mean of the observations between two quantiles. One that a quantile cuts is included.</summary>
    public double MeanBetween(double low, double high)
    {
        var (first, end) = ((long)Math.Floor(Count * low), (long)Math.Ceiling(Count * high));
        var (sum, scaledSum) = (0.0, 0.0);
        for (var i = 0; i < _centroids.Length; i++)
        {
            double weight = Math.Max(0, Math.Min(end, _before[i + 1]) - Math.Max(first, _before[i]));
            sum += _centroids[i].Mean * weight;
            scaledSum += _centroids[i].Mean * (weight / (end - first));
        }

        // The plain sum is exact for small integers, but it can overflow.
        return end <= first ? ValueAt(first) : double.IsFinite(sum) ? sum / (end - first) : Math.Clamp(scaledSum, Min, Max);
    }

    /// <summary>Returns the first rank at which a centroid's mean applies. The maximum follows the last centroid.</summary>
    private (double Rank, double Value) StartOf(int i) => i == _centroids.Length
        ? (Count - 1, Max)
        : (_before[i] + (_centroids[i].Weight == 1 ? 0 : _centroids[i].Weight / 2.0), _centroids[i].Mean);

    /// <summary>Returns the last rank at which a centroid's mean applies. The minimum precedes the first centroid.</summary>
    private (double Rank, double Value) EndOf(int i) => i < 0
        ? (1, Min)
        : (_before[i] + (_centroids[i].Weight == 1 ? 1 : _centroids[i].Weight / 2.0), _centroids[i].Mean);

    /// <summary>Returns the number of leading centroids that meet a condition, by binary search.</summary>
    private int CountWhile(Func<int, bool> holds)
    {
        var (low, high) = (0, _centroids.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (holds(middle)) low = middle + 1;
            else high = middle;
        }

        return low;
    }
}
