using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Parses and validates stream ids in arguments.</summary>
internal static class StreamIdArguments
{
    public const string Invalid = "ERR Invalid stream ID specified as stream command argument";

    /// <summary>Returns the id in a validated argument. A missing sequence number is 0.</summary>
    public static StreamId Id(this ref Execution x, int index) => StreamId.TryParse(x[index], 0, out var id) ? id : default;

    /// <summary>
    /// Validates the arguments from <paramref name="from"/> up to <paramref name="to"/>. Returns the error reply, or null if all are ids.
    /// </summary>
    public static string? Check(RequestArguments arguments, int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            if (!StreamId.TryParse(arguments[i], 0, out _)) return Invalid;
        }

        return null;
    }
}

/// <summary>
/// An inclusive range of stream ids. In a request, <c>-</c> is the smallest id, <c>+</c> is the largest, and the prefix <c>(</c> excludes
/// an id. A time without a sequence number covers all ids with that time.
/// </summary>
internal readonly record struct IdRange(StreamId First, StreamId Last)
{
    /// <summary>Parses both bounds.</summary>
    /// <returns>The error reply, or null if they are valid.</returns>
    public static string? Read(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, out IdRange range)
    {
        range = default;
        if (ReadFirst(first, out var from) is { } error) return error;
        var isOpen = IsOpen(ref last);
        if (!TryReadEnd(last, ulong.MaxValue, isOpen, out var to)) return StreamIdArguments.Invalid;
        if (isOpen && to == StreamId.Zero) return "ERR invalid end ID for the interval";
        range = new IdRange(from, isOpen ? to.Previous : to);
        return null;
    }

    /// <summary>Parses the lower bound of a range.</summary>
    public static string? ReadFirst(ReadOnlySpan<byte> text, out StreamId id)
    {
        var isOpen = IsOpen(ref text);
        if (!TryReadEnd(text, 0, isOpen, out id)) return StreamIdArguments.Invalid;
        if (!isOpen) return null;
        if (id == StreamId.Max) return "ERR invalid start ID for the interval";
        id = id.Next;
        return null;
    }

    private static bool IsOpen(ref ReadOnlySpan<byte> text)
    {
        var isOpen = text.Length > 1 && text[0] == (byte)'(';
        if (isOpen) text = text[1..];
        return isOpen;
    }

    private static bool TryReadEnd(ReadOnlySpan<byte> text, ulong number, bool isOpen, out StreamId id)
    {
        var isMax = text.SequenceEqual("+"u8);
        if (isOpen || (!isMax && !text.SequenceEqual("-"u8))) return StreamId.TryParse(text, number, out id);
        id = isMax ? StreamId.Max : StreamId.Zero;
        return true;
    }
}
