using System.Buffers.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Formats doubles as Redis does: an integer of up to 2^62, such as a timestamp in nanoseconds, has all its digits.</summary>
internal static class DoubleText
{
    private const double IntegerMax = 1L << 62;

    public static void Score(this ref Execution x, double score) => Write(x.Reply, score, x.Features);

    public static void Write(ReplyWriter reply, double value, Features features) =>
        reply.Double(Format(value, features, stackalloc byte[RespDouble.CharsMax]));

    /// <summary>Below level 3, an integer above 2^52 has only as many digits as identify it, or an exponent.</summary>
    public static ReadOnlySpan<byte> Format(double value, Features features, Span<byte> buffer)
    {
        var isInteger = features.HasCorrectedCommands && Math.Abs(value) <= IntegerMax && value == Math.Truncate(value);
        if (isInteger && Utf8Formatter.TryFormat((long)value, buffer, out var length)) return buffer[..length];
        return buffer[..RespDouble.Format(value, buffer)];
    }
}
