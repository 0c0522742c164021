using System.Numerics;
using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

internal sealed class BitCount() : Operation(
    72, "bitmap", "BITCOUNT key [start [end [BYTE|BIT]]]", "Counts the set bits in a string or a range of it.",
    CommandFlags.ReadOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => BitRange.Check(arguments, 2);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        var value = item is null ? default : item.Value;
        var (first, last) = BitRange.Read(ref x, 2, value.Length, clampsReversed: false);
        x.Reply.Integer(first > last ? 0 : Count(value, first, last));
    }

    private static long Count(ReadOnlySpan<byte> value, long first, long last)
    {
        var bytes = value[(int)(first >> 3)..(int)((last >> 3) + 1)];
        var before = bytes[0] & ~(0xFF >> (int)(first & 7));
        var after = bytes[^1] & (0x7F >> (int)(last & 7));
        var count = -(long)(BitOperations.PopCount((uint)before) + BitOperations.PopCount((uint)after));
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words) count += BitOperations.PopCount(word);
        foreach (var current in bytes[(words.Length * sizeof(ulong))..]) count += BitOperations.PopCount(current);
        return count;
    }
}

/// <summary>Replies with -1 if there is no such bit. Unless the request gives an end, the value is treated as padded with zeros.</summary>
internal sealed class BitPos() : Operation(
    73, "bitmap", "BITPOS key bit [start [end [BYTE|BIT]]]", "Returns the position of the first 1 or 0 bit.",
    CommandFlags.ReadOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var bit) ? Errors.NotAnInteger
        : bit is not (0 or 1) ? "ERR The bit argument must be 1 or 0."
        : BitRange.Check(arguments, 3);

    internal override void Run(ref Execution x)
    {
        var isSet = x[2][0] == '1';
        if (!x.TryFindString(x[1], out var item)) return;
        if (item is null)
        {
            x.Reply.Integer(isSet ? -1 : 0);
            return;
        }

        var value = item.Value;
        var (first, last) = BitRange.Read(ref x, 3, value.Length, clampsReversed: x.Features.HasCorrectedCommands);
        var position = first > last ? -1 : Find(value, isSet, first, last);
        x.Reply.Integer(position < 0 && first <= last && !isSet && x.Count < 5 ? value.Length * 8L : position);
    }

    private static long Find(ReadOnlySpan<byte> value, bool isSet, long first, long last)
    {
        var none = isSet ? (byte)0 : (byte)0xFF;
        var mask = 0xFF >> (int)(first & 7);
        for (var i = (int)(first >> 3); i <= last >> 3; i++)
        {
            var found = (value[i] ^ none) & mask;
            if (found != 0)
            {
                var position = (8L * i) + BitOperations.LeadingZeroCount((uint)found) - 24;
                return position <= last ? position : -1;
            }

            mask = 0xFF;
            var skipped = value[(i + 1)..].IndexOfAnyExcept(none);
            if (skipped < 0) return -1;
            i += skipped;
        }

        return -1;
    }
}

/// <summary>The range arguments of BITCOUNT and BITPOS, in bytes or bits. Negative offsets count from the end.</summary>
file static class BitRange
{
    /// <summary>Validates the optional range that starts at argument <paramref name="at"/>.</summary>
    public static string? Check(RequestArguments arguments, int at)
    {
        var hasUnit = arguments.Count == at + 3 && (arguments.Is(at + 2, "BIT"u8) || arguments.Is(at + 2, "BYTE"u8));
        if (arguments.Count > at + 2 && !hasUnit) return Errors.Syntax;
        for (var i = at; i < Math.Min(arguments.Count, at + 2); i++)
        {
            if (!RespNumber.TryParse(arguments[i], out _)) return Errors.NotAnInteger;
        }

        return null;
    }

    /// <summary>
    /// Returns the first and last bit of the range and charges for its size. The range is empty if First is greater than Last.
    /// </summary>
    /// <param name="clampsReversed">Whether negative offsets are clamped before they are compared, as in Redis's BITPOS.</param>
    public static (long First, long Last) Read(ref Execution x, int at, int valueBytes, bool clampsReversed)
    {
        var unit = x.Count == at + 3 && x.Arguments.Is(at + 2, "BIT"u8) ? 1 : 8;
        var length = valueBytes * 8L / unit;
        var (start, end) = (x.Count > at ? x.Integer(at) : 0, x.Count > at + 1 ? x.Integer(at + 1) : -1);
        if (!clampsReversed && start < 0 && start > end) return (1, 0);
        start = Math.Max(0, start < 0 ? start + length : start);
        end = Math.Min(length - 1, Math.Max(0, end < 0 ? end + length : end));
        if (start > end) return (1, 0);
        x.Budget.ChargeElements((end - start + 1) * unit / (8 * Limits.ElementBytes));
        return (start * unit, (end * unit) + unit - 1);
    }
}
