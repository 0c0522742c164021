using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// The fields and values of an entry: how many strings there are, and then each as its length and its bytes; all numbers are varints.
/// </summary>
internal static class Fields
{
    /// <summary>Encodes the arguments from a place on.</summary>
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

    public static void Id(this ReplyWriter reply, StreamId id) => reply.Bulk(id.Format(stackalloc byte[StreamId.TextMax]));

    /// <summary>Answers an entry that stands somewhere.</summary>
    public static void Entry(this ReplyWriter reply, in Place place)
    {
        reply.Array(2);
        reply.Id(StreamValue.IdAt(place));
        reply.FieldsOf(place);
    }

    /// <summary>Answers the fields of an entry, and no array if it is there no more.</summary>
    public static void FieldsOf(this ReplyWriter reply, in Place place)
    {
        if (!place.IsFound)
        {
            reply.NullArray();
            return;
        }

        var fields = place.Value;
        Invariant.Holds(Varint.TryRead(ref fields, out var count));
        reply.Array((int)count);
        while (Varint.TryReadBytes(ref fields, out var text)) reply.Bulk(text);
    }

    /// <summary>Answers so many entries from a place on, in one direction or the other.</summary>
    public static void Entries(this ref Execution x, Place place, long count, bool isReverse = false)
    {
        x.Reply.Array((int)count);
        for (; count > 0 && !x.IsOverBudget; count--)
        {
            x.Reply.Entry(place);
            _ = isReverse ? place.MovePrevious() : place.MoveNext();
        }
    }
}
