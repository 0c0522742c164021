using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The arguments of XREAD and XREADGROUP. With BLOCK, the caller retries the command when one of its keys is written.</summary>
internal struct StreamReadOptions
{
    public const string InvalidIdleTime = "ERR min-idle-time is not an integer or out of range";

    private const string OnlyNewOfGroup =
        "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

    /// <summary>The argument index of the group name, which the consumer name follows; 0 for XREAD.</summary>
    public int Group { get; private set; }

    /// <summary>The maximum number of entries per stream.</summary>
    public long Count { get; private set; }

    /// <summary>The BLOCK timeout in milliseconds: 0 to block indefinitely, null not to block.</summary>
    public long? BlockTimeout { get; private set; }

    /// <summary>True for NOACK: delivered entries do not become pending.</summary>
    public bool IsAcknowledged { get; private set; }

    /// <summary>
    /// CLAIM: pending entries that have been idle for this many milliseconds are delivered first. Null without the option.
    /// </summary>
    public long? Claim { get; private set; }

    /// <summary>The argument index of the first key.</summary>
    public int First { get; private set; }

    /// <summary>The number of keys, which are followed by as many ids.</summary>
    public int Streams { get; private set; }

    /// <summary>Returns the options of a validated request.</summary>
    public static StreamReadOptions Of(RequestArguments arguments, bool isGroupRead)
    {
        Parse(arguments, isGroupRead, out var options);
        return options;
    }

    /// <summary>Returns the stream in an item, or null if the item is missing or has another type.</summary>
    public static StreamValue? StreamIn(Item? item) =>
        item is CollectionItem { Type: ItemType.Stream } stream ? StreamValue.Of(stream.Elements, stream.Index, timestamp: 0) : null;

    public static string? Check(RequestArguments arguments, bool isGroupRead, out StreamReadOptions options) =>
        Parse(arguments, isGroupRead, out options) ?? options.CheckStreams(arguments, isGroupRead);

    private static string? Parse(RequestArguments arguments, bool isGroupRead, out StreamReadOptions options)
    {
        options = new StreamReadOptions { Count = long.MaxValue };
        for (var i = 1; i < arguments.Count; i++)
        {
            var left = arguments.Count - i - 1;
            if (arguments.Is(i, "BLOCK"u8) && left > 0)
            {
                if (!RespNumber.TryParse(arguments[++i], out var wait)) return "ERR timeout is not an integer or out of range";
                if (wait < 0) return "ERR timeout is negative";
                options.BlockTimeout = wait;
            }
            else if (isGroupRead && arguments.Is(i, "CLAIM"u8) && left > 0)
            {
                if (!RespNumber.TryParse(arguments[++i], out var idle)) return InvalidIdleTime;
                if (idle < 0) return "ERR min-idle-time must be a positive integer";
                options.Claim = idle;
            }
            else if (arguments.Is(i, "COUNT"u8) && left > 0)
            {
                if (!RespNumber.TryParse(arguments[++i], out var count)) return Errors.NotAnInteger;
                options.Count = count <= 0 ? long.MaxValue : count;
            }
            else if (arguments.Is(i, "STREAMS"u8) && left > 0)
            {
                options.First = i + 1;
                options.Streams = left / 2;
                return null;
            }
            else if (arguments.Is(i, "GROUP"u8) && left > 1)
            {
                if (!isGroupRead) return OnlyOfGroup("GROUP");
                options.Group = i + 1;
                i += 2;
            }
            else if (arguments.Is(i, "NOACK"u8))
            {
                if (!isGroupRead) return OnlyOfGroup("NOACK");
                options.IsAcknowledged = true;
            }
            else
            {
                return Errors.Syntax;
            }
        }

        return Errors.Syntax;
    }

    private static string OnlyOfGroup(string option) =>
        $"ERR The {option} option is only supported by XREADGROUP. You called XREAD instead.";

    private readonly string? CheckStreams(RequestArguments arguments, bool isGroupRead)
    {
        if ((arguments.Count - First) % 2 != 0)
        {
            return isGroupRead
                ? "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified."
                : "ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.";
        }

        if (isGroupRead && Group == 0) return "ERR Missing GROUP option for XREADGROUP";

        // The key spec takes the first STREAMS after the group's usual position. Reject a request for which that finds other keys.
        if (isGroupRead && First != XReadGroup.StreamKeys.FirstIn(arguments)) return Errors.Syntax;
        for (var i = First + Streams; i < arguments.Count; i++)
        {
            if (CheckId(arguments[i], isGroupRead) is { } error) return error;
        }

        return null;
    }

    private static string? CheckId(ReadOnlySpan<byte> text, bool isGroupRead)
    {
        if (text.Length == 1 && text[0] is (byte)'$' or (byte)'+')
            return isGroupRead ? Meaningless((char)text[0]) : null;
        if (text.SequenceEqual(">"u8))
            return isGroupRead ? null : OnlyNewOfGroup;
        return StreamId.TryParse(text, 0, out _) ? null : StreamIdArguments.Invalid;
    }

    private static string Meaningless(char id) =>
        $"ERR The {id} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a "
        + $"proper ID, or use the > ID to get new messages. The {id} ID would just return an empty result set.";
}
