using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Replies with the previous bit. The value is extended with zeros as needed.</summary>
internal sealed class SetBit() : Operation(
    70, "bitmap", "SETBIT key offset value", "Sets or clears the bit at an offset.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.GrowsValue, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        BitOffset.Read(arguments[2], out _)
        ?? (arguments[3] is [(byte)'0'] or [(byte)'1'] ? null : "ERR bit is not an integer or out of range");

    internal override void Run(ref Execution x)
    {
        BitOffset.Read(x[2], out var offset);
        var index = offset >> 3;
        if (index >= x.ValueBytesMax)
        {
            x.Reply.Error(BitOffset.Error);
            return;
        }

        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var bit = (byte)(0x80 >> (int)(offset & 7));
        var old = target.Item is { } item ? item.Value : default;
        var wanted = x[3][0] == '1' ? bit : 0;
        if (x.Features.HasCorrectedCommands && index < old.Length && (old[(int)index] & bit) == wanted)
        {
            x.Reply.Integer(wanted == 0 ? 0 : 1); // As in Redis, this does not count as a write for WATCH or notifications.
            return;
        }

        var length = Math.Max(old.Length, (int)index + 1);
        if (!x.MayEdit(target, length)) return;
        var value = x.Edit(target, length);
        ref var current = ref value[(int)index];
        x.Reply.Integer((current & bit) == 0 ? 0 : 1);
        current = (byte)((current & ~bit) | wanted);
        x.Keyspace.EndEdit(target, value);
    }
}

internal sealed class GetBit() : Operation(
    71, "bitmap", "GETBIT key offset", "Returns the bit at an offset.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost,
    KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => BitOffset.Read(arguments[2], out _);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        BitOffset.Read(x[2], out var offset);
        var value = item is null ? default : item.Value;
        var index = offset >> 3;
        x.Reply.Integer(index < value.Length && (value[(int)index] & (0x80 >> (int)(offset & 7))) != 0 ? 1 : 0);
    }
}

/// <summary>Parses bit offsets. As in Redis, they are below 2^32, regardless of the maximum value size.</summary>
internal static class BitOffset
{
    public const string Error = "ERR bit offset is not an integer or out of range";

    private const long Max = uint.MaxValue;

    /// <summary>Parses an offset.</summary>
    /// <param name="unit">The multiplier for an offset prefixed with <c>#</c>; 0 if the prefix is not allowed.</param>
    /// <returns>The error reply, or null if the offset is valid.</returns>
    public static string? Read(ReadOnlySpan<byte> text, out long offset, int unit = 0)
    {
        var isInUnits = unit > 0 && text is [(byte)'#', ..];
        if (!RespNumber.TryParse(isInUnits ? text[1..] : text, out offset) || offset is < 0 or > Max) return Error;
        if (isInUnits) offset *= unit;
        return offset <= Max ? null : Error;
    }
}
