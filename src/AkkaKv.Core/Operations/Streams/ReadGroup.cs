using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// Delivers new entries to a consumer (<c>&gt;</c>), or once more those that are pending for him. At most
/// <see cref="Limits.DeliveriesMax"/> come at once, whatever COUNT says: the others are there for the next call.
/// </summary>
internal sealed class XReadGroup() : Operation(
    318, "stream",
    "XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]",
    "Returns new entries to one consumer of a group, or those that he has not acknowledged.",
    CommandFlags.Write | CommandFlags.MovableKeys | CommandFlags.Blocking, Places), IBlockingCommand
{
    /// <summary>Behind the names of the group and of the consumer, which may be any word.</summary>
    public static readonly KeySpec Places = KeySpec.AfterKeyword("STREAMS", 4);

    public ItemType ReadyType => ItemType.Stream;

    public KeySpec BlockingKeys => Keys;

    public bool FailsIfKeyIsRemoved => true;

    /// <summary>Redis notifies nobody of it.</summary>
    private protected override KeyEvents EventKind => KeyEvents.None;

    public override string? Check(RequestArguments arguments) => ReadOptions.Check(arguments, isOfGroup: true, out _);

    /// <summary>What was delivered already is there at once, however little it is.</summary>
    public long? TimeoutIn(RequestArguments arguments)
    {
        for (var i = Keys.LastIn(arguments) + 1; i < arguments.Count; i++)
        {
            if (!IsNew(arguments[i])) return null;
        }

        return ReadOptions.Of(arguments, isOfGroup: true).Wait;
    }

    public ReadOnlySpan<byte> QueueNameIn(RequestArguments arguments) => arguments[ReadOptions.Of(arguments, isOfGroup: true).Group];

    /// <summary>New entries. That the group is gone is said to all who wait, and who comes for the first time becomes a consumer.</summary>
    public long CountAvailable(RequestArguments arguments, int key, Item? item, LogIndex applied)
    {
        if (ReadOptions.StreamIn(item) is not { } stream) return long.MaxValue;
        var options = ReadOptions.Of(arguments, isOfGroup: true);
        if (!StreamGroup.TryFind(stream.Record.Groups, arguments[options.Group], out var group)) return long.MaxValue;
        if (!group.TryFindConsumer(arguments[options.Group + 1], out _)) return long.MaxValue;
        return stream.CountAfter(group.Last) + (options.Claim is null ? 0 : group.PendingCount);
    }

    internal override void Run(ref Execution x)
    {
        var options = ReadOptions.Of(x.Arguments, isOfGroup: true);
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (!x.TryAimGroup(i, options.Group, out _, out _, out _, " in XREADGROUP with GROUP option")) return;
        }

        var (deliveries, allowance) = (new List<(int Key, Delivery Delivery)>(), Allowance.Full);
        for (var i = options.First; i < options.First + options.Streams; i++)
        {
            if (!x.TryAimGroup(i, options.Group, out var target, out var stream, out var group)) return;
            var isNew = IsNew(x[i + options.Streams]);
            var consumer = x.Consumer(ref group, options.Group + 1, out var isFirst);
            var delivery = new Delivery(stream, consumer, isNew && options.Claim is not null);
            if (!isNew) delivery.DeliverAgain(ref group, x.Id(i + options.Streams), options.Count, x.Now, ref allowance);
            if (isNew && options.Claim is { } idle)
            {
                if (x.IsLegacy) LegacyStreams.Claim(delivery, stream, ref group, idle, options.Count, x.Now, ref allowance);
                else delivery.Claim(ref group, idle, options.Count, x.Now, ref allowance);
            }

            if (isNew) delivery.DeliverNew(ref group, options.Count, options.IsAcknowledged, x.Now, ref allowance);

            // Who waits tries often: when he finds nothing, he must not wake the others by a change of the key.
            if (options.Wait is not null && isNew && delivery.Count == 0 && !isFirst) continue;
            if (isNew && delivery.Count > 0 && !options.IsAcknowledged) consumer = consumer with { Active = x.Now };
            x.WriteGroup(target, stream, group.Put(consumer), 1 + (2 * delivery.Count), isFirst);
            if (delivery.Count > 0 || !isNew) deliveries.Add((i, delivery));
        }

        x.ChargeElements(allowance.Looks);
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
