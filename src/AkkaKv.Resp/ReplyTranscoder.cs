namespace AkkaKv.Resp;

/// <summary>
/// Copies RESP3 replies to a client of either protocol version. Types that RESP2 lacks are converted as in <see cref="ReplyWriter"/>. The
/// input must come from this server: malformed input throws.
/// </summary>
internal static class ReplyTranscoder
{
    /// <summary>Consumes the first reply of <paramref name="replies"/> and writes it to <paramref name="writer"/>.</summary>
    public static void Copy(scoped ref ReadOnlySpan<byte> replies, ReplyWriter writer) => Copy(ref replies, 1, writer);

    private static void Copy(scoped ref ReadOnlySpan<byte> replies, long count, ReplyWriter writer)
    {
        for (var left = count; left > 0; left--)
        {
            var end = replies.IndexOf((byte)'\n') + 1;
            if (end < 3) throw new FormatException("Invalid reply: the line is incomplete.");
            var line = replies[1..(end - 2)];
            var type = replies[0];
            if (type is (byte)'+' or (byte)'-' or (byte)':')
            {
                writer.Raw(replies[..end]);
                replies = replies[end..];
                continue;
            }

            if (type is (byte)'_' or (byte)'#' or (byte)',' or (byte)'(')
            {
                CopyScalar(type, line, writer);
                replies = replies[end..];
                continue;
            }

            if (!RespNumber.TryParse(line, out var length)) throw new FormatException("Invalid reply: the length is not a number.");
            if (type is (byte)'$' or (byte)'=' or (byte)'!')
            {
                var total = end + (int)length + 2;
                if (total > replies.Length) throw new FormatException("Invalid reply: the string is truncated.");
                CopyBlob(type, replies[..total], end, writer);
                replies = replies[total..];
                continue;
            }

            replies = replies[end..];
            left += CopyAggregateHeader(type, checked((int)length), ref replies, writer);
        }
    }

    private static void CopyScalar(byte type, ReadOnlySpan<byte> line, ReplyWriter writer)
    {
        if (type == (byte)'_')
        {
            writer.Null();
        }
        else if (type == (byte)'#')
        {
            writer.Boolean(line[0] == (byte)'t');
        }
        else if (writer.IsResp3)
        {
            writer.Raw([type]);
            writer.Raw(line);
            writer.Raw("\r\n"u8);
        }
        else
        {
            writer.Bulk(line);
        }
    }

    private static void CopyBlob(byte type, ReadOnlySpan<byte> reply, int start, ReplyWriter writer)
    {
        const int FormatPrefixBytes = 4; // "txt:"

        if (type == (byte)'$' || writer.IsResp3)
            writer.Raw(reply);
        else if (type == (byte)'=')
            writer.Bulk(reply[(start + FormatPrefixBytes)..^2]);
        else
            BoundedText.WriteError(writer, "", reply[start..^2], "");
    }

    /// <summary>Writes an aggregate's header and returns the number of elements that the caller still has to copy.</summary>
    private static long CopyAggregateHeader(byte type, int count, scoped ref ReadOnlySpan<byte> replies, ReplyWriter writer)
    {
        switch (type)
        {
            case (byte)'*' when count < 0:
                writer.NullArray();
                return 0;
            case (byte)'*':
                writer.Array(count);
                return count;
            case (byte)'~':
                writer.Set(count);
                return count;
            case (byte)'>':
                writer.Push(count);
                return count;
            case (byte)'%':
                writer.Map(count);
                return 2L * count;
            case (byte)'&':
                writer.Pairs(count);
                for (var i = 0; i < count; i++)
                {
                    writer.Pair();
                    Copy(ref replies, 2, writer);
                }

                return 0;
            case (byte)'@':
                writer.Table(count);
                for (var i = 0; i < count; i++)
                {
                    writer.Row();
                    Copy(ref replies, 2, writer);
                }

                return 0;
            case (byte)'?':
                var protocols = writer.PerProtocol();
                CopyIf(!protocols[0], ref replies, 1, writer);
                CopyIf(protocols[^1], ref replies, 1, writer);
                return 0;
            case (byte)'|':
                // Attributes describe the reply that follows them. RESP2 has no attributes, so they are dropped there.
                if (writer.IsResp3)
                    writer.Attributes(count);
                CopyIf(writer.IsResp3, ref replies, 2L * count, writer);
                return 1;
            default:
                throw new FormatException("Invalid reply: unknown type.");
        }
    }

    /// <summary>Consumes replies, and writes them only if they are wanted.</summary>
    private static void CopyIf(bool isWanted, scoped ref ReadOnlySpan<byte> replies, long count, ReplyWriter writer)
    {
        var lengthBefore = writer.Length;
        Copy(ref replies, count, writer);
        if (!isWanted)
            writer.Truncate(lengthBefore);
    }
}
