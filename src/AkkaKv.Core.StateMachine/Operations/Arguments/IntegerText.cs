using System.Buffers.Text;

namespace AkkaKv.Core.Operations;

/// <summary>Arithmetic and formatting for integers that are stored in strings and hash fields.</summary>
internal static class IntegerText
{
    /// <summary>Adds two numbers. Returns false on overflow.</summary>
    public static bool TryAdd(long left, long right, out long sum)
    {
        sum = unchecked(left + right);
        return ((left ^ sum) & (right ^ sum)) >= 0;
    }

    /// <param name="buffer">Receives the text; <see cref="Resp.RespNumber.DigitsMax"/> bytes.</param>
    public static ReadOnlySpan<byte> Format(long value, Span<byte> buffer)
    {
        Utf8Formatter.TryFormat(value, buffer, out var length);
        return buffer[..length];
    }
}
