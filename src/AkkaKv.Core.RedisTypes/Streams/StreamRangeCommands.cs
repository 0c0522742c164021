using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

internal sealed class XRange()
    : StreamRangeOperation(315, "XRANGE key start end", "Returns the entries between two ids.", isReverse: false),
    IChangeLogCommand
{
    public override KeyReach? ReachIn(RequestArguments arguments) => ChangeLog.ReachOf(this, arguments);

    public OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply)
    {
        IdRange.Read(arguments[2], arguments[3], out var range);
        var countMax = arguments.Count > 4 && RespNumber.TryParse(arguments[arguments.Count - 1], out var count) ? count : long.MaxValue;
        var after = range.First == StreamId.Zero ? range.First : range.First.Previous;
        if (log.Find(arguments[2], after, range.Last, countMax) is { } error) reply.Error(error);
        else log.WriteTo(reply);
        if (log.IsAtEnd) return null;
        return OwnedArguments.CopyReplacing(arguments, 2, log.ResumeAt(after).Format(stackalloc byte[StreamId.TextMax]));
    }
}

internal sealed class XRevRange() : StreamRangeOperation(
    316, "XREVRANGE key end start", "Returns the entries between two ids, newest first.", isReverse: true);

internal abstract class StreamRangeOperation(int code, string syntax, string summary, bool isReverse) : Operation(
    code, "stream", syntax + " [COUNT count]", summary, CommandFlags.ReadOnly, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments)
    {
        if (Read(arguments, out _) is { } error) return error;
        for (var i = 4; i < arguments.Count; i += 2)
        {
            if (!arguments.Is(i, "COUNT"u8) || i + 1 == arguments.Count) return Errors.Syntax;
            if (!RespNumber.TryParse(arguments[i + 1], out _)) return Errors.NotAnInteger;
        }

        return null;
    }

    internal sealed override long ElementsIn(RequestArguments arguments, CollectionItem collection) =>
        collection.Type == ItemType.Stream ? Find(arguments, StreamValue.Of(collection.Elements, collection.Index, timestamp: 0)).Count : 0;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<StreamValue>(x[1], out var stream)) return;
        var (first, count) = Find(x.Arguments, stream);
        if (stream.Exists && count < 0) x.Reply.NullArray();
        else x.WriteEntries(stream.Elements.At(first), Math.Max(0, count), isReverse);
    }

    /// <summary>
    /// Returns the index of the first entry to reply with and the number of entries, which is -1 if COUNT is not positive.
    /// </summary>
    private (long First, long Count) Find(RequestArguments arguments, StreamValue stream)
    {
        Read(arguments, out var range);
        var countMax = long.MaxValue;
        if (arguments.Count > 4 && RespNumber.TryParse(arguments[arguments.Count - 1], out countMax) && countMax <= 0) return (0, -1);
        var begin = stream.CountBefore(range.First);
        var end = stream.Count - stream.CountAfter(range.Last);
        return (isReverse ? end - 1 : begin, Math.Clamp(end - begin, 0, countMax));
    }

    private string? Read(RequestArguments arguments, out IdRange range) =>
        IdRange.Read(arguments[isReverse ? 3 : 2], arguments[isReverse ? 2 : 3], out range);
}
