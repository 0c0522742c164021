using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>What becomes of an entry that is to go, and that groups still refer to.</summary>
internal enum References
{
    /// <summary>It goes, and stays pending: whoever has it learns that it is no more.</summary>
    Kept,

    /// <summary>It goes, and is pending no more.</summary>
    Removed,

    /// <summary>It stays until all groups have read and acknowledged it.</summary>
    Respected,
}

internal static class ReferenceOption
{
    public const string Syntax = "KEEPREF|DELREF|ACKED";

    /// <summary>Reads the option at a place, if one stands there.</summary>
    public static References? Read(RequestArguments arguments, int at) =>
        arguments.Is(at, "KEEPREF"u8) ? References.Kept
        : arguments.Is(at, "DELREF"u8) ? References.Removed
        : arguments.Is(at, "ACKED"u8) ? References.Respected
        : null;
}

/// <summary>Answers for each id: 1 if the entry went, 2 if somebody still needs it, -1 if it is not there.</summary>
internal sealed class XDelEx() : DeletionOperation(
    331, "XDELEX key", 2, "Removes entries of a stream, and what groups know of them or only what they need no more.")
{
    protected override int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, References references)
    {
        var place = stream.Find(id);
        if (references == References.Respected && IsReferenced(x, stream, id)) return 2;
        if (place.IsFound) stream = stream.Delete(place);
        if (references == References.Removed) stream = stream.Forget(id);
        written++;
        return place.IsFound ? 1 : -1;
    }
}

/// <summary>
/// Answers for each id: 1 if the entry was acknowledged and went, 2 if others still need it, -1 if it was not pending in the group.
/// </summary>
internal sealed class XAckDel() : DeletionOperation(
    332, "XACKDEL key group", 3, "Says that entries are done with, and removes them.")
{
    protected override int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, References references)
    {
        if (!StreamGroup.TryFind(stream.Record.Groups, x[2], out var group) || !group.TryFindPending(id, out var entry)) return -1;
        stream = stream.WithGroups(group.Remove(id, entry).All);
        written += 3;
        var place = stream.Find(id);
        if (references == References.Respected && IsReferenced(x, stream, id)) return 2;
        if (place.IsFound) stream = stream.Delete(place);
        if (references == References.Removed) stream = stream.Forget(id);
        return 1;
    }
}

/// <param name="optionsAt">Where the options begin; the ids are one of them.</param>
internal abstract class DeletionOperation(int code, string syntax, int optionsAt, string summary) : Operation(
    code, "stream", $"{syntax} [{ReferenceOption.Syntax}] IDS numids id [id ...]", summary, CommandFlags.Write | CommandFlags.Fast,
    KeySpec.One)
{
    private protected sealed override string EventName => "xdel";

    public sealed override string? Check(RequestArguments arguments) => Read(arguments, out _, out _, out _);

    internal sealed override void Run(ref Execution x)
    {
        Read(x.Arguments, out var references, out var first, out var count);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var groups = references == References.Kept ? 1 : 1 + StreamGroup.CountIn(stream.Record.Groups);
        if (!x.TryChargeElements(ElementReplies.WorkOfLookup * groups * count)) return;
        var written = 0L;
        x.Reply.Array(count);
        for (var i = first; i < first + count; i++)
            x.Reply.Integer(stream.IsThere ? Delete(ref stream, ref written, x, x.Id(i), references) : -1);
        x.Write(target, stream, written);
    }

    /// <summary>Does what is to be done with one id.</summary>
    /// <param name="written">How many elements were changed so far.</param>
    protected abstract int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, References references);

    /// <summary>As in Redis, an entry that no longer exists is still referenced while a group has not acknowledged it.</summary>
    protected static bool IsReferenced(in Execution x, StreamValue stream, StreamId id) =>
        x.IsLegacy ? LegacyStreams.IsReferenced(stream, id) : stream.IsNeeded(id);

    private string? Read(RequestArguments arguments, out References references, out int first, out int count)
    {
        (references, first, count) = (References.Kept, 0, 0);
        var hasReferences = false;
        for (var i = optionsAt; i < arguments.Count; i++)
        {
            if (!hasReferences && ReferenceOption.Read(arguments, i) is { } found)
            {
                (references, hasReferences) = (found, true);
            }
            else if (arguments.Is(i, "IDS"u8) && i + 1 < arguments.Count)
            {
                first = i + 2;
                if (!RespNumber.TryParse(arguments[i + 1], out var ids) || ids <= 0) return "ERR Number of IDs must be a positive integer";
                if (ids > arguments.Count - first) return "ERR The `numids` parameter must match the number of arguments";
                count = (int)ids;
                i += 1 + count;
            }
            else
            {
                return Errors.Syntax;
            }
        }

        return first == 0 ? "ERR IDS option is required" : Ids.Check(arguments, first, first + count);
    }
}
