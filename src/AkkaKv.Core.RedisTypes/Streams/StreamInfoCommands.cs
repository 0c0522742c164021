using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// With FULL, lists entries, groups, consumers and pending entries. COUNT limits the entries and pending entries; the default is 10, and 0
/// means all.
/// </summary>
internal sealed class XInfoStream() : Operation(
    328, "stream", "XINFO|STREAM key [FULL [COUNT count]]", "Returns details of a stream.", CommandFlags.ReadOnly,
    KeySpec.OneOfSubcommand), IChangeLogCommand
{
    private const int CountDefault = 10;

    /// <summary>
    /// The number of entries per node in Redis. The radix tree statistics are estimated from it, because streams here have no such nodes.
    /// </summary>
    private const int EntriesOfNode = 100;

    protected override string? Check(RequestArguments arguments)
    {
        var isValid = arguments.Count == 3 || (arguments.Count is 4 or 6 && arguments.Is(3, "FULL"u8)
            && (arguments.Count == 4 || arguments.Is(4, "COUNT"u8)));
        return !isValid ? Errors.SubcommandSyntax(arguments, "XINFO")
            : arguments.Count == 6 && !RespNumber.TryParse(arguments[5], out _) ? Errors.NotAnInteger
            : null;
    }

    /// <summary>Describes the change log. The reply has no length, because changes are not counted.</summary>
    public override KeyReach? ReachIn(RequestArguments arguments) => ChangeLog.ReachOf(this, arguments);

    public OwnedArguments? ReadLog(RequestArguments arguments, ChangeLog log, ReplyWriter reply)
    {
        reply.Map(3);
        reply.WriteField("last-generated-id"u8, log.LastId);
        reply.WriteField("recorded-first-entry-id"u8, log.FirstId);
        reply.WriteField("groups"u8, 0);
        return null;
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindStream(out var stream)) return;
        var isFull = x.Count > 3;
        x.Reply.Map(isFull ? 9 : 10);
        x.Reply.WriteField("length"u8, stream.Count);
        var nodes = (stream.Count + EntriesOfNode - 1) / EntriesOfNode;
        x.Reply.WriteField("radix-tree-keys"u8, nodes);
        x.Reply.WriteField("radix-tree-nodes"u8, nodes + 1);
        x.Reply.WriteField("last-generated-id"u8, stream.Metadata.Last);
        x.Reply.WriteField("max-deleted-entry-id"u8, stream.Metadata.Deleted);
        x.Reply.WriteField("entries-added"u8, stream.Metadata.Added);
        x.Reply.WriteField("recorded-first-entry-id"u8, stream.FirstId);
        if (isFull)
        {
            var count = x.Count == 4 || x.Integer(5) < 0 ? CountDefault : x.Integer(5) == 0 ? long.MaxValue : x.Integer(5);
            x.Reply.Bulk("entries"u8);
            x.WriteEntries(stream.Elements.First, Math.Min(count, stream.Count));
            WriteGroups(ref x, stream, count);
            return;
        }

        x.Reply.WriteField("groups"u8, StreamGroup.CountIn(stream.Metadata.Groups));
        x.Reply.Bulk("first-entry"u8);
        WriteEntry(x.Reply, stream, 0);
        x.Reply.Bulk("last-entry"u8);
        WriteEntry(x.Reply, stream, stream.Count - 1);
    }

    private static void WriteEntry(ReplyWriter reply, StreamValue stream, long index)
    {
        if (stream.Elements.IsEmpty) reply.Null();
        else reply.WriteEntry(stream.Elements.At(index));
    }

    private static void WriteGroups(ref Execution x, StreamValue stream, long countMax)
    {
        x.Reply.Bulk("groups"u8);
        x.Reply.Array((int)StreamGroup.CountIn(stream.Metadata.Groups));
        foreach (var group in StreamGroup.In(stream.Metadata.Groups))
        {
            if (x.Budget.IsExceeded) return;
            x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(7);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.Name());
            x.Reply.WriteProgress(stream, group);
            x.Reply.WriteField("pel-count"u8, group.PendingCount);
            WritePending(ref x, group, null, Math.Min(countMax, group.PendingCount));
            x.Reply.Bulk("consumers"u8);
            x.Reply.Array((int)group.ConsumerCount);
            foreach (var consumer in group.ListConsumers())
            {
                if (x.Budget.IsExceeded) return;
                var pending = group.CountOf(consumer.Number);
                x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
                x.Reply.Map(5);
                x.Reply.Bulk("name"u8);
                x.Reply.Bulk(group.NameOf(consumer.Number));
                x.Reply.WriteField("seen-time"u8, consumer.Seen);
                x.Reply.WriteField("active-time"u8, consumer.Active);
                x.Reply.WriteField("pel-count"u8, pending);
                WritePending(ref x, group, consumer.Number, Math.Min(countMax, pending));
            }
        }
    }

    /// <summary>Writes the pending entries of one consumer, or of the whole group together with their consumers' names.</summary>
    private static void WritePending(ref Execution x, in StreamGroup group, uint? consumer, long count)
    {
        x.Reply.Bulk("pending"u8);
        x.Reply.Array((int)count);
        if (count == 0) return;
        foreach (var (id, entry) in group.ListPending(StreamId.Zero, consumer))
        {
            if (consumer is not null) x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Array(consumer is null ? 4 : 3);
            x.Reply.WriteId(id);
            if (consumer is null) x.Reply.Bulk(group.NameOf(entry.Consumer));
            x.Reply.Integer(entry.Time);
            x.Reply.Integer(entry.Deliveries);
            if (--count == 0 || x.Budget.IsExceeded) return;
        }
    }
}

internal sealed class XInfoGroups() : Operation(
    329, "stream", "XINFO|GROUPS key", "Lists the consumer groups of a stream.", CommandFlags.ReadOnly, KeySpec.OneOfSubcommand)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindStream(out var stream)) return;
        x.Reply.Array((int)StreamGroup.CountIn(stream.Metadata.Groups));
        foreach (var group in StreamGroup.In(stream.Metadata.Groups))
        {
            if (x.Budget.IsExceeded) return;
            x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(6);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.Name());
            x.Reply.WriteField("consumers"u8, group.ConsumerCount);
            x.Reply.WriteField("pending"u8, group.PendingCount);
            x.Reply.WriteProgress(stream, group);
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
        if (!StreamGroup.TryFind(stream.Metadata.Groups, x[3], out var group))
        {
            x.ReplyNoSuchGroup();
            return;
        }

        x.Reply.Array((int)group.ConsumerCount);
        foreach (var consumer in group.ListConsumers())
        {
            if (x.Budget.IsExceeded) return;
            x.Budget.ChargeElements(ElementReplies.WorkOfLookup);
            x.Reply.Map(4);
            x.Reply.Bulk("name"u8);
            x.Reply.Bulk(group.NameOf(consumer.Number));
            x.Reply.WriteField("pending"u8, group.CountOf(consumer.Number));
            x.Reply.WriteField("idle"u8, Math.Max(0, x.Now - consumer.Seen));
            x.Reply.WriteField("inactive"u8, consumer.Active == StreamConsumer.Never ? -1 : Math.Max(0, x.Now - consumer.Active));
        }
    }
}

file static class StreamInfoReplies
{
    /// <summary>Looks up the stream of an XINFO subcommand. Returns false after writing an error reply.</summary>
    public static bool TryFindStream(this ref Execution x, out StreamValue stream)
    {
        if (!x.TryFind(x[2], out stream)) return false;
        if (!stream.Exists) x.Reply.Error(Errors.NoSuchKey);
        return stream.Exists;
    }

    public static void WriteField(this ReplyWriter reply, ReadOnlySpan<byte> name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }

    public static void WriteField(this ReplyWriter reply, ReadOnlySpan<byte> name, StreamId id)
    {
        reply.Bulk(name);
        reply.WriteId(id);
    }

    /// <summary>Writes a group's position. The lag is always known, because the tree counts its entries.</summary>
    public static void WriteProgress(this ReplyWriter reply, StreamValue stream, in StreamGroup group)
    {
        reply.WriteField("last-delivered-id"u8, group.Last);
        reply.Bulk("entries-read"u8);
        if (group.Read < 0) reply.Null();
        else reply.Integer(group.Read);
        reply.WriteField("lag"u8, stream.CountAfter(group.Last));
    }
}
