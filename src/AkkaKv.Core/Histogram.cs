using System.Numerics;

namespace AkkaKv.Core;

/// <summary>How long something took, very many times: counted in classes that are an eighth of a power of two wide.</summary>
public sealed class Histogram
{
    private const int PartBits = 3;

    /// <summary>The last class has what took longer than 36 minutes.</summary>
    private const int Octaves = 41;

    private readonly long[] _counts = new long[Octaves << PartBits];

    /// <summary>How many there are.</summary>
    public long Total => _counts.Sum();

    /// <summary>Those that took something, class by class: nanoseconds in which each was over, and how many they are.</summary>
    public IEnumerable<(long Nanoseconds, long Count)> Buckets =>
        _counts.Select(static (count, bucket) => (EndOf(bucket), count)).Where(static counted => counted.count > 0);

    /// <summary>Callable from any thread.</summary>
    public void Add(long nanoseconds, int times) => Interlocked.Add(ref _counts[BucketOf(nanoseconds)], times);

    /// <summary>One that took from one moment to another.</summary>
    public void Add(Instant from, Instant to) => Add(to.Nanoseconds - from.Nanoseconds, 1);

    /// <summary>Adds all that another one has by now.</summary>
    public void Add(Histogram other)
    {
        for (var i = 0; i < _counts.Length; i++)
            _counts[i] += other._counts[i];
    }

    /// <summary>The time within which so many percent were done, in nanoseconds, or up to an eighth more.</summary>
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

    /// <summary>How many took no longer than 1.024 microseconds, 2.048 and so on, from the first that says something to the last.</summary>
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
