using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Resp;

/// <summary>
/// Finds the end of the next reply without parsing it into objects. Used by load generators, which only count replies, and by
/// <see cref="ReplyReader"/>. The scan is incremental: until a reply is complete, each call must pass the same bytes as the previous one,
/// plus any that have arrived since. Scanning does not allocate, and invalid input never throws.
/// </summary>
internal sealed class ReplyScanner
{
    /// <summary>
    /// The maximum nesting depth. Deeper replies are rejected so that a recursive parser cannot overflow the stack. The deepest reply is
    /// that of JSON.RESP in a transaction: 127 levels of a document, the array of matches, and the array of EXEC.
    /// </summary>
    public const int DepthMax = 129;

    /// <summary>The maximum length of a bulk string, as in Redis.</summary>
    public const int BulkBytesMax = 512 * 1024 * 1024;

    private const int LineBytesMax = 64 * 1024;

    private readonly long[] _remaining = new long[DepthMax];
    private int _depth;
    private int _position;

    /// <summary>Finds the end of the reply at the start of <paramref name="input"/>.</summary>
    /// <param name="consumed">The reply's length in bytes if the result is <see cref="OperationStatus.Done"/>, otherwise 0.</param>
    /// <returns>Done, NeedMoreData, or InvalidData if the input is not valid RESP.</returns>
    public OperationStatus Scan(ReadOnlySpan<byte> input, out int consumed)
    {
        consumed = 0;
        while (true)
        {
            if (_depth > 0)
                SkipShortStrings(input, ref _remaining[_depth - 1]);
            var status = ScanOne(input, out var children);
            if (status != OperationStatus.Done)
                return status;

            if (children > 0)
            {
                if (_depth == DepthMax)
                    return OperationStatus.InvalidData;
                _remaining[_depth++] = children;
                continue;
            }

            while (_depth > 0 && --_remaining[_depth - 1] == 0)
                _depth--;
            if (_depth > 0)
                continue;

            consumed = _position;
            _position = 0;
            return OperationStatus.Done;
        }
    }

    /// <summary>Fast path for arrays of short bulk strings. Stops before the last element and before any other kind of element.</summary>
    private void SkipShortStrings(ReadOnlySpan<byte> input, ref long remaining)
    {
        const int DigitsMax = 4;
        var offset = _position;
        var left = remaining;
        for (; left > 1 && input.Length - offset >= sizeof(ulong) && input[offset] == '$' && input[offset + 1] - '0' is > 0 and <= 9;
            left--)
        {
            var length = 0;
            var end = offset + 1;
            for (; end <= offset + DigitsMax && char.IsAsciiDigit((char)input[end]); end++)
                length = (10 * length) + input[end] - '0';
            if (input[end] != '\r' || input[end + 1] != '\n' || input.Length - end < length + 4)
                break;

            // Adjacent strings often have the same length. Assuming so lets the CPU run ahead instead of waiting for each length.
            var step = end + length + 4 - offset;
            var shift = 64 - (8 * (end + 2 - offset));
            var header = ReadEightBytes(input, offset) << shift;
            for (offset += step; left > 2 && input.Length - offset > step && ReadEightBytes(input, offset) << shift == header; left--)
                offset += step;
        }

        _position = offset;
        remaining = left;
    }

    private static ulong ReadEightBytes(ReadOnlySpan<byte> input, int offset) => BinaryPrimitives.ReadUInt64LittleEndian(input[offset..]);

    private OperationStatus ScanOne(ReadOnlySpan<byte> input, out long children)
    {
        children = 0;
        var rest = input[_position..];
        var end = rest.IndexOf((byte)'\n');
        if (end < 0)
            return rest.Length < LineBytesMax ? OperationStatus.NeedMoreData : OperationStatus.InvalidData;
        if (end < 2 || rest[end - 1] != (byte)'\r')
            return OperationStatus.InvalidData;

        var length = 0L;
        var type = rest[0];
        switch (type)
        {
            case (byte)'+' or (byte)'-' or (byte)':' or (byte)'_' or (byte)'#' or (byte)',' or (byte)'(':
                _position += end + 1;
                return OperationStatus.Done;
            case (byte)'$' or (byte)'=' or (byte)'!' or (byte)'*' or (byte)'%' or (byte)'~' or (byte)'>' or (byte)'|':
                if (!RespNumber.TryParse(rest[1..(end - 1)], out length) || length > BulkBytesMax
                    || length < (type is (byte)'$' or (byte)'*' ? -1 : 0))
                {
                    return OperationStatus.InvalidData;
                }

                break;
            default:
                return OperationStatus.InvalidData;
        }

        if (type is (byte)'$' or (byte)'=' or (byte)'!')
        {
            var total = end + 1 + (length < 0 ? 0 : length + 2);
            if (rest.Length < total)
                return OperationStatus.NeedMoreData;
            _position += (int)total;
            return OperationStatus.Done;
        }

        _position += end + 1;
        children = Math.Max(0, type switch
        {
            (byte)'%' => 2 * length,
            (byte)'|' => (2 * length) + 1, // The attribute pairs, plus the reply they describe.
            _ => length,
        });
        return OperationStatus.Done;
    }
}
