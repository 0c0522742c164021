using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Replies with the number of entries acknowledged.</summary>
internal sealed class XAck() : Operation(
    324, "stream", "XACK key group id [id ...]", "Acknowledges pending entries.",
    CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    /// <summary>An ordinary command acknowledges as many ids as it can deliver. Each pending entry is stored in two indexes.</summary>
    private protected override int ArgumentsMax => Limits.DeliveriesMax + 3;

    /// <summary>Redis sends no keyspace notification for XACK.</summary>
    private protected override KeyEvents EventKind => KeyEvents.None;

    protected override string? Check(RequestArguments arguments) => StreamIdArguments.Check(arguments, 3, arguments.Count);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<StreamValue>(x[1], out var target, out var stream)) return;
        var (acknowledged, copiedBytes) = (0L, stream.GroupPagesOf(2L * (x.Count - 3)));
        if (!x.Budget.TryFit(copiedBytes + PendingEdit.BytesOf(x.Count - 3))) return;
        if (StreamGroup.TryFind(stream.Metadata.Groups, x[2], out var group))
        {
            using var edit = new PendingEdit(group, x.Count - 3);
            for (var i = 3; i < x.Count; i++)
            {
                if (group.TryFindPending(x.Id(i), out var entry)) edit.Remove(x.Id(i), entry);
            }

            acknowledged = group.PendingCount;
            group = edit.Apply();
            acknowledged -= group.PendingCount; // An id may be repeated.
        }

        x.Write(target, stream.WithGroups(group.All), acknowledged, copiedBytes);
        x.Reply.Integer(acknowledged);
    }
}

/// <summary>With a range, lists the pending entries. Without one, replies with a summary that counts them per consumer.</summary>
internal sealed class XPending() : Operation(
    325, "stream", "XPENDING key group [[IDLE min-idle-time] start end count [consumer]]",
    "Returns entries that were delivered but not acknowledged.", CommandFlags.ReadOnly | CommandFlags.Nondeterministic, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => arguments.Count == 3 ? null : XPendingOptions.Read(arguments, out _);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<StreamValue>(x[1], out var stream) || !x.TryFindGroup(stream, 1, 2, out var group)) return;
        if (x.Count == 3) Summarize(ref x, group);
        else List(ref x, group);
    }

    private static void Summarize(ref Execution x, in StreamGroup group)
    {
        var count = group.PendingCount;
        x.Reply.Array(4);
        x.Reply.Integer(count);
        if (count == 0)
        {
            x.Reply.Null();
            x.Reply.Null();
            x.Reply.NullArray();
            return;
        }

        x.Reply.WriteId(group.FirstPending);
        x.Reply.WriteId(group.LastPending);
        x.Budget.ChargeElements(ElementReplies.WorkOfLookup * group.ConsumerCount);
        var busy = new List<(uint Consumer, long Count)>();
        foreach (var consumer in group.ListConsumers())
        {
            if (x.Budget.IsExceeded) return;
            var pending = group.CountOf(consumer.Number);
            if (pending > 0) busy.Add((consumer.Number, pending));
        }

        x.Reply.Array(busy.Count);
        Span<byte> buffer = stackalloc byte[RespNumber.DigitsMax];
        foreach (var (consumer, pending) in busy)
        {
            if (x.Budget.IsExceeded) return;
            x.Reply.Array(2);
            x.Reply.Bulk(group.NameOf(consumer));
            x.Reply.Bulk(IntegerText.Format(pending, buffer));
        }
    }

    private static void List(ref Execution x, in StreamGroup group)
    {
        XPendingOptions.Read(x.Arguments, out var options);
        var found = new List<(StreamId Id, PendingEntry Entry)>();
        var consumer = default(StreamConsumer);
        if (options.Consumer == 0 || group.TryFindConsumer(x[options.Consumer], out consumer))
        {
            foreach (var (id, entry) in group.ListPending(options.Range.First, options.Consumer == 0 ? null : consumer.Number))
            {
                x.Budget.ChargeElements(1);
                if (id > options.Range.Last || found.Count >= options.Count || x.Budget.IsExceeded) break;
                if (x.Now - entry.Time >= options.IdleMin || options.IdleMin == 0) x.Budget.TryAdd(found, (id, entry));
            }
        }

        x.Reply.Array(found.Count);
        foreach (var (id, entry) in found)
        {
            if (x.Budget.IsExceeded) return;
            x.Reply.Array(4);
            x.Reply.WriteId(id);
            x.Reply.Bulk(group.NameOf(entry.Consumer));
            x.Reply.Integer(Math.Max(0, x.Now - entry.Time));
            x.Reply.Integer(entry.Deliveries);
        }
    }

    /// <param name="Consumer">The argument index of the consumer name, or 0 for all consumers.</param>
    private readonly record struct XPendingOptions(long IdleMin, IdRange Range, long Count, int Consumer)
    {
        public static string? Read(RequestArguments arguments, out XPendingOptions options)
        {
            options = default;
            if (arguments.Count is < 6 or > 9) return Errors.Syntax;
            var idle = 0L;
            var hasIdle = arguments.Is(3, "IDLE"u8);
            if (hasIdle && !RespNumber.TryParse(arguments[4], out idle)) return Errors.NotAnInteger;
            var first = hasIdle ? 5 : 3;
            if (arguments.Count < first + 3 || arguments.Count > first + 4) return Errors.Syntax;
            if (!RespNumber.TryParse(arguments[first + 2], out var count)) return Errors.NotAnInteger;
            if (IdRange.Read(arguments[first], arguments[first + 1], out var range) is { } error) return error;
            options = new XPendingOptions(idle, range, count, arguments.Count == first + 4 ? first + 3 : 0);
            return null;
        }
    }
}
