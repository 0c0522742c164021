using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Sketches;

internal sealed class TDigestCreate() : TDigestOperation(
    610, "TDIGEST.CREATE key [COMPRESSION compression]", "Creates a t-digest, which estimates quantiles.", Creates)
{
    protected override string? MissingError => null;

    protected override string? Check(RequestArguments arguments) => arguments.Count switch
    {
        2 => null,
        4 => arguments.Is(2, "COMPRESSION"u8) ? ReadCompression(arguments[3], out _) : WrongKeyword,
        _ => Errors.WrongNumberOfArguments(Name),
    };

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = new TDigestHeader(x.Count == 2 ? TDigestHeader.DefaultCompression : x.Integer(3));
        Create(x.Reply, draft, header.Encode(), "ERR T-Digest: key already exists");
    }
}

internal sealed class TDigestReset() : TDigestOperation(
    611, "TDIGEST.RESET key", "Removes all observations from a t-digest.", CommandFlags.WriteOnly | CommandFlags.Fast)
{
    protected override void Run(ref Execution x, SparseDraft draft) =>
        Store(x.Reply, draft, new TDigest(new TDigestHeader(TDigestHeader.Of(draft.Stored).Compression)));
}

internal sealed class TDigestAdd() : TDigestOperation(
    612, "TDIGEST.ADD key value [value ...]", "Adds observations to a t-digest.", CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory)
{
    /// <summary>The most values that are appended in place. More are cheaper to add to a copy, whose words are not tracked.</summary>
    private const int AppendedMax = 4096;

    protected override string? Check(RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count; i++)
        {
            if (!FloatText.TryParse(arguments[i], out var value)) return "ERR T-Digest: error parsing val parameter";
            if (!double.IsFinite(value)) return "ERR T-Digest: val parameter needs to be a finite number";
        }

        return null;
    }

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = TDigestHeader.Of(draft.Stored);
        var values = x.Arguments.From(2);
        if (values.Count > TDigestHeader.WeightMax - header.Weight)
        {
            x.Reply.Error(Overflow);
        }
        else if (values.Count <= Math.Min(header.FreeCount, AppendedMax))
        {
            Append(draft, header, values);
            x.Reply.Ok();
        }
        else if (ChargeAdding(draft, values.Count) && Load(draft, draft.Stored, Math.Min(values.Count, header.FreeCount)) is { } digest)
        {
            var added = 0;
            while (added < values.Count && digest.TryAdd(CentroidOf(values[added]))) added++;
            if (added < values.Count) x.Reply.Error(Overflow);
            else Store(x.Reply, draft, digest);
        }
    }

    /// <summary>Adding zero turns -0 into 0.</summary>
    private static Centroid CentroidOf(ReadOnlySpan<byte> text) => new(FloatText.Read(text) + 0.0, Weight: 1);

    private static void Append(SparseDraft draft, TDigestHeader header, RequestArguments values)
    {
        for (var i = 0; i < values.Count; i++)
        {
            var centroid = CentroidOf(values[i]);
            draft.Write(header.Centroids, 2 * header.Count, BitConverter.DoubleToUInt64Bits(centroid.Mean));
            draft.Write(header.Centroids, (2 * header.Count) + 1, (ulong)centroid.Weight);
            header = header.With(centroid);
        }

        draft.PutHeader(header.Encode());
    }
}

internal sealed class TDigestMerge() : TDigestOperation(
    613, "TDIGEST.MERGE destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE]",
    "Adds the observations of t-digests to another, which is created if necessary.", Merges, MergedKeys)
{
    protected override string? MissingError => null;

    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var keys) ? "ERR T-Digest: error parsing numkeys"
        : keys < 1 ? "ERR T-Digest: numkeys needs to be a positive integer"
        : keys > arguments.Count - 3 ? Errors.WrongNumberOfArguments(Name)
        : ReadOptions(arguments.From(3 + (int)keys), out _, out _);

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        if (!TryFindSources(ref x, NoSuchKey, out var sources)) return;
        ReadOptions(x.Arguments.From(3 + sources.Length), out var compression, out var overrides);
        var keepsOwn = draft.Exists && !overrides;
        if (compression == 0) compression = (keepsOwn ? [draft.Stored] : sources).Max(static value => TDigestHeader.Of(value).Compression);

        var merged = new TDigest(new TDigestHeader(compression));
        foreach (var source in keepsOwn ? sources.Prepend(draft.Stored) : sources)
        {
            var count = merged.Header.Count + TDigestHeader.Of(source).Count;
            if (Load(draft, source, count) is not { } digest || !ChargeAdding(draft, merged.Header.Count + digest.Header.Count)) return;
            if (merged.TryAdd(digest)) continue;
            x.Reply.Error(Overflow);
            return;
        }

        Store(x.Reply, draft, merged);
    }

    /// <param name="compression">0 if the option is absent.</param>
    private string? ReadOptions(RequestArguments options, out long compression, out bool overrides)
    {
        (compression, overrides) = (0, false);
        for (var i = 0; i < options.Count; i++)
        {
            if (options.Is(i, "OVERRIDE"u8)) overrides = true;
            else if (!options.Is(i, "COMPRESSION"u8)) return WrongKeyword;
            else if (++i == options.Count) return Errors.WrongNumberOfArguments(Name);
            else if (ReadCompression(options[i], out compression) is { } error) return error;
        }

        return null;
    }
}
