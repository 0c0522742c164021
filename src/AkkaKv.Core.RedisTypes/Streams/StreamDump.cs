using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Serializes a stream in the format of Redis 7.0, which later versions also read. Only the consumers' active times are lost. Entries are
/// grouped into nodes. Each node is a listpack that starts with the field names of its first entry, and entries with the same names omit
/// them.
/// </summary>
internal static class StreamDump
{
    /// <summary>The node limits are Redis's defaults, because Redis searches a node linearly.</summary>
    private const int NodeEntriesMax = 100;
    private const int NodeBytesMax = 4096;

    public static void Write(ref Execution x, StreamValue stream, DumpWriter writer)
    {
        // The number of nodes precedes them. For a file, they are packed twice instead of being kept.
        var nodes = new DumpWriter(writer.IsFile ? static _ => { } : null);
        var pack = new ListPackWriter(hasShortBackLengths: writer.IsFile || x.Features.DumpsShortBackLengths);
        var count = WriteNodes(ref x, stream, pack, nodes);
        writer.WriteType(DumpType.Stream);
        writer.WriteNumber(count);
        if (writer.IsFile) WriteNodes(ref x, stream, pack, writer);
        else writer.WriteBytes(nodes.Written);
        writer.WriteNumber(stream.Count);
        writer.WriteId(stream.Metadata.Last);
        writer.WriteId(stream.FirstId);
        writer.WriteId(stream.Metadata.Deleted);
        writer.WriteNumber(stream.Metadata.Added);
        writer.WriteNumber(StreamGroup.CountIn(stream.Metadata.Groups));
        foreach (var group in StreamGroup.In(stream.Metadata.Groups))
        {
            if (x.Budget.WouldExceed(writer.Length)) break;
            WriteGroup(ref x, writer, group);
        }
    }

    private static int WriteNodes(ref Execution x, StreamValue stream, ListPackWriter pack, DumpWriter nodes)
    {
        var count = 0;
        for (var cursor = stream.Elements.First; cursor.IsFound && !x.Budget.WouldExceed(nodes.Length); count++)
        {
            nodes.WriteString(cursor.Key);
            AddNode(pack, ref cursor);
            nodes.WriteString(pack.Complete());
        }

        return count;
    }

    /// <summary>Packs one node starting at the cursor, and advances the cursor past it.</summary>
    private static void AddNode(ListPackWriter pack, ref TreeCursor cursor)
    {
        var first = StreamValue.IdAt(cursor);
        var names = cursor.Value;
        var (next, count) = (cursor, 0);
        for (var bytes = 0; next.IsFound && count < NodeEntriesMax && bytes < NodeBytesMax; count++, next.MoveNext())
            bytes += next.Value.Length;

        pack.WriteNumber(count);
        pack.WriteNumber(0); // The number of deleted entries.
        AddFields(pack, names, hasNames: true, hasValues: false);
        pack.WriteNumber(0);
        for (; count > 0; count--, cursor.MoveNext())
        {
            var (id, hasSameFields) = (StreamValue.IdAt(cursor), HasNamesOf(cursor.Value, names));
            var before = pack.Count;
            pack.WriteNumber((long)(hasSameFields ? DumpedEntryFlags.HasSameFields : DumpedEntryFlags.None));
            pack.WriteNumber(unchecked((long)(id.Time - first.Time)));
            pack.WriteNumber(unchecked((long)(id.Number - first.Number)));
            AddFields(pack, cursor.Value, hasNames: !hasSameFields, hasValues: true);
            pack.WriteNumber(pack.Count - before); // The element count, for reading backwards.
        }
    }

    /// <summary>Packs names, values or both. Names are preceded by their count.</summary>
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
        writer.WriteId(group.Last);
        writer.WriteNumber(group.Read);
        writer.WriteNumber(group.PendingCount);
        foreach (var (id, entry) in group.ListPending(StreamId.Zero))
        {
            if (x.Budget.WouldExceed(writer.Length)) return;
            writer.WriteRawId(id);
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
                if (x.Budget.WouldExceed(writer.Length)) return;
                writer.WriteRawId(id);
            }
        }
    }

    public static void WriteId(this DumpWriter writer, StreamId id)
    {
        writer.WriteNumber((long)id.Time);
        writer.WriteNumber((long)id.Number);
    }

    public static void WriteRawId(this DumpWriter writer, StreamId id)
    {
        Span<byte> bytes = stackalloc byte[StreamId.Bytes];
        id.Write(bytes);
        writer.WriteBytes(bytes);
    }
}
