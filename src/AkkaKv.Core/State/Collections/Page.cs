using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A page is an array that holds elements in their order, back to back, each as the length of its key, the length of its value, key and
/// value. To find an element is to hop over those before it, a nanosecond or two for each; so a page needs no index, and to
/// change one is to copy what is in front, the element, and what is behind.
/// </summary>
internal static class Page
{
    /// <summary>
    /// A page of a tree is cut when it grows beyond this. Smaller ones take more memory for each element, larger ones more time for each
    /// write. Lists of long elements have larger ones, see <see cref="TreeSplicer"/>.
    /// </summary>
    public const int BytesMax = 1024;

    /// <summary>The same for the only page of a small collection, which so does without a node above it.</summary>
    public const int OnlyPageBytesMax = 4096;

    /// <summary>The element at a place.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Element Read(ReadOnlySpan<byte> page, int at)
    {
        int key = page[at], value = page[at + 1], start = at + 2;
        return (key | value) < 0x80 ? new Element(start, start + key, start + key + value) : ReadLong(page, at);
    }

    private static Element ReadLong(ReadOnlySpan<byte> page, int at)
    {
        var rest = page[at..];
        Invariant.Holds(Varint.TryRead(ref rest, out var keyLength));
        Invariant.Holds(Varint.TryRead(ref rest, out var valueLength));
        var start = page.Length - rest.Length;
        return new Element(start, start + (int)keyLength, start + (int)keyLength + (int)valueLength);
    }

    /// <summary>Bytes that an element takes.</summary>
    public static int LengthOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        checked(Varint.LengthOf((ulong)key.Length) + Varint.LengthOf((ulong)value.Length) + key.Length + value.Length);

    public static int Count(ReadOnlySpan<byte> page)
    {
        var count = 0;
        for (var at = 0; at < page.Length; at = Read(page, at).End) count++;
        return count;
    }

    /// <summary>Where the element with so many in front of it stands; the end of the page if there are not so many.</summary>
    public static int At(ReadOnlySpan<byte> page, long index)
    {
        var at = 0;
        for (; index > 0 && at < page.Length; index--) at = Read(page, at).End;
        return at;
    }

    /// <summary>Where a key stands, or would, and how many elements stand before it.</summary>
    public static (int At, int Before) Find(ReadOnlySpan<byte> page, ReadOnlySpan<byte> key, out bool isFound)
    {
        var order = Child.OrderOf(key);
        var (at, before) = SkipLess(page, 0, 0, order);
        while (at < page.Length)
        {
            var element = Read(page, at);
            var other = page[element.Key..element.Value];
            var first = Child.OrderOf(other);
            var difference = first == order ? other.SequenceCompareTo(key) : first.CompareTo(order);
            isFound = difference == 0;
            if (difference >= 0) return (at, before);
            (at, before) = SkipLess(page, element.End, before + 1, order);
        }

        isFound = false;
        return (at, before);
    }

    /// <summary>Hops over short elements whose keys begin with less. It calls nothing, and so keeps its place in a register.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (int At, int Before) SkipLess(ReadOnlySpan<byte> page, int at, int before, ulong order)
    {
        const int PrefixBytes = 2 + sizeof(ulong);
        for (; at <= page.Length - PrefixBytes; before++)
        {
            var prefix = page.Slice(at, PrefixBytes);
            int key = prefix[0], value = prefix[1];

            // What stands behind a key of less than eight bytes can only make it seem greater.
            if ((key | value) >= 0x80 || BinaryPrimitives.ReadUInt64BigEndian(prefix[2..]) >= order) break;
            at += 2 + key + value;
        }

        return (at, before);
    }

    /// <summary>Where the last element in front of a place stands.</summary>
    public static int Before(ReadOnlySpan<byte> page, int offset) => Before(page, offset, out _);

    /// <param name="lengths">
    /// Of up to eight elements in front of that one, the nearest in the lowest byte; they end at one whose length does not fit.
    /// </param>
    public static int Before(ReadOnlySpan<byte> page, int offset, out ulong lengths)
    {
        var (at, hops) = (0, 0UL);
        for (; Read(page, at).End is var end && end < offset; at = end)
        {
            hops = end - at > byte.MaxValue ? 0 : (hops << 8) | (byte)(end - at);
        }

        lengths = hops;
        return at;
    }

    /// <summary>A page of what stands in front, an element, and what stands behind.</summary>
    public static byte[] Join(ReadOnlySpan<byte> front, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ReadOnlySpan<byte> back)
    {
        var page = GC.AllocateUninitializedArray<byte>(checked(front.Length + LengthOf(key, value) + back.Length));
        front.CopyTo(page);
        Write(page.AsSpan(front.Length), key, value);
        back.CopyTo(page.AsSpan(page.Length - back.Length));
        return page;
    }

    /// <summary>Writes an element to where there is room for <see cref="LengthOf"/>.</summary>
    public static void Write(Span<byte> target, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        target = target[Varint.Write(target, (ulong)key.Length)..];
        target = target[Varint.Write(target, (ulong)value.Length)..];
        key.CopyTo(target);
        value.CopyTo(target[key.Length..]);
    }

    public static byte[] Join(ReadOnlySpan<byte> front, ReadOnlySpan<byte> back)
    {
        var page = GC.AllocateUninitializedArray<byte>(front.Length + back.Length);
        front.CopyTo(page);
        back.CopyTo(page.AsSpan(front.Length));
        return page;
    }

    /// <summary>
    /// Where to cut a page of two elements or more, so that its longer part is as short as can be. A full page that has got a short
    /// element thus leaves no part that is longer than it was: only a single element ever has more than <see cref="OnlyPageBytesMax"/>.
    /// </summary>
    public static int Middle(ReadOnlySpan<byte> page)
    {
        var (start, end) = (0, Read(page, 0).End);
        while (end < page.Length / 2) (start, end) = (end, Read(page, end).End);
        return end <= page.Length - start && end < page.Length ? end : start;
    }

    public static ReadOnlySpan<byte> KeyAt(ReadOnlySpan<byte> page, int at)
    {
        var element = Read(page, at);
        return page[element.Key..element.Value];
    }

    public static ReadOnlySpan<byte> LastKeyOf(ReadOnlySpan<byte> page) => KeyAt(page, Before(page, page.Length));
}

/// <summary>Where an element lies in its page: the key up to the value, the value up to the end.</summary>
internal readonly record struct Element(int Key, int Value, int End);
