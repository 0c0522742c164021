using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>
/// What stands behind BY and GET: the name of a key in which the element takes the place of the star, with or without a field behind
/// <c>-></c>, or <c>#</c> for the element itself.
/// </summary>
internal static class SortPattern
{
    public static bool HasStar(ReadOnlySpan<byte> pattern) => pattern.Contains((byte)'*');

    /// <summary>The string that a pattern leads to for an element; false when there is none.</summary>
    /// <summary>Looks at an element that take as long as following a pattern: it makes a key of it, which may be long.</summary>
    public static long WorkOf(ReadOnlySpan<byte> pattern) =>
        HasStar(pattern) ? Elements.WorkOfLookup + (pattern.Length / Limits.ElementBytes) : 1;

    public static bool TryFollow(
        ref Execution x, scoped ReadOnlySpan<byte> pattern, ReadOnlyMemory<byte> element, out ReadOnlyMemory<byte> value)
    {
        value = element;
        if (pattern.SequenceEqual("#"u8)) return true;
        value = default;
        var star = pattern.IndexOf((byte)'*');
        if (star < 0 || element.Length + pattern.Length > Limits.KeyBytesMax) return false;

        var back = pattern[(star + 1)..];
        var arrow = back.IndexOf("->"u8);
        var field = arrow < 0 ? default : back[(arrow + 2)..];
        if (!field.IsEmpty) back = back[..arrow];
        var item = x.Find([.. pattern[..star], .. element.Span, .. back]);
        if (field.IsEmpty)
        {
            if (item?.Type != ItemType.String) return false;
            value = item.ValueMemory;
            return true;
        }

        if (item is not CollectionItem { Type: ItemType.Hash } hash) return false;
        var place = HashValue.Of(hash.Elements, hash.Index, x.ExpiryTime).Find(field);
        if (place.IsFound) value = place.ValueMemory;
        return place.IsFound;
    }
}
