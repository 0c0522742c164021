using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// The leaf of a tree: a byte array of consecutive elements, each encoded as key length, value length, key and value. A page has no index,
/// because skipping an element takes only a nanosecond or two. A write copies the bytes before the element, the new element, and the bytes
/// after it.
/// </summary>
internal static class Page
{
    /// <summary>
    /// The size beyond which a page is split. Smaller pages need more memory per element, and larger ones make writes slower. Lists of long
    /// elements use larger pages, see <see cref="TreeSplicer"/>.
    /// </summary>
    public const int BytesMax = 1024;

    /// <summary>
    /// The size beyond which the only page of a collection is split. It is larger, so that small collections need no inner node.
    /// </summary>
    public const int OnlyPageBytesMax = 4096;

    /// <summary>Decodes the element at an offset.</summary>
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

    /// <summary>Takes one element from the front of bytes that are not trusted. Returns false if it is malformed or truncated.</summary>
    public static bool TryTake(scoped ref ReadOnlySpan<byte> source, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        key = value = default;
        if (!Varint.TryRead(ref source, out var keyLength) || !Varint.TryRead(ref source, out var valueLength)) return false;
        if (keyLength > (ulong)source.Length || valueLength > (ulong)source.Length - keyLength) return false;
        key = source[..(int)keyLength];
        value = source.Slice((int)keyLength, (int)valueLength);
        source = source[(int)(keyLength + valueLength)..];
        return true;
    }

    /// <summary>Returns the encoded length of an element.</summary>
    public static int LengthOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        checked(Varint.LengthOf((ulong)key.Length) + Varint.LengthOf((ulong)value.Length) + key.Length + value.Length);

    public static int Count(ReadOnlySpan<byte> page)
    {
        var count = 0;
        for (var at = 0; at < page.Length; at = Read(page, at).End) count++;
        return count;
    }

    /// <summary>Returns the offset of the element with an index; the length of the page if there are too few elements.</summary>
    public static int At(ReadOnlySpan<byte> page, long index)
    {
        var at = 0;
        for (; index > 0 && at < page.Length; index--) at = Read(page, at).End;
        return at;
    }

    /// <summary>Returns the offset at which a key is or would be, and the number of elements before it.</summary>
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

    /// <summary>
    /// Skips short elements whose key prefix is less than <paramref name="order"/>. The loop makes no calls, so that its offset stays in a
    /// register.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (int At, int Before) SkipLess(ReadOnlySpan<byte> page, int at, int before, ulong order)
    {
        const int PrefixBytes = 2 + sizeof(ulong);
        for (; at <= page.Length - PrefixBytes; before++)
        {
            var prefix = page.Slice(at, PrefixBytes);
            int key = prefix[0], value = prefix[1];

            // For a key shorter than eight bytes this also reads the following bytes, which can only stop the loop early.
            if ((key | value) >= 0x80 || BinaryPrimitives.ReadUInt64BigEndian(prefix[2..]) >= order) break;
            at += 2 + key + value;
        }

        return (at, before);
    }

    /// <summary>Returns the offset of the last element before an offset.</summary>
    public static int Before(ReadOnlySpan<byte> page, int offset) => Before(page, offset, out _);

    /// <summary>Returns the offset of the last element before an offset.</summary>
    /// <param name="lengths">
    /// The lengths of up to eight elements before the returned one, the nearest in the lowest byte. The sequence stops at an element longer
    /// than 255 bytes.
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

    /// <summary>Creates a page from the bytes before an element, the element, and the bytes after it.</summary>
    public static byte[] Join(ReadOnlySpan<byte> front, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ReadOnlySpan<byte> back)
    {
        var page = GC.AllocateUninitializedArray<byte>(checked(front.Length + LengthOf(key, value) + back.Length));
        front.CopyTo(page);
        Write(page.AsSpan(front.Length), key, value);
        back.CopyTo(page.AsSpan(page.Length - back.Length));
        return page;
    }

    /// <summary>Encodes an element into a span of at least <see cref="LengthOf"/> bytes.</summary>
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
    /// Returns the offset that splits a page of at least two elements so that the longer part is as short as possible. When a short element
    /// overflows a page, neither part is then longer than the page was. Only a page with a single element ever exceeds
    /// <see cref="OnlyPageBytesMax"/>.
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

/// <summary>The offsets of an element in its page: the start of the key, the start of the value, and the end of the value.</summary>
internal readonly record struct Element(int Key, int Value, int End);
