using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>With FULL it lists entries, groups, consumers and what is pending: ten of each, or as many as COUNT says; 0 for all.</summary>
internal sealed class XInfoStream() : Operation(
    328, "stream", "XINFO|STREAM key [FULL [COUNT count]]", "Returns details of a stream.", CommandFlags.ReadOnly,
    KeySpec.OneOfSubcommand), ILogReading
{
    private const int CountDefault = 10;

    /// <summary>Redis keeps entries in nodes of so many; there are none here.</summary>
    private const int EntriesOfNode = 100;

    public override string? Check(RequestArguments arguments)
    {
        var isGood = arguments.Count == 3 || (arguments.Count is 4 or 6 && arguments.Is(3, "FULL"u8)
            && (arguments.Count == 4 || arguments.Is(4, "COUNT"u8)));
        return !isGood ? Errors.SubcommandSyntax(arguments, "XINFO")
            : arguments.Count == 6 && !RespNumber.TryParse(arguments[5], out _) ? Errors.NotAnInteger
            : null;
    }

    /// <summary>How many changes there are in the log nobody has counted.</summary>
    public OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply, int replyBytesMax)
    {
        reply.Map(3);
        reply.Figure("last-generated-id"u8, log.LastId);
        reply.Figure("recorded-first-entry-id"u8, log.FirstId);
        reply.Figure("groups"u8, 0);
        return null;
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindStream(out var stream)) return;
        var isFull = x.Count > 3;
        x.Reply.Map(isFull ? 9 : 10);
        x.Reply.Figure("length"u8, stream.Count);
        var nodes = (stream.Count + EntriesOfNode - 1) / EntriesOfNode;
        x.Reply.Figure("radix-tree-keys"u8, nodes);
        x.Reply.Figure("radix-tree-nodes"u8, nodes + 1);
        x.Reply.Figure("last-generated-id"u8, stream.Record.Last);
        x.Reply.Figure("max-deleted-entry-id"u8, stream.Record.Deleted);
        x.Reply.Figure("entries-added"u8, stream.Record.Added);
        x.Reply.Figure("recorded-first-entry-id"u8, stream.FirstId);
        if (isFull)
        {
            var count = x.Count == 4 || x.Integer(5) < 0 ? CountDefault : x.Integer(5) == 0 ? long.MaxValue : x.Integer(5);
            x.Reply.Bulk("entries"u8);
            x.Entries(stream.Elements.First, Math.Min(count, stream.Count));
            WriteGroups(ref x, stream, count);
            return;
        }

        x.Reply.Figure("groups"u8, StreamGroup.CountIn(stream.Record.Groups));
        x.Reply.Bulk("first-entry"u8);
        WriteEntry(x.Reply, stream, 0);
        x.Reply.Bulk("last-entry"u8);
        WriteEntry(x.Reply, stream, stream.Count - 1);
    }

    private static void WriteEntry(ReplyWriter reply, StreamValue stream, long index)
    {
        if (stream.Elements.IsEmpty) reply.Null();
        else reply.Entry(stream.Elements.At(index));
    }

    private static void WriteGroups(ref Execution x, StreamValue stream, long countMax)
    {
        x.Reply.Bulk("groups"u8);
        x.Reply.Array((int)StreamGroup.CountIn(stream.Record.Groups));
        foreach (var group in StreamGroup.In(stream.Record.Groups))
        {
            if (x.IsOverBudget) return;
            x.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(7);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.Name());
            x.Reply.Progress(stream, group);
            x.Reply.Figure("pel-count"u8, group.PendingCount);
            WritePending(ref x, group, null, Math.Min(countMax, group.PendingCount));
            x.Reply.Bulk("consumers"u8);
            x.Reply.Array((int)group.ConsumerCount);
            foreach (var consumer in group.ListConsumers())
            {
                if (x.IsOverBudget) return;
                var pending = group.CountOf(consumer.Number);
                x.ChargeElements(ElementReplies.WorkOfLookup);
                x.Reply.Map(5);
                x.Reply.Bulk("name"u8);
                x.Reply.Bulk(group.NameOf(consumer.Number));
                x.Reply.Figure("seen-time"u8, consumer.Seen);
                x.Reply.Figure("active-time"u8, consumer.Active);
                x.Reply.Figure("pel-count"u8, pending);
                WritePending(ref x, group, consumer.Number, Math.Min(countMax, pending));
            }
        }
    }

    /// <summary>For all consumers, with their names, or for one.</summary>
    private static void WritePending(ref Execution x, in StreamGroup group, uint? consumer, long count)
    {
        x.Reply.Bulk("pending"u8);
        x.Reply.Array((int)count);
        if (count == 0) return;
        foreach (var (id, entry) in group.ListPending(StreamId.Zero, consumer))
        {
            if (consumer is not null) x.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Array(consumer is null ? 4 : 3);
            x.Reply.Id(id);
            if (consumer is null) x.Reply.Bulk(group.NameOf(entry.Consumer));
            x.Reply.Integer(entry.Time);
            x.Reply.Integer(entry.Deliveries);
            if (--count == 0 || x.IsOverBudget) return;
        }
    }
}

internal sealed class XInfoGroups() : Operation(
    329, "stream", "XINFO|GROUPS key", "Returns the groups of a stream.", CommandFlags.ReadOnly, KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindStream(out var stream)) return;
        x.Reply.Array((int)StreamGroup.CountIn(stream.Record.Groups));
        foreach (var group in StreamGroup.In(stream.Record.Groups))
        {
            if (x.IsOverBudget) return;
            x.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(6);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.Name());
            x.Reply.Figure("consumers"u8, group.ConsumerCount);
            x.Reply.Figure("pending"u8, group.PendingCount);
            x.Reply.Progress(stream, group);
        }
    }
}

internal sealed class XInfoConsumers() : Operation(
    330, "stream", "XINFO|CONSUMERS key group", "Returns the consumers of a group.", CommandFlags.ReadOnly | CommandFlags.Nondeterministic,
    KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindStream(out var stream)) return;
        if (!StreamGroup.TryFind(stream.Record.Groups, x[3], out var group))
        {
            x.Reply.Error(GroupLookup.NoSuchGroup(x[3], x[2]));
            return;
        }

        x.Reply.Array((int)group.ConsumerCount);
        foreach (var consumer in group.ListConsumers())
        {
            if (x.IsOverBudget) return;
            x.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(4);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.NameOf(consumer.Number));
            x.Reply.Figure("pending"u8, group.CountOf(consumer.Number));
            x.Reply.Figure("idle"u8, Math.Max(0, x.Now - consumer.Seen));
            x.Reply.Figure("inactive"u8, consumer.Active == StreamConsumer.Never ? -1 : Math.Max(0, x.Now - consumer.Active));
        }
    }
}

file static class Figures
{
    /// <summary>The stream of an XINFO subcommand; on false the error is answered.</summary>
    public static bool TryFindStream(this ref Execution x, out StreamValue stream)
    {
        if (!x.TryFind(x[2], out stream)) return false;
        if (!stream.IsThere) x.Reply.Error(Errors.NoSuchKey);
        return stream.IsThere;
    }

    public static void Figure(this ReplyWriter reply, ReadOnlySpan<byte> name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }

    public static void Figure(this ReplyWriter reply, ReadOnlySpan<byte> name, StreamId id)
    {
        reply.Bulk(name);
        reply.Id(id);
    }

    /// <summary>How far a group has come. How much it has still to read is always known here, since the entries are counted.</summary>
    public static void Progress(this ReplyWriter reply, StreamValue stream, in StreamGroup group)
    {
        reply.Figure("last-delivered-id"u8, group.Last);
        reply.Bulk("entries-read"u8);
        if (group.Read < 0) reply.Null();
        else reply.Integer(group.Read);
        reply.Figure("lag"u8, stream.CountAfter(group.Last));
    }
}
