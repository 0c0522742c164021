using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Transfer;

/// <summary>Reads RESP2 from an <see cref="InputBuffer"/>. Malformed input throws <see cref="InvalidDataException"/>.</summary>
internal static class RespInput
{
    /// <summary>Deeper than any real reply, and shallow enough not to overflow the stack.</summary>
    private const int DepthMax = 32;

    /// <summary>The longest bulk string that fits an array while the array doubles. Redis's own limit is half of it.</summary>
    private const int LengthMax = 1_000_000_000;

    /// <summary>Reads a command of an append-only file or a replication stream.</summary>
    public static ReadOnlyMemory<byte>[] ReadCommand(this InputBuffer input)
    {
        var arguments = new List<ReadOnlyMemory<byte>>();
        for (var count = LengthOf(input.ReadLine(), '*'); count > 0; count--)
            arguments.Add(input.ReadBulk(input.ReadLine()));
        return arguments.Count > 0 ? [.. arguments] : throw new InvalidDataException("a command is empty");
    }

    public static RespValue ReadReply(this InputBuffer input, int depth = 0)
    {
        var line = input.ReadLine();
        switch (line)
        {
            case "$-1" or "*-1":
                return RespValue.Null;
            case ['+' or '-', .. var text]:
                return new RespValue(line[0] == '+' ? RespKind.SimpleString : RespKind.Error, Encoding.UTF8.GetBytes(text), 0, []);
            case [':', .. var digits] when long.TryParse(digits, CultureInfo.InvariantCulture, out var number):
                return new RespValue(RespKind.Integer, default, number, []);
            case ['*', ..] when depth < DepthMax:
                var items = new List<RespValue>();
                for (var count = LengthOf(line, '*'); count > 0; count--)
                    items.Add(input.ReadReply(depth + 1));
                return new RespValue(RespKind.Array, default, 0, items);
            default:
                return new RespValue(RespKind.BulkString, input.ReadBulk(line), 0, []);
        }
    }

    private static ReadOnlyMemory<byte> ReadBulk(this InputBuffer input, string header)
    {
        var bytes = input.ReadBytes(LengthOf(header, '$'));
        return input.Read(2).SequenceEqual("\r\n"u8) ? bytes : throw new InvalidDataException("a string is longer than its length");
    }

    private static int LengthOf(string header, char prefix) =>
        header.StartsWith(prefix) && int.TryParse(header.AsSpan(1), NumberStyles.None, null, out var length) && length <= LengthMax
            ? length
            : throw new InvalidDataException($"expected '{prefix}' and a length");
}
