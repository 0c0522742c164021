using System.Globalization;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>
/// The time in which a virtual machine had work for its cores and its host gave them to others ("steal" in <c>/proc/stat</c>). Where that
/// is much, half of the highest throughput is more than the servers can do, and clients wait whatever they ask for.
/// </summary>
/// <param name="Withheld">Ticks of all cores.</param>
/// <param name="All">Ticks of all cores, whatever became of them.</param>
internal readonly record struct HostMeter(long Withheld, long All)
{
    private const string Path = "/proc/stat";
    private const int PlaceOfSteal = 8;

    /// <summary>Zero on systems that do not tell.</summary>
    public static HostMeter Take()
    {
        if (!File.Exists(Path))
            return default;
        var words = File.ReadLines(Path).First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..(PlaceOfSteal + 1)];
        var ticks = Array.ConvertAll(words, static word => long.Parse(word, CultureInfo.InvariantCulture));
        return new HostMeter(ticks[^1], ticks.Sum());
    }

    /// <summary>The share that was withheld since then, from 0 to 100.</summary>
    public double PercentSince(HostMeter before) => 100.0 * (Withheld - before.Withheld) / Math.Max(1, All - before.All);
}
