namespace AkkaKv.Verification.Load;

/// <summary>The distribution of requests over keys.</summary>
internal enum Distribution
{
    /// <summary>All keys are equally likely.</summary>
    Uniform,

    /// <summary>YCSB's Zipfian distribution with the constant 0.99. The popular keys are scattered over the key space.</summary>
    Zipfian,
}

/// <summary>Chooses keys from a distribution. The sequence depends only on the seed.</summary>
internal sealed class KeyChooser
{
    private const double Theta = 0.99;

    private readonly int _keys;
    private readonly Distribution _distribution;
    private readonly double _zeta;
    private readonly double _eta;
    private readonly double _secondBound;
    private ulong _state;

    public KeyChooser(int keys, Distribution distribution, int seed)
    {
        _keys = keys;
        _distribution = distribution;
        _state = Mix((ulong)seed); // A multiple of the generator's step would give all seeds the same sequence, only shifted.
        if (distribution != Distribution.Zipfian)
            return;

        // Gray et al., "Quickly generating billion-record synthetic databases", as YCSB uses it.
        for (var i = 1; i <= keys; i++)
            _zeta += 1 / Math.Pow(i, Theta);
        _secondBound = 1 + Math.Pow(0.5, Theta);
        _eta = (1 - Math.Pow(2.0 / keys, 1 - Theta)) / (1 - (_secondBound / _zeta));
    }

    public int Next() => _distribution == Distribution.Uniform ? NextBelow(_keys) : Zipfian();

    /// <summary>Returns true with the given probability, in percent.</summary>
    public bool NextBool(int percent) => percent >= 100 || (percent > 0 && NextBelow(100) < percent);

    private int Zipfian()
    {
        var uniform = (NextUInt64() >> 11) * (1.0 / (1UL << 53));
        var uz = uniform * _zeta;
        var rank = uz < 1 ? 0 : uz < _secondBound ? 1 : (long)(_keys * Math.Pow((_eta * uniform) - _eta + 1, 1 / (1 - Theta)));
        return (int)(Mix((ulong)rank) % (ulong)_keys);
    }

    private int NextBelow(int bound) => (int)((ulong)(uint)(NextUInt64() >> 32) * (ulong)bound >> 32);

    // SplitMix64.
    private ulong NextUInt64() => Mix(_state += 0x9E3779B97F4A7C15UL);

    /// <summary>Scrambles the bits of a number.</summary>
    public static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }
}
