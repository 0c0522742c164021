using System.Text;

namespace AkkaKv.Core.State;

/// <summary>
/// The value of a lock (rule R32): the fencing token, a space, and the holder's claim, which begins with <see cref="ClaimPrefix"/>. A lock
/// is recognized by its value, so that it is still one after a snapshot, a restore or a slot move.
/// </summary>
internal static class LockValue
{
    public const string ClaimPrefix = "akkakv-lock:";

    private const int TokenDigitsMax = 19;

    public static bool IsClaim(ReadOnlySpan<byte> text) =>
        text.Length >= ClaimPrefix.Length && Ascii.Equals(text[..ClaimPrefix.Length], ClaimPrefix);

    public static bool Matches(ReadOnlySpan<byte> value)
    {
        var digits = 0;
        while (digits < Math.Min(value.Length, TokenDigitsMax) && char.IsAsciiDigit((char)value[digits])) digits++;
        return digits > 0 && value[digits..].StartsWith((byte)' ') && IsClaim(value[(digits + 1)..]);
    }
}
