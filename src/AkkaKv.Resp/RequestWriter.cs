using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>Encodes client requests as RESP arrays of bulk strings.</summary>
internal static class RequestWriter
{
    /// <summary>Writes the array header. The count <paramref name="arguments"/> includes the command name.</summary>
    public static void Begin(IBufferWriter<byte> output, int arguments) => WriteHeader(output, (byte)'*', arguments);

    public static void Argument(IBufferWriter<byte> output, ReadOnlySpan<byte> value)
    {
        // A buffer that a long value has filled exactly would double for the line end.
        output.GetSpan(RespLimits.HeaderBytesMax + value.Length + 2);
        WriteHeader(output, (byte)'$', value.Length);
        output.Write(value);
        output.Write("\r\n"u8);
    }

    /// <summary>Writes a complete request, encoding the arguments as UTF-8.</summary>
    public static void Write(IBufferWriter<byte> output, params ReadOnlySpan<string> arguments)
    {
        Begin(output, arguments.Length);
        foreach (var argument in arguments)
            Argument(output, Encoding.UTF8.GetBytes(argument));
    }

    /// <summary>Writes a complete request with binary arguments.</summary>
    public static void Write(IBufferWriter<byte> output, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        Begin(output, arguments.Count);
        foreach (var argument in arguments)
            Argument(output, argument.Span);
    }

    private static void WriteHeader(IBufferWriter<byte> output, byte type, int number)
    {
        var span = output.GetSpan(RespLimits.HeaderBytesMax);
        span[0] = type;
        Utf8Formatter.TryFormat(number, span[1..], out var digits);
        "\r\n"u8.CopyTo(span[(digits + 1)..]);
        output.Advance(digits + 3);
    }
}
