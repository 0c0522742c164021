using AkkaKv.Core.Operations.Keys;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// Writes a stream as Redis 7.0 does, so that all later versions read it, too. Only when a consumer last got something is not in it.
/// Entries come in nodes: one packed string each, which begins with the names of the first entry's fields; entries with the same names do
/// not repeat them.
/// </summary>
internal static class StreamDump
{
    /// <summary>Redis looks through a node for an entry: these are its own bounds.</summary>
    private const int NodeEntriesMax = 100;
    private const int NodeBytesMax = 4096;

    public static DumpWriter Write(ref Execution x, StreamValue stream)
    {
        var (nodes, pack, count) = (new DumpWriter(), new ListPackWriter(), 0);
        for (var place = stream.Elements.First; place.IsFound && !x.WouldExceedBudget(nodes.Length); count++)
        {
            nodes.WriteString(place.Key);
            AddNode(pack, ref place);
            nodes.WriteString(pack.Complete());
        }

        var writer = new DumpWriter();
        writer.WriteType(DumpType.Stream);
        writer.WriteNumber(count);
        writer.WriteBytes(nodes.Written);
        writer.WriteNumber(stream.Count);
        writer.Id(stream.Record.Last);
        writer.Id(stream.FirstId);
        writer.Id(stream.Record.Deleted);
        writer.WriteNumber(stream.Record.Added);
        writer.WriteNumber(StreamGroup.CountIn(stream.Record.Groups));
        foreach (var group in StreamGroup.In(stream.Record.Groups))
        {
            if (x.WouldExceedBudget(writer.Length)) break;
            WriteGroup(ref x, writer, group);
        }

        return writer;
    }

    /// <summary>Packs the entries from a place on that make a node, and goes on to the next one.</summary>
    private static void AddNode(ListPackWriter pack, ref Place place)
    {
        var first = StreamValue.IdAt(place);
        var names = place.Value;
        var (next, count) = (place, 0);
        for (var bytes = 0; next.IsFound && count < NodeEntriesMax && bytes < NodeBytesMax; count++, next.MoveNext())
            bytes += next.Value.Length;

        pack.WriteNumber(count);
        pack.WriteNumber(0); // None of them is deleted.
        AddFields(pack, names, hasNames: true, hasValues: false);
        pack.WriteNumber(0);
        for (; count > 0; count--, place.MoveNext())
        {
            var (id, isAlike) = (StreamValue.IdAt(place), HasNamesOf(place.Value, names));
            var before = pack.Count;
            pack.WriteNumber((long)(isAlike ? EntryFlags.HasNamesOfFirst : EntryFlags.None));
            pack.WriteNumber(unchecked((long)(id.Time - first.Time)));
            pack.WriteNumber(unchecked((long)(id.Number - first.Number)));
            AddFields(pack, place.Value, hasNames: !isAlike, hasValues: true);
            pack.WriteNumber(pack.Count - before); // For who reads backwards.
        }
    }

    /// <summary>Packs names, values or both; in front of names stands how many there are.</summary>
    private static void AddFields(ListPackWriter pack, ReadOnlySpan<byte> fields, bool hasNames, bool hasValues)
    {
        Invariant.Holds(Varint.TryRead(ref fields, out var texts));
        if (hasNames) pack.WriteNumber((long)texts / 2);
        for (var isName = true; Varint.TryReadBytes(ref fields, out var text); isName = !isName)
        {
            if (isName ? hasNames : hasValues) pack.WriteString(text);
        }
    }

    private static bool HasNamesOf(ReadOnlySpan<byte> fields, ReadOnlySpan<byte> others)
    {
        Varint.TryRead(ref fields, out var count);
        if (!Varint.TryRead(ref others, out var otherCount) || count != otherCount) return false;
        for (var isName = true; Varint.TryReadBytes(ref fields, out var text); isName = !isName)
        {
            Varint.TryReadBytes(ref others, out var other);
            if (isName && !text.SequenceEqual(other)) return false;
        }

        return true;
    }

    private static void WriteGroup(ref Execution x, DumpWriter writer, in StreamGroup group)
    {
        writer.WriteString(group.Name());
        writer.Id(group.Last);
        writer.WriteNumber(group.Read);
        writer.WriteNumber(group.PendingCount);
        foreach (var (id, entry) in group.ListPending(StreamId.Zero))
        {
            if (x.WouldExceedBudget(writer.Length)) return;
            writer.RawId(id);
            writer.WriteInt64(entry.Time);
            writer.WriteNumber(entry.Deliveries);
        }

        writer.WriteNumber(group.ConsumerCount);
        foreach (var consumer in group.ListConsumers())
        {
            writer.WriteString(group.NameOf(consumer.Number));
            writer.WriteInt64(consumer.Seen);
            writer.WriteNumber(group.CountOf(consumer.Number));
            foreach (var (id, _) in group.ListPending(StreamId.Zero, consumer.Number))
            {
                if (x.WouldExceedBudget(writer.Length)) return;
                writer.RawId(id);
            }
        }
    }

    public static void Id(this DumpWriter writer, StreamId id)
    {
        writer.WriteNumber((long)id.Time);
        writer.WriteNumber((long)id.Number);
    }

    public static void RawId(this DumpWriter writer, StreamId id)
    {
        Span<byte> bytes = stackalloc byte[StreamId.Bytes];
        id.Write(bytes);
        writer.WriteBytes(bytes);
    }
}
