using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Transfers pending entries to a consumer and replies with those transferred.</summary>
internal sealed class XClaim() : ClaimOperation(
    326,
    "XCLAIM key group consumer min-idle-time id [id ...] [IDLE milliseconds] [TIME unix-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] "
    + "[LASTID id]",
    "Transfers pending entries to a consumer.")
{
    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        CheckSpelling(features, arguments) ?? XClaimOptions.Read(arguments, features).Error;

    internal override void Run(ref Execution x)
    {
        var options = XClaimOptions.Read(x.Arguments, x.Features);
        if (!x.TryLookupGroupForWrite(1, 2, out var target, out var stream, out var group)) return;
        if (options.Last > group.Last) group = group with { Last = options.Last };
        var time = options.Time ?? (x.Now - (options.Idle ?? 0));
        if (time < 0 || time > x.Now) time = x.Now;
        var consumer = x.GetOrAddConsumer(ref group, 3, out var isNew);
        var claimed = new List<StreamId>();
        var budget = new DeliveryBudget(x, isBatched: false);
        var written = 1;
        for (var i = 5; i < options.End; i++)
        {
            var (id, cursor) = (x.Id(i), stream.Find(x.Id(i)));
            var isPending = group.TryFindPending(id, out var entry);
            if (isPending && !cursor.IsFound)
            {
                group = group.Remove(id, entry); // The entry was deleted from the stream.
                written += 2;
                continue;
            }

            if (!cursor.IsFound || (!isPending && !options.IsForced)) continue;
            if (isPending && options.IdleMin > 0 && x.Now - entry.Time < options.IdleMin) continue;
            if (!budget.TryTake(cursor, stream.GroupPagesOf(written + 3))) break;
            var deliveries = options.Deliveries ?? (isPending ? entry.Deliveries : 1) + (options.IsJustId ? 0 : 1);
            group = group.Put(id, new PendingEntry(consumer.Number, time, deliveries));
            claimed.Add(id);
            written += 3;
        }

        // The reply has no cursor from which the client could continue, so a large command must not stop early either.
        if (budget.IsExhausted && x.Features.HasLargeCommands)
        {
            if (claimed.Count < x.Budget.Scaled(Limits.DeliveriesMax)) x.Budget.RefuseForMemory();
            else x.Budget.RefuseAsTooLarge();
            return;
        }

        if (claimed.Count > 0) consumer = consumer with { Active = x.Now };
        x.WriteGroup(target, stream, group.Put(consumer), written, isNew, stream.GroupPagesOf(written));
        WriteEntries(x.Reply, stream, claimed, options.IsJustId);
    }

    private struct XClaimOptions
    {
        public long IdleMin { get; private set; }

        /// <summary>The index of the first argument after the ids.</summary>
        public int End { get; private set; }

        public long? Idle { get; private set; }

        public long? Time { get; private set; }

        public long? Deliveries { get; private set; }

        public StreamId Last { get; private set; }

        public bool IsForced { get; private set; }

        public bool IsJustId { get; private set; }

        public string? Error { get; private set; }

        public static XClaimOptions Read(RequestArguments arguments, Features features)
        {
            var options = new XClaimOptions { End = 5 };
            options.IdleMin = options.ReadNumber(arguments, 4, "ERR Invalid min-idle-time argument for XCLAIM");
            while (options.End < arguments.Count && StreamId.TryParse(arguments[options.End], 0, out _)) options.End++;
            for (var i = options.End; i < arguments.Count && options.Error is null; i++) i += options.ReadOne(arguments, i, features);
            return options;
        }

        /// <summary>Parses the option at <paramref name="i"/> and returns the number of values that follow it.</summary>
        private int ReadOne(RequestArguments arguments, int i, Features features)
        {
            var hasMore = i + 1 < arguments.Count;
            if (arguments.Is(i, "FORCE"u8))
            {
                IsForced = true;
                return 0;
            }

            if (arguments.Is(i, "JUSTID"u8))
            {
                IsJustId = true;
                return 0;
            }

            if (hasMore && arguments.Is(i, "IDLE"u8))
            {
                (Idle, Time) = (ReadNumber(arguments, i + 1, "ERR Invalid IDLE option argument for XCLAIM"), null);
            }
            else if (hasMore && arguments.Is(i, "TIME"u8))
            {
                Time = ReadNumber(arguments, i + 1, "ERR Invalid TIME option argument for XCLAIM");
            }
            else if (hasMore && arguments.Is(i, "RETRYCOUNT"u8))
            {
                var count = ReadNumber(arguments, i + 1, "ERR Invalid RETRYCOUNT option argument for XCLAIM");
                Deliveries = count < 0 ? null : count;
            }
            else if (hasMore && arguments.Is(i, "LASTID"u8))
            {
                if (!StreamId.TryParse(arguments[i + 1], 0, out var last)) Error = StreamIdArguments.Invalid;
                Last = last;
            }
            else
            {
                Error = features.BoundsStreamErrors
                    ? $"ERR Unrecognized XCLAIM option '{BoundedText.Name(arguments[i])}'"
                    : LegacyErrors.UnknownClaimOption(arguments[i]);
            }

            return 1;
        }

        private long ReadNumber(RequestArguments arguments, int i, string error)
        {
            if (!RespNumber.TryParse(arguments[i], out var number)) Error ??= error;
            return number;
        }
    }
}

/// <summary>
/// Claims idle pending entries, starting at an id. Replies with the next cursor (0-0 at the end), the claimed entries, and the ids of
/// pending entries that had been deleted.
/// </summary>
internal sealed class XAutoClaim() : ClaimOperation(
    327, "XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]",
    "Scans for idle pending entries and transfers them to a consumer.")
{
    public const string InvalidCount = "ERR COUNT must be > 0";

    public const long CountMax = long.MaxValue / StreamId.Bytes;

    /// <summary>The number of pending entries scanned for each one requested.</summary>
    private const int ScansPerClaim = 10;
    protected override string? Check(RequestArguments arguments) => XAutoClaimOptions.Read(arguments, out _);

    internal override void Run(ref Execution x)
    {
        XAutoClaimOptions.Read(x.Arguments, out var options);
        if (!x.TryLookupGroupForWrite(1, 2, out var target, out var stream, out var group)) return;
        var consumer = x.GetOrAddConsumer(ref group, 3, out var isNew);
        var claimed = new List<StreamId>();
        var deleted = new List<StreamId>();
        var budget = new DeliveryBudget(x);
        var (next, scansLeft) = (StreamId.Zero, ScansPerClaim * options.Count);
        using var edit = budget.EditOf(group, Math.Min(group.PendingCount, options.Count));
        var cursor = default(TreeCursor);
        foreach (var (id, entry) in group.ListPending(options.First))
        {
            stream.Find(id, ref cursor);
            var isIdle = options.IdleMin <= 0 || x.Now - entry.Time >= options.IdleMin;
            if (claimed.Count + deleted.Count >= options.Count || scansLeft-- == 0 || !budget.TryScan()
                || ((isIdle || !cursor.IsFound) && !budget.TryTake(cursor)))
            {
                next = id;
                break;
            }

            x.Budget.ChargeElements(1);
            if (!cursor.IsFound)
            {
                edit.Remove(id, entry);
                deleted.Add(id);
            }
            else if (isIdle)
            {
                edit.Put(id, new PendingEntry(consumer.Number, x.Now, entry.Deliveries + (options.IsJustId ? 0 : 1)));
                claimed.Add(id);
            }
        }

        if (budget.Refuses(ref x.Budget)) return;

        if (claimed.Count > 0) consumer = consumer with { Active = x.Now };
        var writes = 1 + budget.WritesOf(claimed.Count + deleted.Count, 1);
        x.WriteGroup(target, stream, edit.Apply().Put(consumer), writes, isNew, budget.TakeCopiedBytes());
        x.Reply.Array(3);
        x.Reply.WriteId(next);
        WriteEntries(x.Reply, stream, claimed, options.IsJustId);
        WriteEntries(x.Reply, stream, deleted, isJustId: true);
    }

    private readonly record struct XAutoClaimOptions(long IdleMin, StreamId First, long Count, bool IsJustId)
    {
        public static string? Read(RequestArguments arguments, out XAutoClaimOptions options)
        {
            options = default;
            if (!RespNumber.TryParse(arguments[4], out var idle)) return "ERR Invalid min-idle-time argument for XAUTOCLAIM";
            if (IdRange.ReadFirst(arguments[5], out var first) is { } error) return error;
            options = new XAutoClaimOptions(idle, first, 100, false);
            for (var i = 6; i < arguments.Count; i++)
            {
                if (arguments.Is(i, "JUSTID"u8))
                {
                    options = options with { IsJustId = true };
                }
                else if (arguments.Is(i, "COUNT"u8) && i + 1 < arguments.Count)
                {
                    if (!RespNumber.TryParse(arguments[++i], out var count) || count is < 1 or > CountMax) return InvalidCount;
                    options = options with { Count = count };
                }
                else
                {
                    return Errors.Syntax;
                }
            }

            return null;
        }
    }
}

internal abstract class ClaimOperation(int code, string syntax, string summary) : Operation(
    code, "stream", syntax, summary, CommandFlags.WriteOnly | CommandFlags.DenyDiskFull | CommandFlags.Fast, KeySpec.One)
{
    /// <summary>Redis sends no keyspace notification for these commands.</summary>
    private protected sealed override KeyEvents EventKind => KeyEvents.None;

    /// <summary>Writes the entries, or only their ids.</summary>
    protected static void WriteEntries(ReplyWriter reply, StreamValue stream, List<StreamId> ids, bool isJustId)
    {
        reply.Array(ids.Count);
        var cursor = default(TreeCursor);
        foreach (var id in ids)
        {
            if (!isJustId) stream.Find(id, ref cursor);
            if (isJustId) reply.WriteId(id);
            else reply.WriteEntry(cursor);
        }
    }
}
