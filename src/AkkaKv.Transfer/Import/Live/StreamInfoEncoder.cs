using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Encodes the reply of <c>XINFO STREAM key FULL COUNT 0</c> as an RDB value.</summary>
internal sealed class StreamInfoEncoder(DumpWriter dump)
{
    public void Write(RespValue stream)
    {
        var entries = ListOf(stream, "entries");
        dump.WriteType(DumpType.StreamWithReleased);
        WriteAll(entries, WriteNode);
        dump.WriteNumber(entries.Count);
        dump.WriteId(IdOf(Field(stream, "last-generated-id")));
        dump.WriteId(StreamId.Zero); // The decoder derives the first id.
        dump.WriteId(IdOf(Field(stream, "max-deleted-entry-id")));
        dump.WriteNumber(Field(stream, "entries-added")?.Integer ?? entries.Count);
        WriteAll(ListOf(stream, "groups"), WriteGroup);
        dump.WriteBytes([0, 0, 0, 0, 0]); // No idempotent producers.
    }

    /// <summary>Returns null for a field that is nil, or that the source's version does not report.</summary>
    private static RespValue? Field(RespValue map, string name) => map.Field(name) is { IsNull: false } value ? value : null;

    private static IReadOnlyList<RespValue> ListOf(RespValue map, string name) => Field(map, name)?.Items ?? [];

    private static RespValue At(RespValue list, int index) =>
        index < list.Items.Count ? list.Items[index] : throw new IOException("The source sent an invalid reply to XINFO STREAM.");

    private static StreamId IdOf(RespValue? text) => text is not null && StreamId.TryParse(text.Bytes.Span, 0, out var id) ? id : default;

    /// <summary>Writes a node that holds one entry.</summary>
    private void WriteNode(RespValue entry)
    {
        var pack = new ListPackWriter();
        var fields = At(entry, 1).Items;

        // One live entry, no deleted ones, no shared field names, a terminator; then the entry's flags and its distance from the node's id.
        foreach (var number in (ReadOnlySpan<long>)[1, 0, 0, 0, 0, 0, 0, fields.Count / 2])
            pack.WriteNumber(number);
        foreach (var field in fields)
            pack.WriteString(field.Bytes.Span);
        pack.WriteNumber(fields.Count + 4);
        dump.WriteNumber(StreamId.Bytes);
        dump.WriteRawId(IdOf(At(entry, 0)));
        dump.WriteString(pack.Complete());
    }

    private void WriteGroup(RespValue group)
    {
        var pending = ListOf(group, "pending");
        dump.WriteString(At(group, 1).Bytes.Span);
        dump.WriteId(IdOf(Field(group, "last-delivered-id")));
        dump.WriteNumber(Field(group, "entries-read")?.Integer ?? -1);
        WriteAll(pending, entry =>
        {
            WriteId(entry);
            dump.WriteInt64(At(entry, 2).Integer);
            dump.WriteNumber(At(entry, 3).Integer);
        });
        var consumers = ListOf(group, "consumers");
        WriteAll(consumers, WriteConsumer);
        var owned = consumers.SelectMany(static consumer => ListOf(consumer, "pending")).Select(static entry => At(entry, 0).Text);
        WriteAll([.. pending.ExceptBy(owned, static entry => At(entry, 0).Text)], WriteId);
    }

    private void WriteConsumer(RespValue consumer)
    {
        var seen = Field(consumer, "seen-time")?.Integer ?? 0;
        dump.WriteString(At(consumer, 1).Bytes.Span);
        dump.WriteInt64(seen);
        dump.WriteInt64(Field(consumer, "active-time")?.Integer ?? seen);
        WriteAll(ListOf(consumer, "pending"), WriteId);
    }

    private void WriteId(RespValue pendingEntry) => dump.WriteRawId(IdOf(At(pendingEntry, 0)));

    private void WriteAll(IReadOnlyList<RespValue> items, Action<RespValue> write)
    {
        dump.WriteNumber(items.Count);
        foreach (var item in items)
            write(item);
    }
}
