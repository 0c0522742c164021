using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>Base class of the commands on a top-k sketch that exists.</summary>
internal abstract class TopKOperation(int code, string line, string summary, CommandFlags flags)
    : SparseOperation(code, TopKType.Group, line, summary, flags)
{
    protected sealed override string MissingError => "TopK: key does not exist";
}

internal sealed class TopKReserve() : SparseOperation(
    600, TopKType.Group, "TOPK.RESERVE key topk [width depth decay]", "Creates a sketch that finds the most frequent items.", Creates)
{
    protected override string? MissingError => null;

    protected override string WrongTypeError => "TopK: key already exists";

    protected override string? Check(RequestArguments arguments)
    {
        if (arguments.Count is not (3 or 6)) return Errors.WrongNumberOfArguments(Name);
        var header = Read(arguments);
        return header.K < 1 ? "TopK: invalid k"
            : header.K > TopKHeader.KMax ? "TopK: invalid k: it may be at most 1000000"
            : header.Width < 1 ? "TopK: invalid width"
            : header.Depth < 1 ? "TopK: invalid depth"
            : header.Decay is <= 0 or > 1 ? "TopK: invalid decay value. must be '<= 1' & '> 0'"
            : !header.IsValid ? "ERR Insufficient memory to create topk data structure: width times depth may be at most 33554432"
            : null;
    }

    protected override void Run(ref Execution x, SparseDraft draft) => Create(x.Reply, draft, Read(x.Arguments).Encode(), WrongTypeError);

    /// <summary>An argument that is no number is read as 0, which is invalid.</summary>
    private static TopKHeader Read(RequestArguments arguments) => arguments.Count == 3
        ? new TopKHeader(Number(arguments[2]))
        : new TopKHeader(Number(arguments[2]), Number(arguments[3]), Number(arguments[4]), FloatText.Read(arguments[5]));

    private static long Number(ReadOnlySpan<byte> text) => RespNumber.TryParse(text, out var number) ? number : 0;
}

internal sealed class TopKAdd() : TopKAddOperation(
    601, "TOPK.ADD key item [item ...]", "Counts items in a top-k sketch, and returns those that they expel from its list.", step: 1);

internal sealed class TopKIncrBy() : TopKAddOperation(
    602, "TOPK.INCRBY key item increment [item increment ...]",
    "Increases the counts of items in a top-k sketch, and returns those that they expel from its list.", step: 2);

/// <summary>Base class of the commands that count items. As in Redis, the reply ends with an error at an invalid increment.</summary>
/// <param name="step">The number of arguments for each item.</param>
internal abstract class TopKAddOperation(int code, string line, string summary, int step)
    : TopKOperation(code, line, summary, Adds | CommandFlags.Nondeterministic)
{
    private const int IncrementMax = 100_000;

    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count % step == 0 ? null : Errors.WrongNumberOfArguments(Name);

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var header = TopKHeader.Of(draft.Stored);
        var end = 2;
        for (; end < x.Count && IncrementAt(x.Arguments, end) is not null; end += step)
        {
            if (x[end].Length <= header.ItemBytesMax) continue;
            x.Reply.Error($"{Errors.TooLong("item", header.ItemBytesMax)} in a top-k sketch with this k");
            return;
        }

        var (counters, heap) = (new TopKCounters(draft, header, x.RandomSeed), new TopKHeap(draft, header));
        x.Reply.Array(((end - 2) / step) + (end < x.Count ? 1 : 0));
        for (var i = 2; i < end && !draft.IsExhausted; i += step)
        {
            if (heap.Offer(x[i], counters.Add(x[i], IncrementAt(x.Arguments, i)!.Value)) is { } expelled) x.Reply.Bulk(expelled.AsSpan());
            else x.Reply.Null();
        }

        if (end < x.Count) x.Reply.Error("TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000");
    }

    private uint? IncrementAt(RequestArguments arguments, int item) =>
        step == 1 ? 1
        : RespNumber.TryParse(arguments[item + 1], out var number) && number is >= 0 and <= IncrementMax ? (uint)number
        : null;
}

internal sealed class TopKQuery() : TopKOperation(
    603, "TOPK.QUERY key item [item ...]", "Returns for each item whether it is in the list of a top-k sketch.", Reads)
{
    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var heap = new TopKHeap(draft, TopKHeader.Of(draft.Stored));
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !draft.IsExhausted; i++) x.Reply.Boolean(heap.Contains(x[i]));
    }
}

internal sealed class TopKCount() : TopKOperation(
    604, "TOPK.COUNT key item [item ...]", "Returns estimates of the counts of items in a top-k sketch, which tend to be too low.", Reads)
{
    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var counters = new TopKCounters(draft, TopKHeader.Of(draft.Stored));
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !draft.IsExhausted; i++) x.Reply.Integer(counters.Estimate(x[i]));
    }
}

internal sealed class TopKList() : TopKOperation(
    605, "TOPK.LIST key [WITHCOUNT]", "Returns the list of a top-k sketch, the most frequent item first.", CommandFlags.ReadOnly)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 3 && !arguments.Is(2, "WITHCOUNT"u8) ? "WITHCOUNT keyword expected"
        : null;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var (items, hasCounts) = (new TopKHeap(draft, TopKHeader.Of(draft.Stored)).ToList(), x.Count == 3);
        if (draft.IsExhausted) return;
        x.Reply.Array(items.Count * (hasCounts ? 2 : 1));
        foreach (var (item, count) in items)
        {
            x.Reply.Bulk(item.AsSpan());
            if (hasCounts) x.Reply.Integer(count);
        }
    }
}

internal sealed class TopKInfo() : TopKOperation(
    606, "TOPK.INFO key", "Returns the parameters of a top-k sketch.", Reads | CommandFlags.Fast)
{
    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = TopKHeader.Of(draft.Stored);
        x.Reply.Map(4);
        WriteField(x.Reply, "k"u8, header.K);
        WriteField(x.Reply, "width"u8, header.Width);
        WriteField(x.Reply, "depth"u8, header.Depth);
        x.Reply.SimpleString("decay"u8);
        x.Reply.Double(header.Decay);
    }
}
