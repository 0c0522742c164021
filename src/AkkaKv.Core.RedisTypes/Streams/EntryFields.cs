using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Encodes stream entries and writes them to replies. An entry is stored as the number of strings, then each field and value as its length
/// and bytes. All numbers are varints.
/// </summary>
internal static class EntryFields
{
    /// <summary>Encodes the arguments starting at <paramref name="from"/>.</summary>
    public static byte[] Encode(RequestArguments arguments, int from)
    {
        var length = Varint.LengthOf((ulong)(arguments.Count - from));
        for (var i = from; i < arguments.Count; i++) length += Varint.LengthOf((ulong)arguments[i].Length) + arguments[i].Length;
        var fields = new byte[length];
        var at = Varint.Write(fields, (ulong)(arguments.Count - from));
        for (var i = from; i < arguments.Count; i++)
        {
            at += Varint.Write(fields.AsSpan(at), (ulong)arguments[i].Length);
            arguments[i].CopyTo(fields.AsSpan(at));
            at += arguments[i].Length;
        }

        return fields;
    }

    /// <summary>Returns an upper bound for the length of stored fields in a reply.</summary>
    public static long ReplyBytesMax(ReadOnlySpan<byte> fields)
    {
        // The framing of a bulk string exceeds its stored length prefix by at most this much.
        const int FramingBytesMax = 12;
        var length = fields.Length;
        return Varint.TryRead(ref fields, out var count) ? length + (FramingBytesMax * (long)count) : 0;
    }

    public static void WriteId(this ReplyWriter reply, StreamId id) => reply.Bulk(id.Format(stackalloc byte[StreamId.TextMax]));

    /// <summary>Writes the entry at a cursor.</summary>
    public static void WriteEntry(this ReplyWriter reply, in TreeCursor cursor)
    {
        reply.Array(2);
        reply.WriteId(StreamValue.IdAt(cursor));
        reply.WriteFields(cursor);
    }

    /// <summary>Writes the fields of an entry, or a null array if it has been deleted.</summary>
    public static void WriteFields(this ReplyWriter reply, in TreeCursor cursor)
    {
        if (!cursor.IsFound)
        {
            reply.NullArray();
            return;
        }

        var fields = cursor.Value;
        Invariant.Holds(Varint.TryRead(ref fields, out var count));
        reply.Array((int)count);
        while (Varint.TryReadBytes(ref fields, out var text)) reply.Bulk(text);
    }

    /// <summary>Writes <paramref name="count"/> entries, starting at a cursor and moving forwards or backwards.</summary>
    public static void WriteEntries(this ref Execution x, TreeCursor cursor, long count, bool isReverse = false)
    {
        x.Reply.Array((int)count);
        for (; count > 0 && !x.Budget.IsExceeded; count--)
        {
            x.Reply.WriteEntry(cursor);
            _ = isReverse ? cursor.MovePrevious() : cursor.MoveNext();
        }
    }
}
