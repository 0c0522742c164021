using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

internal sealed class VCard() : VectorSetRead(
    676, "VCARD key", "Returns the number of elements in a vector set.", FastRead | CommandFlags.ReturnsSize)
{
    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        x.Reply.Integer(set.Elements.Count);
        return null;
    }
}

internal sealed class VDim() : VectorSetRead(
    677, "VDIM key", "Returns the number of dimensions of the vectors in a set.", FastRead | CommandFlags.ReturnsSize)
{
    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        if (set.IsEmpty) return "ERR key does not exist";
        x.Reply.Integer(set.Format.Dimensions);
        return null;
    }
}

/// <summary>The figures of the graph describe the single layer that VLINKS and DUMP report.</summary>
internal sealed class VInfo() : VectorSetRead(678, "VINFO key", "Returns the parameters and the size of a vector set.", FastRead)
{
    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        var (reply, size) = (x.Reply, set.Elements.Count);
        if (set.IsEmpty)
        {
            reply.NullArray();
            return null;
        }

        reply.Map(9);
        reply.SimpleString("quant-type"u8);
        reply.SimpleString(set.Format.QuantizationName);
        Field("hnsw-m"u8, set.Format.Links);
        Field("vector-dim"u8, set.Format.Dimensions);
        Field("projection-input-dim"u8, set.Header.InputDimensions);
        Field("size"u8, size);
        Field("max-level"u8, 0);
        Field("attributes-count"u8, set.Header.AttributeCount);
        Field("vset-uid"u8, 1);
        Field("hnsw-max-node-uid"u8, size);
        return null;

        void Field(ReadOnlySpan<byte> name, long value)
        {
            reply.SimpleString(name);
            reply.Integer(value);
        }
    }
}

/// <summary>With a negative count, an element may be returned more than once.</summary>
internal sealed class VRandMember() : Operation(
    679, VectorSetType.Group, "VRANDMEMBER key [count]", "Returns random elements of a vector set.",
    CommandFlags.ReadOnly | CommandFlags.Nondeterministic | CommandFlags.Slow, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 3 && !RespNumber.TryParse(arguments[2], out _) ? "ERR COUNT value is not an integer"
        : DeterministicRandom.CheckCount(arguments, 2);

    public override bool IsExpensiveRead(RequestArguments arguments) => DeterministicRandom.IsLargeCount(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (x.Count == 3 && x.Integer(2) == 0) x.Reply.Array(0);
        else if (x.TryFind<VectorSetValue>(x[1], out var set)) x.RandomElements(set.Elements, liveIndexes: null);
    }
}

internal sealed class VRange() : VectorSetRead(
    680, "VRANGE key start end [count]", "Returns the elements of a vector set whose names are in a lexicographical range.",
    CommandFlags.ReadOnly)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 5 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 5 && !RespNumber.TryParse(arguments[4], out _) ? "ERR invalid COUNT value"
        : !IsBound(arguments[2]) ? "ERR invalid start range format"
        : !IsBound(arguments[3]) ? "ERR invalid end range format"
        : arguments[2][0] == '+' || arguments[3][0] == '-' ? "ERR '-' can only be used as first argument, '+' only as second"
        : null;

    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection) => CountIn(arguments);

    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        var start = PositionOf(set, x[2], skipsEqual: x[2][0] == '(');
        var count = Math.Clamp(PositionOf(set, x[3], skipsEqual: x[3][0] == '[') - start, 0, CountIn(x.Arguments));
        if (!budget.Visit(count)) return null;
        x.Reply.Array((int)count);
        var cursor = set.Elements.At(start);
        for (var i = 0; i < count && !x.Budget.IsExceeded; i++, cursor.MoveNext()) x.Reply.Bulk(NameTree.At(cursor));
        return null;
    }

    private static bool IsBound(ReadOnlySpan<byte> text) => text is [(byte)'-' or (byte)'+'] or [(byte)'[' or (byte)'(', _, ..];

    private static long CountIn(RequestArguments arguments) =>
        arguments.Count == 5 && RespNumber.TryParse(arguments[4], out var count) && count >= 0 ? count : long.MaxValue;

    private static long PositionOf(VectorSetValue set, ReadOnlySpan<byte> bound, bool skipsEqual)
    {
        if (bound.Length == 1) return bound[0] == '-' ? 0 : set.Elements.Count;
        var cursor = set.Find(bound[1..]);
        return cursor.Index + (cursor.IsFound && skipsEqual ? 1 : 0);
    }
}
