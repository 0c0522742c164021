using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

internal static class LegacyGeo
{
    /// <summary>Coordinates have up to 17 decimal places, as in Redis 7, instead of the shortest exact form.</summary>
    public static void WriteDegrees(ReplyWriter reply, double degrees)
    {
        Span<byte> text = stackalloc byte[32];
        Invariant.Holds(degrees.TryFormat(text, out var length, "F17", CultureInfo.InvariantCulture));
        reply.Double(text[..length].TrimEnd((byte)'0').TrimEnd((byte)'.'));
    }
}
