using System.Runtime.CompilerServices;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Elements of collections in replies.</summary>
internal static class Elements
{
    /// <summary>Looks at the next element that take as long as finding one in a large collection.</summary>
    public const int WorkOfLookup = 16;

    /// <summary>By so many bytes at most an element that shares its page is longer in a reply than there.</summary>
    private const int FramingBytesMax = 7;

    /// <summary>Writes the value of the element that stands at a place.</summary>
    public delegate void ValueWriter(ref Execution x, in Place place);

    /// <summary>The value at a place, or nil when no element stands there.</summary>
    public static void ValueOf(this ReplyWriter reply, in Place place)
    {
        if (place.IsFound) reply.Bulk(place.Value);
        else reply.Null();
    }

    /// <summary>Writes elements that have either a key or a value, one behind the other, until the reply is too large.</summary>
    /// <param name="count">How many, from the place on; so many are there.</param>
    /// <param name="skip">Bytes at the beginning of each that are not the client's.</param>
    public static void Bulks(this ref Execution x, Place place, long count, int skip)
    {
        place.FetchNext(count);
        while (count > 0 && !x.IsReplyTooLarge)
        {
            var rest = place.InPage.AsSpan(place.Start);
            var most = (int)Math.Min(count, rest.Length / 2);
            var bytesMax = rest.Length + (FramingBytesMax * most) + RespBytes.HeaderBytesMax;

            // Pages differ between replicas, so the element at which a reply is too large must not depend on them.
            if (place.End - place.Start > RespBytes.ShortBytesMax || x.IsTooMuch(bytesMax))
            {
                x.Reply.Bulk(place.Key.IsEmpty ? place.Value : place.Key[skip..]);
                place.MoveNext();
                count--;
                continue;
            }

            var (elements, read, written) = ShortBulks(rest, most, skip, x.Reply.Reserve(bytesMax));
            x.Reply.Advance(written);
            count -= elements;
            if (count > 0) Invariant.Holds(read > 0 && place.MoveOn(read));
        }
    }

    /// <summary>
    /// Answers a command that asks for any element, or for so many of them, each at most once, or if that is negative for so many draws.
    /// Behind the count may stand a word that asks for the values as well.
    /// </summary>
    /// <param name="elements">In the order of <see cref="Names"/>.</param>
    /// <param name="places">Where those stand that count; null when all do.</param>
    /// <param name="writeValue">For values that are no texts.</param>
    public static void Some(this ref Execution x, Tree elements, long[]? places, ValueWriter? writeValue = null)
    {
        var size = places?.Length ?? elements.Count;
        var chances = new Chances(x.Chance);
        if (x.Count == 2)
        {
            var number = size == 0 ? 0 : chances.Below(size);
            if (size == 0) x.Reply.Null();
            else x.Reply.Bulk(Names.At(elements.At(places?[number] ?? number)));
            return;
        }

        var count = size == 0 ? 0 : x.Integer(2);
        var chosen = count > 0 ? chances.Distinct(Math.Min(count, size), size) : null;
        count = chosen?.Length ?? -count;
        var hasValues = x.Count == 4;
        writeValue ??= static (ref x, in place) => x.Reply.ValueOf(place);
        if (hasValues) x.Reply.Pairs((int)count);
        else x.Reply.Array((int)count);
        for (var i = 0; i < count && !x.IsReplyTooLarge; i++)
        {
            x.Visit(WorkOfLookup);
            var number = chosen?[i] ?? chances.Below(size);
            var place = elements.At(places?[number] ?? number);
            if (hasValues) x.Reply.Pair();
            x.Reply.Bulk(Names.At(place));
            if (hasValues) writeValue(ref x, place);
        }
    }

    /// <summary>Those up to the first long one. It calls nothing, and so all that it needs stays in registers.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (int Elements, int Read, int Written) ShortBulks(ReadOnlySpan<byte> page, int most, int skip, Span<byte> room)
    {
        var (left, unread, free) = (most, page.Length, room.Length);
        for (; left > 0 && page.Length >= 2 && page[0] + page[1] is var length and <= RespBytes.ShortBytesMax; left--)
        {
            var element = page[..(2 + length)];
            room = room[RespBytes.WriteShortBulk(room, element[(2 + skip)..])..];
            page = page[element.Length..];
        }

        return (most - left, unread - page.Length, free - room.Length);
    }
}
