namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>A group of neighbouring observations in a t-digest.</summary>
/// <param name="Weight">The number of observations.</param>
internal readonly record struct Centroid(double Mean, long Weight)
{
    /// <summary>A total order, so that the result of a sort does not depend on its algorithm.</summary>
    public static int Compare(Centroid left, Centroid right) =>
        left.Mean != right.Mean ? left.Mean.CompareTo(right.Mean) : left.Weight.CompareTo(right.Weight);

    /// <summary>Returns the number that is a fraction of the way from one to another, even if their difference overflows.</summary>
    public static double Between(double from, double to, double part, double whole)
    {
        var number = from + ((to - from) * part / whole);
        if (!double.IsFinite(number)) number = (from * (1 - (part / whole))) + (to * (part / whole));
        return Math.Clamp(number, Math.Min(from, to), Math.Max(from, to));
    }

    /// <summary>Returns true if the centroid can be added to a t-digest that already has a weight.</summary>
    public bool Fits(long weight) => double.IsFinite(Mean) && Weight > 0 && Weight <= TDigestHeader.WeightMax - weight;

    public Centroid Absorb(Centroid other) => new(Between(Mean, other.Mean, other.Weight, Weight + other.Weight), Weight + other.Weight);
}
