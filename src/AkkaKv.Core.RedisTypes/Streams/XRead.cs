using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Replies with the entries after the given ids, or a null array if no stream has any. <c>$</c> stands for the last id when the command
/// arrives, and <c>+</c> selects the last entry.
/// </summary>
internal sealed class XRead() : Operation(
    317, "stream", "XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]", "Returns the entries after given ids.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys | CommandFlags.Blocking,
    KeySpec.AfterKeyword("STREAMS", 1)), IBlockingCommand, IChangeLogCommand
{
    internal override ValueUse ValueUse => ValueUse.InTurn;

    public ItemType ReadyType => ItemType.Stream;

    public KeySpec BlockingKeys => Keys;

    public bool WakesAllClients => true;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        CheckSpelling(features, arguments) is { } refusal ? refusal
        : StreamReadOptions.Check(arguments, isGroupRead: false, out var options) is { } error ? error
        : !features.HasConfigurableLimits && options.BlockTimeout is not null && arguments.Count > Limits.CollectionArgumentsMax
            ? LegacyErrors.TooManyArguments(Limits.CollectionArgumentsMax)
        : null;

    public override KeyReach? ReachIn(RequestArguments arguments) => ChangeLog.ReachOf(this, arguments);

    public long? TimeoutIn(RequestArguments arguments) => StreamReadOptions.Of(arguments, isGroupRead: false).BlockTimeout;

    public long CountAvailable(RequestArguments arguments, int key, Item? item, KeyValueState state)
    {
        var (keys, ids) = (Keys.FirstIn(arguments), FirstIdIn(arguments));
        if (!arguments[keys + key].SequenceEqual(ChangeLogKey.Name)) return CountAfter(arguments[ids + key], item);

        // Beside another stream, the change log gives an error, which is due at once.
        return ids - keys == 1 && ChangeLog.IsUpToDate(arguments[ids], state) ? 0 : 1;
    }

    /// <summary>Counts only the entries after the id, so that following a long stream is as cheap as following a short one.</summary>
    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection) =>
        Math.Min(StreamReadOptions.Of(arguments, isGroupRead: false).Count, CountAfter(arguments[FirstIdIn(arguments)], collection));

    public bool HasRelativeIds(RequestArguments arguments)
    {
        for (var i = FirstIdIn(arguments); i < arguments.Count; i++)
        {
            if (IsNow(arguments[i]) || IsLast(arguments[i])) return true;
        }

        return false;
    }

    /// <summary>Replaces <c>$</c> with the stream's current last id. Also replaces <c>+</c> if the stream has no entries.</summary>
    public OwnedArguments ResolveRelativeIds(RequestArguments arguments, KeyValueState state, int database, LoadedValues? values = null)
    {
        if (ReadsChangeLog(arguments)) return With(arguments, IsNow(arguments[^1]) ? ChangeLog.EndOf(state) : arguments[^1]);
        var (ids, resolved) = (FirstIdIn(arguments), new OwnedArguments());
        Span<byte> text = stackalloc byte[StreamId.TextMax];
        for (var i = 0; i < arguments.Count; i++)
        {
            var isSymbolic = i >= ids && (IsNow(arguments[i]) || IsLast(arguments[i]));
            var item = isSymbolic ? state.Find(arguments[i - (arguments.Count - ids)], database, ItemAccess.Copy) : null;
            if (item is ColdItem cold) item = values is null ? cold.Load(ItemAccess.Copy) : values.Find(cold, ItemAccess.Copy);
            var stream = isSymbolic ? StreamReadOptions.StreamIn(item) : null;
            var stays = !isSymbolic || (IsLast(arguments[i]) && stream?.Count > 0);
            resolved.Add(stays ? arguments[i] : (stream?.Metadata ?? StreamMetadata.None).Last.Format(text));
        }

        return resolved;
    }

    public OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply)
    {
        var options = StreamReadOptions.Of(arguments, isGroupRead: false);
        if (!StreamId.TryParse(arguments[^1], 0, out var after)) after = log.BeforeLastId;
        var error = options.Streams > 1 ? ChangeLog.UnsupportedRead : log.Find(arguments[^1], after, StreamId.Max, options.Count);
        if (error is not null)
        {
            reply.Error(error);
            return null;
        }

        if (log.Count == 0)
        {
            reply.NullArray();
            return With(arguments, log.ResumeAfter(after).Format(stackalloc byte[StreamId.TextMax]));
        }

        reply.Table(1);
        reply.Row();
        reply.Bulk(ChangeLogKey.Name);
        log.WriteTo(reply);
        return null;
    }

    internal override void Run(ref Execution x)
    {
        var options = StreamReadOptions.Of(x.Arguments, isGroupRead: false);
        var unread = new List<int>();
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (x[i].SequenceEqual(ChangeLogKey.Name))
            {
                x.Reply.Error(x.Features.UsesLegacyErrors ? LegacyErrors.ChangeLogRead : ChangeLog.UnsupportedRead);
                return;
            }

            if (!x.TryFind<StreamValue>(x[i], out var stream)) return;
            if (CountUnread(ref x, i + options.Streams, stream) > 0) unread.Add(i);
        }

        if (unread.Count == 0)
        {
            x.Reply.NullArray();
            return;
        }

        x.Reply.Table(unread.Count);
        foreach (var key in unread)
        {
            if (x.Budget.IsExceeded) return;
            x.Reply.Row();
            x.Reply.Bulk(x[key]);

            // Keeping the streams of the first pass would keep all cold ones in memory. A script outside the log may find a stream
            // changed. It is then repeated, but parses the reply first.
            var stream = StreamReadOptions.StreamIn(x.Find(x[key]));
            if (stream is { } found && CountUnread(ref x, key + options.Streams, found) is > 0 and var count)
                x.WriteEntries(found.Elements.At(found.Count - count), Math.Min(options.Count, count));
            else
                x.Reply.Array(0);
        }
    }

    private static long CountUnread(ref Execution x, int idAt, StreamValue stream) =>
        IsNow(x[idAt]) ? 0 : IsLast(x[idAt]) ? Math.Min(1, stream.Count) : stream.CountAfter(x.Id(idAt));

    private static OwnedArguments With(RequestArguments arguments, ReadOnlySpan<byte> id) =>
        OwnedArguments.CopyReplacing(arguments, arguments.Count - 1, id);

    private static long CountAfter(ReadOnlySpan<byte> id, Item? item)
    {
        if (StreamReadOptions.StreamIn(item) is not { } stream) return 0;
        return IsLast(id) || !StreamId.TryParse(id, 0, out var after) ? stream.Count : stream.CountAfter(after);
    }

    private bool ReadsChangeLog(RequestArguments arguments) => ChangeLog.IsReadBy(this, arguments);

    private int FirstIdIn(RequestArguments arguments) => Keys.LastIn(arguments) + 1;

    private static bool IsNow(ReadOnlySpan<byte> id) => id.SequenceEqual("$"u8);

    private static bool IsLast(ReadOnlySpan<byte> id) => id.SequenceEqual("+"u8);
}
