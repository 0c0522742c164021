using AkkaKv.Core.Search.Commands;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>The members are named as in COMBINE.</summary>
internal enum CombinationMethod
{
    /// <summary>Reciprocal rank fusion.</summary>
    Rrf,

    /// <summary>A weighted sum of the scores.</summary>
    Linear,
}

/// <summary>The arguments of COMBINE, with Redis's defaults.</summary>
internal sealed class Combination
{
    public CombinationMethod Method { get; private set; }

    /// <summary>The most documents that each subquery contributes.</summary>
    public int Window { get; private set; } = 20;

    /// <summary>What RRF adds to each rank.</summary>
    public double Constant { get; private set; } = 60;

    public double TextWeight { get; private set; } = 0.3;

    public double VectorWeight { get; private set; } = 0.7;

    /// <summary>Null without YIELD_SCORE_AS.</summary>
    public byte[]? ScoreName { get; private set; }

    /// <summary>Takes what follows COMBINE.</summary>
    public void Read(ref ArgumentReader reader)
    {
        Method = reader.Take<CombinationMethod>();
        var isLinear = Method == CombinationMethod.Linear;
        double? alpha = null;
        double? beta = null;
        var list = new ArgumentReader(reader.TakeList(), first: 0);
        while (list.Left > 0)
        {
            if (list.TryTake("WINDOW"u8)) Window = (int)list.TakeInteger(1, int.MaxValue);
            else if (list.TryTake("YIELD_SCORE_AS"u8)) ScoreName = list.Take().ToArray();
            else if (!isLinear && list.TryTake("CONSTANT"u8)) Constant = list.TakeNumber(0, double.MaxValue);
            else if (isLinear && list.TryTake("ALPHA"u8)) alpha = list.TakeNumber(double.MinValue, double.MaxValue);
            else if (isLinear && list.TryTake("BETA"u8)) beta = list.TakeNumber(double.MinValue, double.MaxValue);
            else list.RejectNextIn(isLinear ? "LINEAR" : "RRF");
        }

        reader.Fail(list.Error);
        if (alpha.HasValue != beta.HasValue) reader.Fail($"Missing value for {(alpha is null ? "ALPHA" : "BETA")}");
        TextWeight = alpha ?? TextWeight;
        VectorWeight = beta ?? VectorWeight;

        // NRedisStack leaves the name out of the count.
        if (reader.TryTake("YIELD_SCORE_AS"u8)) ScoreName = reader.Take().ToArray();
    }
}
