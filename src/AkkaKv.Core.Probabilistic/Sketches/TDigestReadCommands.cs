using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>Base class of the commands that estimate. They compress a copy, where Redis compresses the t-digest itself.</summary>
internal abstract class TDigestEstimateOperation(int code, string line, string summary)
    : TDigestOperation(code, line, summary, CommandFlags.ReadOnly)
{
    /// <summary>The work of parsing an argument and searching for it.</summary>
    private const int ArgumentWork = 32;

    /// <summary>Returns the error for an invalid argument after the key; otherwise null.</summary>
    protected abstract string? CheckArgument(ReadOnlySpan<byte> argument);

    /// <summary>Writes the estimate for one argument.</summary>
    /// <param name="distribution">Null if the t-digest is empty.</param>
    protected abstract void Write(ReplyWriter reply, Distribution? distribution, ReadOnlySpan<byte> argument);

    protected sealed override string? Check(RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count; i++)
        {
            if (CheckArgument(arguments[i]) is { } error) return error;
        }

        return null;
    }

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var distribution = DistributionOf(draft);
        if (!draft.Charge((long)x.Count * ArgumentWork)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count; i++) Write(x.Reply, distribution, x[i]);
    }
}

internal sealed class TDigestQuantile() : TDigestEstimateOperation(
    614, "TDIGEST.QUANTILE key quantile [quantile ...]", "Estimates the values below which the given fractions of a t-digest lie.")
{
    protected override string? CheckArgument(ReadOnlySpan<byte> argument) =>
        !FloatText.TryParse(argument, out var quantile) ? "ERR T-Digest: error parsing quantile"
        : quantile is < 0 or > 1 ? "ERR T-Digest: quantile should be in [0,1]"
        : null;

    protected override void Write(ReplyWriter reply, Distribution? distribution, ReadOnlySpan<byte> argument) =>
        WriteEstimate(reply, distribution?.ValueAt(FloatText.Read(argument) * distribution.Count));
}

internal sealed class TDigestCdf() : TDigestEstimateOperation(
    615, "TDIGEST.CDF key value [value ...]", "Estimates the fractions of a t-digest that lie below the given values.")
{
    protected override string? CheckArgument(ReadOnlySpan<byte> argument) =>
        FloatText.TryParse(argument, out _) ? null : "ERR T-Digest: error parsing cdf";

    protected override void Write(ReplyWriter reply, Distribution? distribution, ReadOnlySpan<byte> argument) =>
        WriteEstimate(reply, distribution?.RankOf(FloatText.Read(argument)) / distribution?.Count);
}

internal sealed class TDigestRank() : TDigestRankOperation(
    616, "TDIGEST.RANK key value [value ...]", "Estimates how many observations of a t-digest lie below each value.", isReverse: false);

internal sealed class TDigestRevRank() : TDigestRankOperation(
    617, "TDIGEST.REVRANK key value [value ...]", "Estimates how many observations of a t-digest lie above each value.", isReverse: true);

/// <summary>The rank is -1 for a value before the first observation, and -2 in an empty t-digest. Halves are rounded down.</summary>
internal abstract class TDigestRankOperation(int code, string line, string summary, bool isReverse)
    : TDigestEstimateOperation(code, line, summary)
{
    protected sealed override string? CheckArgument(ReadOnlySpan<byte> argument) =>
        FloatText.TryParse(argument, out _) ? null : "ERR T-Digest: error parsing value";

    protected sealed override void Write(ReplyWriter reply, Distribution? distribution, ReadOnlySpan<byte> argument) =>
        reply.Integer(distribution is null ? -2 : RankOf(distribution, FloatText.Read(argument)));

    private long RankOf(Distribution distribution, double value)
    {
        if (isReverse ? value > distribution.Max : value < distribution.Min) return -1;
        var rank = distribution.RankOf(value);
        return (long)Math.Ceiling((isReverse ? distribution.Count - rank : rank) - 0.5);
    }
}

internal sealed class TDigestByRank() : TDigestByRankOperation(
    618, "TDIGEST.BYRANK key rank [rank ...]", "Estimates the values with the given ranks in a t-digest, where 0 is the lowest.",
    isReverse: false);

internal sealed class TDigestByRevRank() : TDigestByRankOperation(
    619, "TDIGEST.BYREVRANK key reverse_rank [reverse_rank ...]",
    "Estimates the values with the given ranks in a t-digest, where 0 is the highest.", isReverse: true);

/// <summary>A rank beyond the last observation has an infinite value.</summary>
internal abstract class TDigestByRankOperation(int code, string line, string summary, bool isReverse)
    : TDigestEstimateOperation(code, line, summary)
{
    protected sealed override string? CheckArgument(ReadOnlySpan<byte> argument) =>
        !RespNumber.TryParse(argument, out var rank) ? "ERR T-Digest: error parsing rank"
        : rank < 0 ? "ERR T-Digest: rank needs to be non negative"
        : null;

    protected sealed override void Write(ReplyWriter reply, Distribution? distribution, ReadOnlySpan<byte> argument) =>
        WriteEstimate(reply, distribution is not null && RespNumber.TryParse(argument, out var rank) ? ValueAt(distribution, rank) : null);

    private double ValueAt(Distribution distribution, long rank) => rank >= distribution.Count
        ? isReverse ? double.NegativeInfinity : double.PositiveInfinity
        : distribution.ValueAt(isReverse ? distribution.Count - 1 - rank : rank);
}

internal sealed class TDigestTrimmedMean() : TDigestOperation(
    620, "TDIGEST.TRIMMED_MEAN key low_cut_quantile high_cut_quantile", "Estimates the mean of a t-digest between two quantiles.",
    CommandFlags.ReadOnly)
{
    protected override string? Check(RequestArguments arguments) =>
        !FloatText.TryParse(arguments[2], out var low) ? "ERR T-Digest: error parsing low_cut_percentile"
        : !FloatText.TryParse(arguments[3], out var high) ? "ERR T-Digest: error parsing high_cut_percentile"
        : low is < 0 or > 1 || high is < 0 or > 1 ? "ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]"
        : low >= high ? "ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile"
        : null;

    protected override void Run(ref Execution x, SparseDraft draft) =>
        WriteEstimate(x.Reply, DistributionOf(draft)?.MeanBetween(FloatText.Read(x[2]), FloatText.Read(x[3])));
}

internal sealed class TDigestMin() : TDigestOperation(
    621, "TDIGEST.MIN key", "Returns the lowest observation of a t-digest.", Reads | CommandFlags.Fast)
{
    protected override void Run(ref Execution x, SparseDraft draft) =>
        WriteEstimate(x.Reply, TDigestHeader.Of(draft.Stored) is { Weight: > 0 } header ? header.Min : null);
}

internal sealed class TDigestMax() : TDigestOperation(
    622, "TDIGEST.MAX key", "Returns the highest observation of a t-digest.", Reads | CommandFlags.Fast)
{
    protected override void Run(ref Execution x, SparseDraft draft) =>
        WriteEstimate(x.Reply, TDigestHeader.Of(draft.Stored) is { Weight: > 0 } header ? header.Max : null);
}

internal sealed class TDigestInfo() : TDigestOperation(
    623, "TDIGEST.INFO key", "Returns the parameters and statistics of a t-digest.", Reads | CommandFlags.Fast)
{
    /// <summary>What Redis adds to the size of the centroids for its own structure.</summary>
    private const int FixedBytes = 80;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = TDigestHeader.Of(draft.Stored);
        x.Reply.Map(9);
        WriteField(x.Reply, "Compression"u8, header.Compression);
        WriteField(x.Reply, "Capacity"u8, header.Capacity);
        WriteField(x.Reply, "Merged nodes"u8, header.Merged);
        WriteField(x.Reply, "Unmerged nodes"u8, header.Unmerged);
        WriteField(x.Reply, "Merged weight"u8, header.MergedWeight);
        WriteField(x.Reply, "Unmerged weight"u8, header.UnmergedWeight);
        WriteField(x.Reply, "Observations"u8, header.Weight);
        WriteField(x.Reply, "Total compressions"u8, header.Compressions);
        WriteField(x.Reply, "Memory usage"u8, FixedBytes + header.Centroids.Length);
    }
}
