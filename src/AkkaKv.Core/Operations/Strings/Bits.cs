using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Strings;

/// <summary>Answers the bit before. The value grows as far as needed, with zeros.</summary>
internal sealed class SetBit() : Operation(
    70, "bitmap", "SETBIT key offset value", "Sets a bit of a value, counted from the highest of its first byte.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Grows, KeyPlaces.One)
{
    public override string? Check(RequestArguments arguments) =>
        BitOffset.Read(arguments[2], out _)
        ?? (arguments[3] is [(byte)'0'] or [(byte)'1'] ? null : "ERR bit is not an integer or out of range");

    internal override void Run(ref Execution x)
    {
        BitOffset.Read(x[2], out var offset);
        var place = offset >> 3;
        if (place >= x.ValueBytesMax)
        {
            x.Reply.Error(BitOffset.Error);
            return;
        }

        if (!x.TryAimString(x[1], out var target)) return;
        var bit = (byte)(0x80 >> (int)(offset & 7));
        var old = target.Item is { } item ? item.Value : default;
        var wanted = x[3][0] == '1' ? bit : 0;
        if (x.RulesLevel >= FeatureLevel.V3 && place < old.Length && (old[(int)place] & bit) == wanted)
        {
            x.Reply.Integer(wanted == 0 ? 0 : 1); // As in Redis, this is no write for WATCH or notifications.
            return;
        }

        var value = x.Edit(target, Math.Max(old.Length, (int)place + 1));
        ref var octet = ref value[(int)place];
        x.Reply.Integer((octet & bit) == 0 ? 0 : 1);
        octet = (byte)((octet & ~bit) | wanted);
    }
}

internal sealed class GetBit() : Operation(
    71, "bitmap", "GETBIT key offset", "Returns a bit of a value.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.Glances,
    KeyPlaces.One)
{
    public override string? Check(RequestArguments arguments) => BitOffset.Read(arguments[2], out _);

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        BitOffset.Read(x[2], out var offset);
        var value = item is null ? default : item.Value;
        var place = offset >> 3;
        x.Reply.Integer(place < value.Length && (value[(int)place] & (0x80 >> (int)(offset & 7))) != 0 ? 1 : 0);
    }
}

/// <summary>The place of a bit: up to 2^32, like Redis's, whatever length of values is allowed.</summary>
internal static class BitOffset
{
    public const string Error = "ERR bit offset is not an integer or out of range";

    private const long Max = uint.MaxValue;

    /// <returns>What is wrong; null when nothing is.</returns>
    /// <param name="unit">What a place behind <c>#</c> is multiplied with; 0 where none may stand.</param>
    public static string? Read(ReadOnlySpan<byte> text, out long offset, int unit = 0)
    {
        var isInUnits = unit > 0 && text is [(byte)'#', ..];
        if (!RespNumber.TryParse(isInUnits ? text[1..] : text, out offset) || offset is < 0 or > Max) return Error;
        if (isInUnits) offset *= unit;
        return offset <= Max ? null : Error;
    }
}
