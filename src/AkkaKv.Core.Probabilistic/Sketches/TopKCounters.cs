using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>
/// The counters of a top-k sketch, after HeavyKeeper (Gong et al., 2018). An item has one counter in each row. If another item owns it,
/// the counter decays, the less likely the higher it is, and changes its owner at zero.
/// </summary>
internal sealed class TopKCounters(SparseDraft draft, TopKHeader header, long seed = 0)
{
    /// <summary>A random draw is one of this many equally likely numbers.</summary>
    private const long Outcomes = 1L << 53;

    private const int PowerWork = 4;

    private DeterministicRandom _random = new(seed);

    /// <summary>Returns the highest of the counters that an item owns; 0 if it owns none.</summary>
    public uint Estimate(ReadOnlySpan<byte> item) => Count(item, increment: null).Count;

    /// <summary>Counts an item, and returns its estimate.</summary>
    public TopKCounter Add(ReadOnlySpan<byte> item, uint increment) => Count(item, increment);

    /// <summary>Multiplication gives the same bits on every machine, and is several times faster than a general power function.</summary>
    private static double Power(double number, uint exponent)
    {
        var power = 1.0;
        for (; exponent > 0; exponent >>= 1, number *= number)
        {
            if ((exponent & 1) != 0) power *= number;
        }

        return power;
    }

    private TopKCounter Count(ReadOnlySpan<byte> item, uint? increment)
    {
        var (fingerprint, estimate) = (draft.ChargeHash(item) ? TopKCounter.FingerprintOf(item) : 0, 0U);
        for (var row = 0; row < header.Depth && draft.ChargeHash(item); row++)
        {
            var index = (row * header.Width) + (Murmur.Hash32(item, seed: (uint)row) % header.Width);
            var old = TopKCounter.Of(draft.Read(header.Counters, index));
            var counter = increment is not { } added ? old
                : old.Count == 0 || old.Fingerprint == fingerprint ? new(fingerprint, uint.CreateSaturating((long)old.Count + added))
                : Decay(old, new TopKCounter(fingerprint, added));
            if (counter != old) draft.Write(header.Counters, index, counter.Word);
            if (counter.Fingerprint == fingerprint) estimate = Math.Max(estimate, counter.Count);
        }

        return new TopKCounter(fingerprint, estimate);
    }

    /// <summary>Each unit of the challenger's count is one attempt. If the owner's count reaches zero, the rest takes its place.</summary>
    private TopKCounter Decay(TopKCounter owner, TopKCounter challenger)
    {
        var chances = ChancesAgainst(owner.Count);
        for (var left = challenger.Count; left > 0 && chances > 0 && draft.Charge(1); left--)
        {
            if (_random.NextBelow(Outcomes) >= chances) continue;
            if (owner.Count == 1) return challenger with { Count = left };
            owner = owner with { Count = owner.Count - 1 };
            chances = ChancesAgainst(owner.Count);
        }

        return owner;
    }

    private long ChancesAgainst(uint count)
    {
        draft.Charge(PowerWork);
        return (long)(Power(header.Decay, count) * Outcomes);
    }
}
