using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// Answers what came behind the ids, and no array when nothing did in any of the streams. <c>$</c> stands for the last id that there is
/// when the command comes, and <c>+</c> for the last entry.
/// </summary>
internal sealed class XRead() : Operation(
    317, "stream", "XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]", "Returns the entries behind given ids.",
    CommandFlags.ReadOnly | CommandFlags.MovableKeys | CommandFlags.Blocking,
    KeySpec.AfterKeyword("STREAMS", 1)), IBlockingCommand, ILogReading
{
    public ItemType ReadyType => ItemType.Stream;

    public KeySpec BlockingKeys => Keys;

    public bool WakesAllClients => true;

    public override string? Check(RequestArguments arguments) =>
        ReadOptions.Check(arguments, isOfGroup: false, out var options) is { } error ? error
        : options.Wait is not null && arguments.Count > Limits.CollectionArgumentsMax ? TooManyArguments(Limits.CollectionArgumentsMax)
        : null;

    public long? TimeoutIn(RequestArguments arguments) => ReadOptions.Of(arguments, isOfGroup: false).Wait;

    public long CountAvailable(RequestArguments arguments, int key, Item? item, LogIndex applied)
    {
        var id = arguments[FirstIdIn(arguments) + key];
        if (IsOfLog(arguments)) return StreamId.TryParse(id, 0, out var seen) && seen.Time >= (ulong)applied.Value ? 0 : 1;
        if (ReadOptions.StreamIn(item) is not { } stream) return 0;
        return IsLast(id) || !StreamId.TryParse(id, 0, out var after) ? stream.Count : stream.CountAfter(after);
    }

    /// <summary>Those before the id are not looked at: who follows a long stream reads as quickly as anybody.</summary>
    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection) =>
        Math.Min(ReadOptions.Of(arguments, isOfGroup: false).Count, CountAvailable(arguments, 0, collection, LogIndex.Zero));

    public bool HasRelativeIds(RequestArguments arguments)
    {
        for (var i = FirstIdIn(arguments); i < arguments.Count; i++)
        {
            if (IsNow(arguments[i]) || IsLast(arguments[i])) return true;
        }

        return false;
    }

    /// <summary>Says the last ids that there are in place of <c>$</c>, and of <c>+</c> where there is no last entry.</summary>
    public OwnedArguments ResolveRelativeIds(RequestArguments arguments, KeyValueState state, int database)
    {
        if (IsOfLog(arguments)) return With(arguments, IsNow(arguments[^1]) ? ChangeLog.EndOf(state) : arguments[^1]);
        var (ids, kept) = (FirstIdIn(arguments), new OwnedArguments());
        Span<byte> text = stackalloc byte[StreamId.TextMax];
        for (var i = 0; i < arguments.Count; i++)
        {
            var isMeant = i >= ids && (IsNow(arguments[i]) || IsLast(arguments[i]));
            var stream = isMeant ? ReadOptions.StreamIn(state.Find(arguments[i - (arguments.Count - ids)], database)) : null;
            var stays = !isMeant || (IsLast(arguments[i]) && stream?.Count > 0);
            kept.Add(stays ? arguments[i] : (stream?.Record ?? StreamRecord.None).Last.Format(text));
        }

        return kept;
    }

    public OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply, int replyBytesMax)
    {
        var options = ReadOptions.Of(arguments, isOfGroup: false);
        if (!StreamId.TryParse(arguments[^1], 0, out var after)) after = log.LastId == StreamId.Zero ? after : log.LastId.Previous;
        if ((options.Streams > 1 ? ChangeLog.NotHere : log.Find(after, StreamId.Max, options.Count, out after)) is { } error)
        {
            reply.Error(error);
            return null;
        }

        if (log.Count == 0)
        {
            reply.NullArray();
            return With(arguments, after.Format(stackalloc byte[StreamId.TextMax]));
        }

        reply.Table(1);
        reply.Row();
        reply.Bulk(ChangeLog.Name);
        log.WriteTo(reply, replyBytesMax);
        return null;
    }

    internal override void Run(ref Execution x)
    {
        var options = ReadOptions.Of(x.Arguments, isOfGroup: false);
        var news = new List<(int Key, StreamValue Stream, long Count)>();
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (x[i].SequenceEqual(ChangeLog.Name))
            {
                x.Reply.Error(ChangeLog.NotHere);
                return;
            }

            if (!x.TryFind<StreamValue>(x[i], out var stream)) return;
            var id = x[i + options.Streams];
            var count = IsNow(id) ? 0
                : IsLast(id) ? Math.Min(1, stream.Count)
                : Math.Min(options.Count, stream.CountAfter(x.Id(i + options.Streams)));
            if (count > 0) news.Add((i, stream, count));
        }

        if (news.Count == 0)
        {
            x.Reply.NullArray();
            return;
        }

        x.Reply.Table(news.Count);
        foreach (var (key, stream, count) in news)
        {
            if (x.IsOverBudget) return;
            var id = x[key + options.Streams];
            x.Reply.Row();
            x.Reply.Bulk(x[key]);
            var first = IsLast(id) ? stream.Count - 1 : stream.Count - stream.CountAfter(x.Id(key + options.Streams));
            x.Entries(stream.Elements.At(first), count);
        }
    }

    private static OwnedArguments With(RequestArguments arguments, ReadOnlySpan<byte> id) =>
        OwnedArguments.CopyReplacing(arguments, arguments.Count - 1, id);

    private bool IsOfLog(RequestArguments arguments) => ChangeLog.IsReadBy(this, arguments);

    private int FirstIdIn(RequestArguments arguments) => Keys.LastIn(arguments) + 1;

    private static bool IsNow(ReadOnlySpan<byte> id) => id.SequenceEqual("$"u8);

    private static bool IsLast(ReadOnlySpan<byte> id) => id.SequenceEqual("+"u8);
}
