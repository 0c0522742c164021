using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// The entries of one stream that are being delivered to a consumer. All streams of a command share one <see cref="DeliveryBudget"/>.
/// </summary>
internal sealed class StreamDelivery(StreamValue stream, StreamConsumer consumer, bool isWithTimes = false)
{
    private readonly List<(StreamId Id, long Idle, long Deliveries)> _entries = [];

    public int Count => _entries.Count;

    /// <summary>Delivers entries that the group has not read yet.</summary>
    public void DeliverNew(ref StreamGroup group, long countMax, bool isAcknowledged, long now, ref DeliveryBudget budget)
    {
        var unread = stream.CountAfter(group.Last);
        var cursor = stream.Elements.At(stream.Count - unread);
        var last = group.Last;
        using var edit = budget.EditOf(group, Math.Min(unread, countMax));
        for (; cursor.IsFound && Count < countMax && budget.TryTake(cursor); cursor.MoveNext())
        {
            last = StreamValue.IdAt(cursor);
            _entries.Add((last, 0, 0));
            if (!isAcknowledged) edit.Put(last, new PendingEntry(consumer.Number, now, 1));
        }

        if (last != group.Last) group = edit.Apply() with { Last = last, Read = stream.AddedUpTo(last) };
    }

    /// <summary>Redelivers the consumer's pending entries.</summary>
    public void Redeliver(ref StreamGroup group, StreamId after, long countMax, long now, ref DeliveryBudget budget)
    {
        if (after == StreamId.Max) return;
        using var edit = budget.EditOf(group, Math.Min(group.CountOf(consumer.Number), countMax));
        var cursor = default(TreeCursor);
        foreach (var (id, entry) in group.ListPending(after.Next, consumer.Number))
        {
            stream.Find(id, ref cursor);
            if (Count == countMax || !budget.TryTake(cursor, stream.GroupPagesOf(2L * (Count + 1)))) break;
            _entries.Add((id, now - entry.Time, entry.Deliveries));
            if (cursor.IsFound) edit.Put(id, entry with { Time = now, Deliveries = entry.Deliveries + 1 });
        }

        group = edit.Apply();
    }

    /// <summary>
    /// Finds the pending entries that have been idle for at least <paramref name="idleMin"/> milliseconds, longest idle first.
    /// </summary>
    private static List<(StreamId Id, PendingEntry Entry)> FindIdle(in StreamGroup group, long idleMin, long now, ref DeliveryBudget budget)
    {
        var idle = new List<(StreamId Id, PendingEntry Entry)>();
        foreach (var (id, entry) in group.ListPending(StreamId.Zero))
        {
            if (!budget.TryScan()) break;
            if (now - entry.Time >= idleMin) idle.Add((id, entry));
        }

        idle.Sort(static (left, right) => (left.Entry.Time, left.Id.Value).CompareTo((right.Entry.Time, right.Id.Value)));
        return idle;
    }

    /// <summary>Delivers the group's pending entries that have been idle for at least <paramref name="idleMin"/> milliseconds.</summary>
    public void Claim(ref StreamGroup group, long idleMin, long countMax, long now, ref DeliveryBudget budget)
    {
        var idle = FindIdle(group, idleMin, now, ref budget);
        var cursor = default(TreeCursor);
        using var edit = budget.EditOf(group, Math.Min(idle.Count, countMax));
        foreach (var (id, entry) in idle)
        {
            stream.Find(id, ref cursor);
            if (!cursor.IsFound) continue; // It stays pending until it is acknowledged, as in Redis.
            if (Count == countMax || !budget.TryTake(cursor)) break;
            Claim(edit, id, entry, now);
        }

        group = edit.Apply();
    }

    /// <summary>Delivers one pending entry, which now belongs to the consumer.</summary>
    public void Claim(PendingEdit edit, StreamId id, in PendingEntry entry, long now)
    {
        _entries.Add((id, now - entry.Time, entry.Deliveries));
        edit.Put(id, new PendingEntry(consumer.Number, now, entry.Deliveries + 1));
    }

    public void WriteTo(ReplyWriter reply)
    {
        reply.Array(Count);
        var cursor = default(TreeCursor);
        foreach (var (id, idle, deliveries) in _entries)
        {
            stream.Find(id, ref cursor);
            reply.Array(isWithTimes ? 4 : 2);
            reply.WriteId(id);
            reply.WriteFields(cursor);
            if (!isWithTimes) continue;
            reply.Integer(idle);
            reply.Integer(deliveries);
        }
    }
}
