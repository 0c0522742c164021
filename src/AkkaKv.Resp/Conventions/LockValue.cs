using System.Buffers;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// The value of a lock (rule R32): <c>token akkakv-lock:id owner</c>. Everything after the token is the holder's claim. A lock is
/// recognized by its value, so that it is still one after a snapshot, a restore or a slot move.
/// </summary>
internal static class LockValue
{
    /// <summary>A longer description of the owner is cut, so that a value that passes for a lock stays small.</summary>
    private const int OwnerCharsMax = 256;

    /// <summary>A character takes up to three bytes.</summary>
    private const int OwnerBytesMax = 3 * OwnerCharsMax;

    private const string Prefix = "akkakv-lock:";
    private const int IdDigits = 32;
    private const int TokenDigitsMax = 19;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>The longest value that <see cref="Matches"/>.</summary>
    public static int BytesMax => TokenDigitsMax + 1 + Prefix.Length + IdDigits + 1 + OwnerBytesMax;

    public static string ClaimOf(Guid id, string? owner)
    {
        if (owner?.Length > OwnerCharsMax) owner = owner[..(OwnerCharsMax - (char.IsLowSurrogate(owner[OwnerCharsMax]) ? 1 : 0))];
        return $"{Prefix}{id:N} {owner}";
    }

    public static bool IsClaim(ReadOnlySpan<byte> text) => text.Length - Prefix.Length - IdDigits - 1 is >= 0 and <= OwnerBytesMax
        && Ascii.Equals(text[..Prefix.Length], Prefix) && !text.Slice(Prefix.Length, IdDigits).ContainsAnyExcept(HexDigits)
        && text[Prefix.Length + IdDigits] == ' ';

    public static bool Matches(ReadOnlySpan<byte> value)
    {
        var digits = 0;
        while (digits < Math.Min(value.Length, TokenDigitsMax) && char.IsAsciiDigit((char)value[digits])) digits++;
        return digits > 0 && value[digits..].StartsWith((byte)' ') && IsClaim(value[(digits + 1)..]);
    }
}
