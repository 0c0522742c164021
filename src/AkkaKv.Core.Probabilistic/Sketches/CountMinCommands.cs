using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>Base class of the commands on a count-min sketch that exists.</summary>
internal abstract class CountMinOperation(int code, string line, string summary, CommandFlags flags, KeySpec? keys = null)
    : SparseOperation(code, CountMinSketchType.Group, line, summary, flags, keys)
{
    protected sealed override string MissingError => "CMS: key does not exist";
}

/// <summary>Base class of the commands that create a count-min sketch.</summary>
internal abstract class CountMinInitOperation(int code, string line, string summary)
    : SparseOperation(code, CountMinSketchType.Group, line, summary, Creates)
{
    protected sealed override string? MissingError => null;

    protected sealed override string WrongTypeError => "CMS: key already exists";

    /// <summary>Reads the dimensions, which may be too large. Returns the error, or null.</summary>
    protected abstract string? Read(RequestArguments arguments, out long width, out long depth);

    protected sealed override string? Check(RequestArguments arguments) =>
        Read(arguments, out var width, out var depth) ?? (new CountMinHeader(width, depth).IsValid
            ? null
            : "CMS: Insufficient memory to create the key: width times depth may be at most 67108864");

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        Read(x.Arguments, out var width, out var depth);
        Create(x.Reply, draft, new CountMinHeader(width, depth).Encode(), WrongTypeError);
    }
}

internal sealed class CmsInitByDim() : CountMinInitOperation(
    590, "CMS.INITBYDIM key width depth", "Creates a count-min sketch with the given dimensions.")
{
    protected override string? Read(RequestArguments arguments, out long width, out long depth)
    {
        depth = 0;
        if (!RespNumber.TryParse(arguments[2], out width) || width < 1) return "CMS: invalid width";
        return RespNumber.TryParse(arguments[3], out depth) && depth > 0 ? null : "CMS: invalid depth";
    }
}

internal sealed class CmsInitByProb() : CountMinInitOperation(
    591, "CMS.INITBYPROB key error probability", "Creates a count-min sketch that exceeds an error with at most the given probability.")
{
    protected override string? Read(RequestArguments arguments, out long width, out long depth)
    {
        (width, depth) = (0, 0);
        if (!FloatText.TryParse(arguments[2], out var error) || error is <= 0 or >= 1) return "CMS: invalid overestimation value";
        if (!FloatText.TryParse(arguments[3], out var probability) || probability is <= 0 or >= 1) return "CMS: invalid prob value";

        // With this width, each row halves the probability that an estimate is too high by more than the error.
        (width, depth) = (long.CreateSaturating(Math.Ceiling(2 / error)), -Math.ILogB(probability));
        return null;
    }
}

internal sealed class CmsIncrBy() : CountMinOperation(
    592, "CMS.INCRBY key item increment [item increment ...]", "Increases the counts of items in a count-min sketch.", Adds)
{
    protected override string? Check(RequestArguments arguments)
    {
        if (arguments.Count % 2 != 0) return Errors.WrongNumberOfArguments(Name);
        for (var i = 3; i < arguments.Count; i += 2)
        {
            if (!RespNumber.TryParse(arguments[i], out var increment)) return "CMS: Cannot parse number";
            if (increment < 0) return "CMS: Number cannot be negative";
        }

        return null;
    }

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var sketch = new CountMinSketch(draft);
        x.Reply.Array((x.Count - 2) / 2);
        for (var i = 2; i < x.Count && !draft.IsExhausted; i += 2)
        {
            var estimate = sketch.Add(x[i], x.Integer(i + 1));
            if (estimate == uint.MaxValue) x.Reply.Error("CMS: INCRBY overflow");
            else x.Reply.Integer(estimate);
        }

        draft.PutHeader(sketch.Header.Encode());
    }
}

internal sealed class CmsQuery() : CountMinOperation(
    593, "CMS.QUERY key item [item ...]", "Returns upper bounds for the counts of items in a count-min sketch.", Reads)
{
    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var sketch = new CountMinSketch(draft);
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !draft.IsExhausted; i++) x.Reply.Integer(sketch.Add(x[i], increment: 0));
    }
}

internal sealed class CmsMerge() : CountMinOperation(
    594, "CMS.MERGE destination numkeys source [source ...] [WEIGHTS weight [weight ...]]",
    "Replaces a count-min sketch with the weighted sum of others.", Merges, MergedKeys)
{
    protected override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[2], out var keys)) return "CMS: invalid numkeys";
        if (keys < 1) return "CMS: Number of keys must be positive";
        if (keys == arguments.Count - 3) return null;
        if (keys > arguments.Count - 3 || !arguments.Is(3 + (int)keys, "WEIGHTS"u8)) return "CMS: wrong number of keys";
        if (arguments.Count != 4 + (2 * keys)) return "CMS: wrong number of keys/weights";
        for (var i = 4 + (int)keys; i < arguments.Count; i++)
        {
            if (!RespNumber.TryParse(arguments[i], out _)) return "CMS: invalid weight value";
        }

        return null;
    }

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        if (!TryFindSources(ref x, MissingError, out var sources)) return;
        var (sketch, weights) = (new CountMinSketch(draft), new long[sources.Length]);
        for (var i = 0; i < sources.Length; i++) weights[i] = x.Count > 3 + sources.Length ? x.Integer(4 + sources.Length + i) : 1;
        if (!Array.TrueForAll(sources, source => CountMinHeader.Of(source) with { Count = sketch.Header.Count } == sketch.Header))
            x.Reply.Error("CMS: width/depth is not equal");
        else if (sketch.TryMerge(sources, weights))
            x.Reply.Ok();
        else
            x.Reply.Error("CMS: MERGE overflow");
    }
}

internal sealed class CmsInfo() : CountMinOperation(
    595, "CMS.INFO key", "Returns the dimensions and total count of a count-min sketch.", Reads | CommandFlags.Fast)
{
    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = CountMinHeader.Of(draft.Stored);
        x.Reply.Map(3);
        WriteField(x.Reply, "width"u8, header.Width);
        WriteField(x.Reply, "depth"u8, header.Depth);
        WriteField(x.Reply, "count"u8, header.Count);
    }
}
