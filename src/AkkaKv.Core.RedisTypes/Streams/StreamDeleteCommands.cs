using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Legacy;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>How deleting an entry treats the references that consumer groups have to it.</summary>
internal enum ReferencePolicy
{
    /// <summary>KEEPREF: the entry is deleted but stays pending. A consumer that reads it again gets no fields.</summary>
    Keep,

    /// <summary>DELREF: the entry is deleted and removed from all pending lists.</summary>
    Delete,

    /// <summary>ACKED: the entry is deleted only if all groups have read and acknowledged it.</summary>
    Acked,
}

internal static class ReferenceOption
{
    public const string Syntax = "KEEPREF|DELREF|ACKED";

    /// <summary>Parses the option at <paramref name="at"/>. Returns null if the argument is not such an option.</summary>
    public static ReferencePolicy? Read(RequestArguments arguments, int at) =>
        arguments.Is(at, "KEEPREF"u8) ? ReferencePolicy.Keep
        : arguments.Is(at, "DELREF"u8) ? ReferencePolicy.Delete
        : arguments.Is(at, "ACKED"u8) ? ReferencePolicy.Acked
        : null;
}

/// <summary>Replies for each id with 1 if the entry was deleted, 2 if a group still references it, or -1 if it does not exist.</summary>
internal sealed class XDelEx() : StreamDeleteOperation(
    331, "XDELEX key", 2, "Deletes stream entries, with control over the groups' references to them.")
{
    protected override int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, ReferencePolicy references)
    {
        var cursor = stream.Find(id);
        if (references == ReferencePolicy.Acked && IsReferenced(x, stream, id)) return 2;
        if (cursor.IsFound) stream = stream.Delete(cursor);
        if (references == ReferencePolicy.Delete) stream = stream.RemovePending(id);
        written++;
        return cursor.IsFound ? 1 : -1;
    }
}

/// <summary>
/// Replies for each id with 1 if the entry was acknowledged and deleted, 2 if another group still references it, or -1 if it was not
/// pending in the group.
/// </summary>
internal sealed class XAckDel() : StreamDeleteOperation(
    332, "XACKDEL key group", 3, "Acknowledges entries and deletes them.")
{
    protected override int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, ReferencePolicy references)
    {
        if (!StreamGroup.TryFind(stream.Metadata.Groups, x[2], out var group) || !group.TryFindPending(id, out var entry)) return -1;
        stream = stream.WithGroups(group.Remove(id, entry).All);
        written += 3;
        var cursor = stream.Find(id);
        if (references == ReferencePolicy.Acked && IsReferenced(x, stream, id)) return 2;
        if (cursor.IsFound) stream = stream.Delete(cursor);
        if (references == ReferencePolicy.Delete) stream = stream.RemovePending(id);
        return 1;
    }
}

/// <summary>Base class of XDELEX and XACKDEL.</summary>
/// <param name="optionsAt">The argument index of the first option. IDS counts as an option.</param>
internal abstract class StreamDeleteOperation(int code, string syntax, int optionsAt, string summary) : Operation(
    code, "stream", $"{syntax} [{ReferenceOption.Syntax}] IDS numids id [id ...]", summary, CommandFlags.Write | CommandFlags.Fast,
    KeySpec.One)
{
    private protected sealed override string EventName => "xdel";

    protected sealed override string? Check(RequestArguments arguments) => Read(arguments, out _, out _, out _);

    internal sealed override void Run(ref Execution x)
    {
        Read(x.Arguments, out var references, out var first, out var count);
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var groups = references == ReferencePolicy.Keep ? 1 : 1 + StreamGroup.CountIn(stream.Metadata.Groups);
        if (!x.Budget.TryChargeElements(ElementReplies.WorkOfLookup * groups * count)) return;
        if (this is XAckDel && !x.Budget.TryChargeRepeats(x.Features, x[2].Length, count)) return;
        var copiedBytes = CollectionAccess.PagesOf(target.Item, count) + stream.GroupPagesOf(2 * groups * count);
        if (!x.Budget.TryFit(copiedBytes)) return;
        var written = 0L;
        x.Reply.Array(count);
        for (var i = first; i < first + count; i++)
            x.Reply.Integer(stream.Exists ? Delete(ref stream, ref written, x, x.Id(i), references) : -1);
        x.Write(target, stream, written, copiedBytes);
    }

    /// <summary>Processes one id and returns its reply code.</summary>
    /// <param name="written">The running count of changed elements.</param>
    protected abstract int Delete(ref StreamValue stream, ref long written, in Execution x, StreamId id, ReferencePolicy references);

    /// <summary>As in Redis, an entry that no longer exists is still referenced while a group has not acknowledged it.</summary>
    protected static bool IsReferenced(in Execution x, StreamValue stream, StreamId id) =>
        x.Features.HasCorrectedCommands ? stream.IsNeeded(id) : LegacyStreams.IsReferenced(stream, id);

    private string? Read(RequestArguments arguments, out ReferencePolicy references, out int first, out int count)
    {
        references = ReferencePolicy.Keep;
        first = 0;
        count = 0;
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

        return first == 0 ? "ERR IDS option is required" : StreamIdArguments.Check(arguments, first, first + count);
    }
}
