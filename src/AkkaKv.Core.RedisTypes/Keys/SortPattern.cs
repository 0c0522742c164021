using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>
/// A BY or GET pattern: a key name in which the element replaces <c>*</c>, optionally followed by <c>-&gt;</c> and a hash field, or
/// <c>#</c> for the element itself.
/// </summary>
internal static class SortPattern
{
    public static bool HasStar(ReadOnlySpan<byte> pattern) => pattern.Contains((byte)'*');

    /// <summary>
    /// Returns the cost of resolving a pattern once, in elements. The cost grows with the pattern's length because a key is built from it.
    /// </summary>
    public static long WorkOf(ReadOnlySpan<byte> pattern) =>
        HasStar(pattern) ? ElementReplies.WorkOfLookup + (pattern.Length / Limits.ElementBytes) : 1;

    /// <param name="inputs">Stands for the keys whose values the caller keeps.</param>
    public static bool TryResolve(
        ref Execution x, scoped ref CopiedItems inputs, scoped ReadOnlySpan<byte> pattern, ReadOnlyMemory<byte> element,
        out ReadOnlyMemory<byte> value)
    {
        value = element;
        if (pattern.SequenceEqual("#"u8)) return true;
        value = default;
        var star = pattern.IndexOf((byte)'*');
        if (star < 0 || element.Length + pattern.Length > Limits.KeyBytesMax) return false;

        var suffix = pattern[(star + 1)..];
        var arrow = suffix.IndexOf("->"u8);
        var field = arrow < 0 ? default : suffix[(arrow + 2)..];
        if (!field.IsEmpty) suffix = suffix[..arrow];
        ReadOnlySpan<byte> key = [.. pattern[..star], .. element.Span, .. suffix];
        if (!inputs.TryAdmitUnnamed(ref x, key)) return false;
        if (field.IsEmpty)
        {
            if (!inputs.TryFind(ref x, key, out var item, isNamed: false) || item?.Type != ItemType.String) return false;
            value = item.ValueMemory;
            return true;
        }

        if (x.Find(key) is not CollectionItem { Type: ItemType.Hash } hash) return false;
        var cursor = HashValue.Of(hash.Elements, hash.Index, x.ExpiryTime).Find(field);
        if (!cursor.IsFound) return false;
        value = cursor.ValueMemory;
        return inputs.TryKeepElement(ref x, hash, ref value);
    }
}
