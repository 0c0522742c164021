using System.Numerics;

namespace AkkaKv.Core;

/// <summary>A latency histogram with logarithmic buckets, eight per power of two.</summary>
public sealed class Histogram
{
    private const int PartBits = 3;

    /// <summary>The number of powers of two covered. The last bucket also counts durations above 36 minutes.</summary>
    private const int Octaves = 41;

    private readonly long[] _counts = new long[Octaves << PartBits];

    /// <summary>The number of samples.</summary>
    public long Total => _counts.Sum();

    /// <summary>The non-empty buckets, each as its upper bound in nanoseconds and its number of samples.</summary>
    public IEnumerable<(long Nanoseconds, long Count)> Buckets =>
        _counts.Select(static (count, bucket) => (EndOf(bucket), count)).Where(static counted => counted.count > 0);

    [Obsolete("Use Buckets.")]
    public IEnumerable<(long Nanoseconds, long Count)> Classes => Buckets;

    /// <summary>Records a duration <paramref name="times"/> times. May be called from any thread.</summary>
    public void Add(long nanoseconds, int times) => Interlocked.Add(ref _counts[BucketOf(nanoseconds)], times);

    /// <summary>Records the duration between two instants.</summary>
    internal void Add(Instant from, Instant to) => Add(to.Nanoseconds - from.Nanoseconds, 1);

    /// <summary>Adds the current samples of another histogram.</summary>
    public void Add(Histogram other)
    {
        for (var i = 0; i < _counts.Length; i++)
            _counts[i] += other._counts[i];
    }

    /// <summary>Returns a percentile in nanoseconds. The result may be up to one eighth too high.</summary>
    public long Percentile(double percent)
    {
        var left = Math.Max(1, (long)Math.Ceiling(Total * percent / 100));
        for (var i = 0; i < _counts.Length; i++)
        {
            left -= _counts[i];
            if (left <= 0)
                return EndOf(i);
        }

        return 0;
    }

    /// <summary>Returns cumulative counts for the bounds 1.024 µs, 2.048 µs and so on, omitting bounds that add no samples.</summary>
    public IEnumerable<(long Microseconds, long Count)> GetCumulativeBuckets()
    {
        const int FirstOctave = 10;

        var (count, total) = (_counts.AsSpan(0, FirstOctave << PartBits).ToArray().Sum(), Total);
        for (var octave = FirstOctave; octave < Octaves; octave++)
        {
            var before = count;
            if (octave > FirstOctave)
                count += _counts.AsSpan((octave - 1) << PartBits, 1 << PartBits).ToArray().Sum();
            if (count > before || (octave == FirstOctave && count > 0))
                yield return ((1L << octave) / 1000, count);
            if (count == total)
                yield break;
        }
    }

    [Obsolete("Use GetCumulativeBuckets.")]
    public IEnumerable<(long Microseconds, long Count)> Doublings() => GetCumulativeBuckets();

    private static int BucketOf(long value)
    {
        value = Math.Clamp(value, 1, (1L << Octaves) - 1);
        var octave = BitOperations.Log2((ulong)value);
        var parts = octave < PartBits ? value << (PartBits - octave) : value >> (octave - PartBits);
        return (octave << PartBits) | (int)(parts & ((1 << PartBits) - 1));
    }

    private static long EndOf(int bucket)
    {
        var (octave, part) = (bucket >> PartBits, bucket & ((1 << PartBits) - 1));
        return ((1L << octave) * ((1 << PartBits) + part + 1)) >> PartBits;
    }
}
