using System.Runtime.CompilerServices;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Writes elements of collections to replies.</summary>
internal static class ElementReplies
{
    /// <summary>The cost of one lookup in a large collection, in sequentially visited elements.</summary>
    public const int WorkOfLookup = 16;

    /// <summary>The most bytes by which RESP framing exceeds page framing, for an element that shares its page.</summary>
    private const int FramingBytesMax = 7;

    /// <summary>Writes the value of the element at a cursor.</summary>
    public delegate void ValueWriter(ref Execution x, in TreeCursor cursor);

    /// <summary>Writes the value at a cursor, or nil if there is no element.</summary>
    public static void ValueOf(this ReplyWriter reply, in TreeCursor cursor)
    {
        if (cursor.IsFound) reply.Bulk(cursor.Value);
        else reply.Null();
    }

    /// <summary>Like <see cref="ValueOf"/>, for a write that has not changed anything yet. Returns false after a refusal.</summary>
    public static bool TryReplyValue(this ref Execution x, in TreeCursor cursor)
    {
        if (!x.Budget.TryAdmitReply(cursor.IsFound ? cursor.Value.Length : 0)) return false;
        x.Reply.ValueOf(cursor);
        return true;
    }

    /// <summary>Checks that a write may reply with the elements that it removes, see <see cref="CommandBudget.TryAdmit"/>.</summary>
    /// <param name="bytes">The size of the elements in their tree.</param>
    public static bool TryAdmitReply(this ref Execution x, long count, long bytes) =>
        (count <= 1 || x.Budget.TryAdmit(count, bytes + (FramingBytesMax * count)))
        && x.Budget.TryAdmitReply(bytes + (FramingBytesMax * count));

    /// <summary>Like the other overload, for <paramref name="count"/> elements of average size.</summary>
    public static bool TryAdmitReply(this ref Execution x, long count, Tree of) =>
        count <= 1 || x.TryAdmitReply(count, count * (of.Bytes / of.Count));

    /// <summary>Writes consecutive elements that have either a key or a value, and stops when the reply is too large.</summary>
    /// <param name="count">The number of elements; that many exist from the cursor on.</param>
    /// <param name="skip">The length of the internal prefix of each key.</param>
    public static void Bulks(this ref Execution x, TreeCursor cursor, long count, int skip)
    {
        cursor.PrefetchNext(count);
        while (count > 0 && !x.Budget.IsExceeded)
        {
            var rest = cursor.CurrentPage.AsSpan(cursor.Start);
            var countMax = (int)Math.Min(count, rest.Length / 2);
            var bytesMax = rest.Length + (FramingBytesMax * countMax) + RespBytes.HeaderBytesMax;

            // Page boundaries differ between replicas, so they must not decide at which element a reply becomes too large.
            if (cursor.End - cursor.Start > RespBytes.ShortBytesMax || x.Budget.WouldExceed(bytesMax))
            {
                x.Reply.Bulk(cursor.Key.IsEmpty ? cursor.Value : cursor.Key[skip..]);
                cursor.MoveNext();
                count--;
                continue;
            }

            var (elements, read, written) = WriteShortBulks(rest, countMax, skip, x.Reply.Reserve(bytesMax));
            x.Reply.Advance(written);
            count -= elements;
            if (count > 0) Invariant.Holds(read > 0 && cursor.SkipBytes(read));
        }
    }

    /// <summary>
    /// Implements SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. Without a count it returns one element; a positive count returns distinct
    /// elements, and a negative count allows repetitions. An option after the count adds the values.
    /// </summary>
    /// <param name="elements">A tree of <see cref="NameTree"/>.</param>
    /// <param name="liveIndexes">The indexes of the elements that have not expired; null if none has.</param>
    /// <param name="writeValue">Writes values that are not plain strings.</param>
    public static void RandomElements(this ref Execution x, Tree elements, long[]? liveIndexes, ValueWriter? writeValue = null)
    {
        var size = liveIndexes?.Length ?? elements.Count;
        var random = new DeterministicRandom(x.RandomSeed);
        if (x.Count == 2)
        {
            var number = size == 0 ? 0 : random.NextBelow(size);
            if (size == 0) x.Reply.Null();
            else x.Reply.Bulk(NameTree.At(elements.At(liveIndexes?[number] ?? number)));
            return;
        }

        var count = size == 0 ? 0 : x.Integer(2);
        if (count > 0 && !x.Budget.TryAdmit(WorkOfLookup * Math.Min(count, size), sizeof(long) * Math.Min(count, size))) return;
        if (count > 0 && !x.Budget.TryHold(DeterministicRandom.BytesOfDistinct(Math.Min(count, size), size))) return;
        var chosen = count > 0 ? random.NextDistinct(Math.Min(count, size), size) : null;
        count = chosen?.Length ?? -count;
        var hasValues = x.Count == 4;
        writeValue ??= static (ref x, in cursor) => x.Reply.ValueOf(cursor);
        if (hasValues) x.Reply.Pairs((int)count);
        else x.Reply.Array((int)count);
        for (var i = 0; i < count && !x.Budget.IsExceeded; i++)
        {
            x.Budget.ChargeElements(WorkOfLookup);
            var number = chosen?[i] ?? random.NextBelow(size);
            var cursor = elements.At(liveIndexes?[number] ?? number);
            if (hasValues) x.Reply.Pair();
            x.Reply.Bulk(NameTree.At(cursor));
            if (hasValues) writeValue(ref x, cursor);
        }
    }

    /// <summary>Writes elements up to the first long one. It makes no calls, so that its state stays in registers.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (int Elements, int Read, int Written) WriteShortBulks(ReadOnlySpan<byte> page, int countMax, int skip, Span<byte> buffer)
    {
        var left = countMax;
        var unread = page.Length;
        var free = buffer.Length;
        for (; left > 0 && page.Length >= 2 && page[0] + page[1] is var length and <= RespBytes.ShortBytesMax; left--)
        {
            var element = page[..(2 + length)];
            buffer = buffer[RespBytes.WriteShortBulk(buffer, element[(2 + skip)..])..];
            page = page[element.Length..];
        }

        return (countMax - left, unread - page.Length, free - buffer.Length);
    }
}
