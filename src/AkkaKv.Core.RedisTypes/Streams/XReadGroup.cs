using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Delivers new entries to a consumer (<c>&gt;</c>), or redelivers its pending entries, within a <see cref="DeliveryBudget"/>.
/// </summary>
internal sealed class XReadGroup() : Operation(
    318, "stream",
    "XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]",
    "Returns new or pending entries to a consumer of a group.",
    CommandFlags.Write | CommandFlags.DenyDiskFull | CommandFlags.MovableKeys | CommandFlags.Blocking, StreamKeys), IBlockingCommand
{
    /// <summary>The search for STREAMS starts after the group and consumer names, which could themselves be "STREAMS".</summary>
    public static readonly KeySpec StreamKeys = KeySpec.AfterKeyword("STREAMS", 4);

    public ItemType ReadyType => ItemType.Stream;

    public KeySpec BlockingKeys => Keys;

    public bool FailsIfKeyIsRemoved => true;

    /// <summary>Redis sends no keyspace notification for XREADGROUP.</summary>
    private protected override KeyEvents EventKind => KeyEvents.None;

    protected override string? Check(RequestArguments arguments) => StreamReadOptions.Check(arguments, isGroupRead: true, out _);

    /// <summary>A request for pending entries never blocks, even if there are none.</summary>
    public long? TimeoutIn(RequestArguments arguments)
    {
        for (var i = Keys.LastIn(arguments) + 1; i < arguments.Count; i++)
        {
            if (!IsNew(arguments[i])) return null;
        }

        return StreamReadOptions.Of(arguments, isGroupRead: true).BlockTimeout;
    }

    public ReadOnlySpan<byte> QueueNameIn(RequestArguments arguments) =>
        arguments[StreamReadOptions.Of(arguments, isGroupRead: true).Group];

    /// <summary>
    /// Returns the number of entries available. If the key, group or consumer is missing, every blocked client retries, to get its error or
    /// to create its consumer.
    /// </summary>
    public long CountAvailable(RequestArguments arguments, int key, Item? item, KeyValueState state)
    {
        if (StreamReadOptions.StreamIn(item) is not { } stream) return long.MaxValue;
        var options = StreamReadOptions.Of(arguments, isGroupRead: true);
        if (!StreamGroup.TryFind(stream.Metadata.Groups, arguments[options.Group], out var group)) return long.MaxValue;
        if (!group.TryFindConsumer(arguments[options.Group + 1], out _)) return long.MaxValue;
        return stream.CountAfter(group.Last) + (options.Claim is null ? 0 : group.PendingCount);
    }

    internal override void Run(ref Execution x)
    {
        var options = StreamReadOptions.Of(x.Arguments, isGroupRead: true);

        // Both names are looked up twice in each stream, and a new consumer's is stored twice.
        var (groupBytes, consumerBytes) = (x[options.Group].Length, x[options.Group + 1].Length);
        if (!x.Budget.TryChargeRepeats(x.Features, groupBytes + consumerBytes, 2L * options.Streams)) return;
        if (x.Features.ChargesAllWork && !x.Budget.TryFit(2L * consumerBytes * options.Streams)) return;
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (!x.TryLookupGroupForWrite(i, options.Group, out _, out _, out _, " in XREADGROUP with GROUP option")) return;
        }

        if (options.Streams == 1 || !x.Features.HasCorrectedCommands)
        {
            Deliver(ref x, options);
            return;
        }

        // The budget may run out after earlier streams have been written.
        var scope = new AtomicScope(ref x);
        Deliver(ref x, options);
        if (!scope.End(ref x)) x.Budget.RefuseAsTooLarge();
    }

    private static void Deliver(ref Execution x, in StreamReadOptions options)
    {
        var (deliveries, budget) = (new List<(int Key, StreamDelivery Delivery)>(), new DeliveryBudget(x));
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (!x.TryLookupGroupForWrite(i, options.Group, out var target, out var stream, out var group)) return;
            var isNew = IsNew(x[i + options.Streams]);
            var consumer = x.GetOrAddConsumer(ref group, options.Group + 1, out var isFirst);
            var delivery = new StreamDelivery(stream, consumer, isNew && options.Claim is not null);
            if (!isNew) delivery.Redeliver(ref group, x.Id(i + options.Streams), options.Count, x.Now, ref budget);
            if (isNew && options.Claim is { } idle)
            {
                if (!x.Features.HasCorrectedCommands)
                    LegacyStreams.Claim(delivery, stream, ref group, idle, options.Count, x.Now, ref budget);
                else delivery.Claim(ref group, idle, options.Count, x.Now, ref budget);
            }

            if (isNew) delivery.DeliverNew(ref group, options.Count, options.IsAcknowledged, x.Now, ref budget);
            if (budget.Refuses(ref x.Budget)) return;

            // Blocked clients retry often. An empty retry must not modify the key, which would wake the others.
            if (options.BlockTimeout is not null && isNew && delivery.Count == 0 && !isFirst) continue;
            if (isNew && delivery.Count > 0 && !options.IsAcknowledged) consumer = consumer with { Active = x.Now };
            x.WriteGroup(target, stream, group.Put(consumer), 1 + budget.WritesOf(delivery.Count, 2), isFirst, budget.TakeCopiedBytes());
            if (delivery.Count > 0 || !isNew) deliveries.Add((i, delivery));
        }

        x.Budget.ChargeElements(budget.Scans);
        if (deliveries.Count == 0)
        {
            x.Reply.NullArray();
            return;
        }

        x.Reply.Table(deliveries.Count);
        foreach (var (key, delivery) in deliveries)
        {
            x.Reply.Row();
            x.Reply.Bulk(x[key]);
            delivery.WriteTo(x.Reply);
        }
    }

    private static bool IsNew(ReadOnlySpan<byte> id) => id.SequenceEqual(">"u8);
}
