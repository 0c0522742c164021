using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>Entries of one stream on their way to a consumer. There are bounds for all streams of a command together.</summary>
internal sealed class Delivery(StreamValue stream, StreamConsumer consumer, bool isWithTimes = false)
{
    private readonly List<(StreamId Id, long Idle, long Deliveries)> _entries = [];

    public int Count => _entries.Count;

    /// <summary>Delivers entries that are new to the group.</summary>
    public void DeliverNew(ref StreamGroup group, long countMax, bool isAcknowledged, long now, ref Allowance allowance)
    {
        var news = stream.CountAfter(group.Last);
        var place = stream.Elements.At(stream.Count - news);
        var last = group.Last;
        using var edit = EditOf(group, Math.Min(news, countMax));
        for (; place.IsFound && Count < countMax && allowance.Take(place); place.MoveNext())
        {
            last = StreamValue.IdAt(place);
            _entries.Add((last, 0, 0));
            if (!isAcknowledged) edit.Put(last, new PendingEntry(consumer.Number, now, 1));
        }

        if (last != group.Last) group = edit.Apply() with { Last = last, Read = stream.AddedUpTo(last) };
    }

    /// <summary>Delivers once more what is pending for the consumer.</summary>
    public void DeliverAgain(ref StreamGroup group, StreamId after, long countMax, long now, ref Allowance allowance)
    {
        if (after == StreamId.Max) return;
        using var edit = EditOf(group, Math.Min(group.CountOf(consumer.Number), countMax));
        var place = default(Place);
        foreach (var (id, entry) in group.ListPending(after.Next, consumer.Number))
        {
            stream.Find(id, ref place);
            if (Count == countMax || !allowance.Take(place)) break;
            _entries.Add((id, now - entry.Time, entry.Deliveries));
            if (place.IsFound) edit.Put(id, entry with { Time = now, Deliveries = entry.Deliveries + 1 });
        }

        group = edit.Apply();
    }

    /// <summary>Finds the entries that have been pending for at least so long, the longest idle first.</summary>
    private static List<(StreamId Id, PendingEntry Entry)> FindIdle(in StreamGroup group, long idleMin, long now, ref Allowance allowance)
    {
        var idle = new List<(StreamId Id, PendingEntry Entry)>();
        foreach (var (id, entry) in group.ListPending(StreamId.Zero))
        {
            if (!allowance.Look()) break;
            if (now - entry.Time >= idleMin) idle.Add((id, entry));
        }

        idle.Sort(static (left, right) => (left.Entry.Time, left.Id.Value).CompareTo((right.Entry.Time, right.Id.Value)));
        return idle;
    }

    /// <summary>Delivers what has been pending for any consumer for at least so many milliseconds.</summary>
    public void Claim(ref StreamGroup group, long idleMin, long countMax, long now, ref Allowance allowance)
    {
        var idle = FindIdle(group, idleMin, now, ref allowance);
        var place = default(Place);
        using var edit = EditOf(group, Math.Min(idle.Count, countMax));
        foreach (var (id, entry) in idle)
        {
            stream.Find(id, ref place);
            if (!place.IsFound) continue; // It stays pending until it is acknowledged, as in Redis.
            if (Count == countMax || !allowance.Take(place)) break;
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

    public static PendingEdit EditOf(in StreamGroup group, long entriesMax) => new(group, Math.Min(entriesMax, Limits.DeliveriesMax));

    public void WriteTo(ReplyWriter reply)
    {
        reply.Array(Count);
        var place = default(Place);
        foreach (var (id, idle, deliveries) in _entries)
        {
            stream.Find(id, ref place);
            reply.Array(isWithTimes ? 4 : 2);
            reply.Id(id);
            reply.FieldsOf(place);
            if (!isWithTimes) continue;
            reply.Integer(idle);
            reply.Integer(deliveries);
        }
    }
}

/// <summary>What one command may still deliver or claim.</summary>
internal struct Allowance
{
    /// <summary>Pending entries, idle for long enough or not, before the search for such ends: some 10 ms.</summary>
    private const int LooksMax = 100_000;

    private int _entries;
    private long _bytes;

    /// <summary>How many were looked at.</summary>
    public int Looks { get; private set; }

    public static Allowance Full => new() { _entries = Limits.DeliveriesMax, _bytes = Limits.EntryWorkBytesMax };

    /// <summary>Counts a look at a pending entry. False when there were enough.</summary>
    public bool Look()
    {
        if (Looks == LooksMax) return false;
        Looks++;
        return true;
    }

    /// <summary>Counts one more entry, which may go a little beyond. False when there were enough.</summary>
    public bool Take(in Place place)
    {
        if (_entries <= 0 || _bytes <= 0) return false;
        _entries--;
        _bytes -= place.IsFound ? place.Value.Length : 0;
        return true;
    }
}
