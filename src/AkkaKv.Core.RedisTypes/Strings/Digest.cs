using System.Buffers.Text;
using System.IO.Hashing;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>
/// Replies with the XXH3 hash as 16 hexadecimal digits, as Redis does. A client can detect a change to a large value without fetching it.
/// </summary>
internal sealed class Digest() : Operation(
    81, "string", "DIGEST key", "Returns a hash of a value, for IFDEQ and IFDNE.", CommandFlags.ReadOnly | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        if (item is null)
        {
            x.Reply.Null();
            return;
        }

        Span<byte> text = stackalloc byte[ValueCondition.DigestDigits];
        Utf8Formatter.TryFormat(ValueCondition.DigestOf(ref x, item), text, out _, new('x', ValueCondition.DigestDigits));
        x.Reply.Bulk(text);
    }
}

/// <summary>The conditions IFEQ, IFNE, IFDEQ and IFDNE, which make a command depend on the current value.</summary>
internal static class ValueCondition
{
    public const byte DigestDigits = 16;

    public const string InvalidDigest = "ERR must be exactly 16 hexadecimal characters";

    /// <summary>
    /// Returns the condition named by argument <paramref name="i"/>, or <see cref="SetCondition.Always"/> if it names none.
    /// </summary>
    public static SetCondition Find(RequestArguments arguments, int i) =>
        arguments.Is(i, "IFEQ"u8) ? SetCondition.IfEqual
        : arguments.Is(i, "IFNE"u8) ? SetCondition.IfNotEqual
        : arguments.Is(i, "IFDEQ"u8) ? SetCondition.IfDigestEqual
        : arguments.Is(i, "IFDNE"u8) ? SetCondition.IfDigestNotEqual
        : SetCondition.Always;

    /// <summary>Validates the comparand that follows the condition. Returns the error reply, or null if it is valid.</summary>
    public static string? Check(RequestArguments arguments, int i, SetCondition condition) =>
        i + 1 == arguments.Count ? Errors.Syntax
        : condition < SetCondition.IfDigestEqual || TryParse(arguments[i + 1], out _) ? null
        : InvalidDigest;

    /// <summary>Returns true if the item satisfies the condition. A missing item differs from every comparand.</summary>
    public static bool Holds(ref Execution x, SetCondition condition, int comparand, Item? item)
    {
        var isEqual = item is not null && (condition < SetCondition.IfDigestEqual
            ? x[comparand].SequenceEqual(item.Value)
            : TryParse(x[comparand], out var digest) && digest == DigestOf(ref x, item));
        return isEqual == condition is SetCondition.IfEqual or SetCondition.IfDigestEqual;
    }

    public static ulong DigestOf(ref Execution x, Item item)
    {
        var value = item.Value;
        x.Budget.ChargeElements(value.Length / Limits.ElementBytes);
        return XxHash3.HashToUInt64(value);
    }

    private static bool TryParse(ReadOnlySpan<byte> text, out ulong digest) =>
        Utf8Parser.TryParse(text, out digest, out var length, 'x') && length == DigestDigits && text.Length == DigestDigits;
}
