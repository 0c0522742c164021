using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

internal sealed class VRem() : VectorSetOperation(671, "VREM key element", "Removes an element from a vector set.", CommandFlags.WriteOnly)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (!x.TryLookupForWrite<VectorSetValue>(x[1], out var target, out var set, out var writer)) return null;
        var cursor = set.Find(x[2]);
        if (cursor.IsFound) x.Write(target, set.Remove(cursor, writer), 1);
        x.Reply.Boolean(cursor.IsFound);
        return null;
    }
}

/// <summary>Unlike in Redis, the command is refused while memory is full, because attributes can have any size.</summary>
internal sealed class VSetAttr() : VectorSetOperation(
    672, "VSETATTR key element attributes", "Sets the JSON attributes of an element of a vector set, or removes them if they are empty.",
    CommandFlags.WriteOnly | CommandFlags.Fast | CommandFlags.DenyOutOfMemory)
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (!x.TryLookupForWrite<VectorSetValue>(x[1], out var target, out var set, out var writer)) return null;
        var cursor = set.Find(x[2]);
        if (cursor.IsFound && budget.Compare(set.Format.VectorBytes) && budget.Hold(2L * x[3].Length))
            x.Write(target, set.Put(cursor, x[2], set.MemberAt(cursor).With(x[3]), writer), 1);
        x.Reply.Boolean(cursor.IsFound);
        return null;
    }
}

internal sealed class VGetAttr() : VectorSetRead(
    673, "VGETATTR key element", "Returns the JSON attributes of an element of a vector set.", FastRead)
{
    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        var cursor = set.Find(x[2]);
        WriteAttributes(x.Reply, cursor.IsFound ? set.MemberAt(cursor).Attributes : default);
        return null;
    }
}

internal sealed class VIsMember() : VectorSetRead(
    674, "VISMEMBER key element", "Returns whether a vector set has an element.", CommandFlags.ReadOnly | CommandFlags.ConstantCost)
{
    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        x.Reply.Boolean(set.Find(x[2]).IsFound);
        return null;
    }
}

internal sealed class VEmb() : VectorSetRead(
    675, "VEMB key element [RAW]", "Returns the vector of an element, as far as its quantization has kept it.", FastRead)
{
    /// <summary>The cost of formatting a component, in elements.</summary>
    private const int ComponentWork = 8;

    protected override string? Check(RequestArguments arguments)
    {
        for (var i = 3; i < arguments.Count; i++)
        {
            if (!arguments.Is(i, "RAW"u8)) return "ERR invalid option";
        }

        return null;
    }

    protected override string? Run(ref Execution x, VectorSetValue set, WorkBudget budget)
    {
        var cursor = set.Find(x[2]);
        if (!cursor.IsFound) x.Reply.Null();
        else if (x.Count > 3) WriteStored(x.Reply, set.Format, set.MemberAt(cursor));
        else if (budget.Visit(set.Format.Dimensions * ComponentWork)) WriteVector(ref x, set.MemberAt(cursor).Decode());
        return null;
    }

    private static void WriteVector(ref Execution x, float[] vector)
    {
        x.Reply.Array(vector.Length);
        foreach (var component in vector) x.Score(component);
    }

    private static void WriteStored(ReplyWriter reply, SetFormat format, Member member)
    {
        var hasRange = format.Quantization == Quantization.Int8;
        reply.Array(hasRange ? 4 : 3);
        reply.SimpleString(format.QuantizationName);
        reply.Bulk(member.Vector[..format.ComponentBytes]);
        WriteFloat(reply, member.Norm);
        if (hasRange) WriteFloat(reply, format.RangeOf(member.Vector));
    }

    private static void WriteFloat(ReplyWriter reply, float number)
    {
        if (float.IsNaN(number)) reply.Double("nan"u8);
        else reply.Double(number);
    }
}
