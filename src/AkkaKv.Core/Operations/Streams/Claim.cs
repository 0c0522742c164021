using System.Text;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// Gives entries that are pending to another consumer, and answers those that he got. One command claims at most
/// <see cref="Limits.DeliveriesMax"/>.
/// </summary>
internal sealed class XClaim() : ClaimOperation(
    326,
    "XCLAIM key group consumer min-idle-time id [id ...] [IDLE milliseconds] [TIME unix-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] "
    + "[LASTID id]",
    "Gives entries to a consumer that others have not acknowledged.")
{
    public override string? Check(RequestArguments arguments) => Options.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = Options.Read(x.Arguments);
        if (!x.TryAimGroup(1, 2, out var target, out var stream, out var group)) return;
        if (options.Last > group.Last) group = group with { Last = options.Last };
        var time = options.Time ?? (x.Now - (options.Idle ?? 0));
        if (time < 0 || time > x.Now) time = x.Now;
        var consumer = x.Consumer(ref group, 3, out var isNew);
        var (claimed, allowance, written) = (new List<StreamId>(), Allowance.Full, 1);
        for (var i = 5; i < options.End; i++)
        {
            var (id, place) = (x.Id(i), stream.Find(x.Id(i)));
            var isPending = group.TryFindPending(id, out var entry);
            if (isPending && !place.IsFound)
            {
                group = group.Remove(id, entry); // It was deleted meanwhile.
                written += 2;
                continue;
            }

            if (!place.IsFound || (!isPending && !options.IsForced)) continue;
            if (isPending && options.IdleMin > 0 && x.Now - entry.Time < options.IdleMin) continue;
            if (!allowance.Take(place)) break;
            var deliveries = options.Deliveries ?? (isPending ? entry.Deliveries : 1) + (options.IsJustId ? 0 : 1);
            group = group.Put(id, new PendingEntry(consumer.Number, time, deliveries));
            claimed.Add(id);
            written += 3;
        }

        if (claimed.Count > 0) consumer = consumer with { Active = x.Now };
        x.WriteGroup(target, stream, group.Put(consumer), written, isNew);
        Answer(x.Reply, stream, claimed, options.IsJustId);
    }

    private struct Options
    {
        public long IdleMin { get; private set; }

        /// <summary>The place behind the ids.</summary>
        public int End { get; private set; }

        public long? Idle { get; private set; }

        public long? Time { get; private set; }

        public long? Deliveries { get; private set; }

        public StreamId Last { get; private set; }

        public bool IsForced { get; private set; }

        public bool IsJustId { get; private set; }

        public string? Error { get; private set; }

        public static Options Read(RequestArguments arguments)
        {
            var options = new Options { End = 5 };
            options.IdleMin = options.ReadNumber(arguments, 4, "ERR Invalid min-idle-time argument for XCLAIM");
            while (options.End < arguments.Count && StreamId.TryParse(arguments[options.End], 0, out _)) options.End++;
            for (var i = options.End; i < arguments.Count && options.Error is null; i++) i += options.ReadOne(arguments, i);
            return options;
        }

        /// <summary>Reads the option at a place, and returns how many arguments belong to it.</summary>
        private int ReadOne(RequestArguments arguments, int i)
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
                if (!StreamId.TryParse(arguments[i + 1], 0, out var last)) Error = Ids.Invalid;
                Last = last;
            }
            else
            {
                Error = $"ERR Unrecognized XCLAIM option '{Encoding.UTF8.GetString(arguments[i])}'";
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
/// Claims what has been pending for long, from an id on. Answers where to go on (0-0 at the end), what it claimed, and the ids of entries
/// that had been deleted.
/// </summary>
internal sealed class XAutoClaim() : ClaimOperation(
    327, "XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]",
    "Gives a consumer what others have left pending for long.")
{
    public const string InvalidCount = "ERR COUNT must be > 0";

    public const long CountMax = long.MaxValue / StreamId.Bytes;

    /// <summary>Entries that are looked at for each one that is wanted.</summary>
    private const int LooksOfClaim = 10;
    public override string? Check(RequestArguments arguments) => Options.Read(arguments, out _);

    internal override void Run(ref Execution x)
    {
        Options.Read(x.Arguments, out var options);
        if (!x.TryAimGroup(1, 2, out var target, out var stream, out var group)) return;
        var consumer = x.Consumer(ref group, 3, out var isNew);
        var (claimed, deleted, allowance) = (new List<StreamId>(), new List<StreamId>(), Allowance.Full);
        var (next, looks) = (StreamId.Zero, LooksOfClaim * Math.Min(options.Count, Limits.DeliveriesMax));
        using var edit = new PendingEdit(group, Math.Min(group.PendingCount, Math.Min(options.Count, Limits.DeliveriesMax)));
        var place = default(Place);
        foreach (var (id, entry) in group.ListPending(options.First))
        {
            stream.Find(id, ref place);
            var isIdle = options.IdleMin <= 0 || x.Now - entry.Time >= options.IdleMin;
            if (claimed.Count + deleted.Count >= options.Count || looks-- == 0 || ((isIdle || !place.IsFound) && !allowance.Take(place)))
            {
                next = id;
                break;
            }

            x.ChargeElements(1);
            if (!place.IsFound)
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

        if (claimed.Count > 0) consumer = consumer with { Active = x.Now };
        x.WriteGroup(target, stream, edit.Apply().Put(consumer), 1 + claimed.Count + deleted.Count, isNew);
        x.Reply.Array(3);
        x.Reply.Id(next);
        Answer(x.Reply, stream, claimed, options.IsJustId);
        Answer(x.Reply, stream, deleted, isJustId: true);
    }

    private readonly record struct Options(long IdleMin, StreamId First, long Count, bool IsJustId)
    {
        public static string? Read(RequestArguments arguments, out Options options)
        {
            options = default;
            if (!RespNumber.TryParse(arguments[4], out var idle)) return "ERR Invalid min-idle-time argument for XAUTOCLAIM";
            if (IdRange.ReadFirst(arguments[5], out var first) is { } error) return error;
            options = new Options(idle, first, 100, false);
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
    code, "stream", syntax, summary, CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    /// <summary>Redis notifies nobody of it.</summary>
    private protected sealed override KeyEvents EventKind => KeyEvents.None;

    /// <summary>Answers entries, or just their ids.</summary>
    protected static void Answer(ReplyWriter reply, StreamValue stream, List<StreamId> ids, bool isJustId)
    {
        reply.Array(ids.Count);
        var place = default(Place);
        foreach (var id in ids)
        {
            if (!isJustId) stream.Find(id, ref place);
            if (isJustId) reply.Id(id);
            else reply.Entry(place);
        }
    }
}
