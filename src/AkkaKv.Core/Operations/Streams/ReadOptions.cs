using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// The arguments of XREAD and XREADGROUP. Whoever lets a client wait (BLOCK) tries the command again when one of its keys was written.
/// </summary>
internal struct ReadOptions
{
    public const string InvalidIdleTime = "ERR min-idle-time is not an integer or out of range";

    private const string OnlyNewOfGroup =
        "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

    /// <summary>Place of the group's name; that of the consumer follows. 0 for XREAD.</summary>
    public int Group { get; private set; }

    /// <summary>Entries of each stream, at most.</summary>
    public long Count { get; private set; }

    /// <summary>For how many milliseconds to wait when there is nothing, 0 for ever; null to answer at once.</summary>
    public long? Wait { get; private set; }

    /// <summary>Nothing becomes pending.</summary>
    public bool IsAcknowledged { get; private set; }

    /// <summary>What is pending comes first, if it was delivered so many milliseconds ago; null if only new entries are wanted.</summary>
    public long? Claim { get; private set; }

    /// <summary>Place of the first key.</summary>
    public int First { get; private set; }

    /// <summary>How many keys there are; as many ids follow.</summary>
    public int Streams { get; private set; }

    /// <summary>Those of a request that was checked.</summary>
    public static ReadOptions Of(RequestArguments arguments, bool isOfGroup)
    {
        Parse(arguments, isOfGroup, out var options);
        return options;
    }

    /// <summary>The stream that a key holds; null when it holds none.</summary>
    public static StreamValue? StreamIn(Item? item) =>
        item is CollectionItem { Type: ItemType.Stream } stream ? StreamValue.Of(stream.Elements, stream.Index, stamp: 0) : null;

    public static string? Check(RequestArguments arguments, bool isOfGroup, out ReadOptions options) =>
        Parse(arguments, isOfGroup, out options) ?? options.CheckStreams(arguments, isOfGroup);

    private static string? Parse(RequestArguments arguments, bool isOfGroup, out ReadOptions options)
    {
        options = new ReadOptions { Count = long.MaxValue };
        for (var i = 1; i < arguments.Count; i++)
        {
            var left = arguments.Count - i - 1;
            if (arguments.Is(i, "BLOCK"u8) && left > 0)
            {
                if (!RespNumber.TryParse(arguments[++i], out var wait)) return "ERR timeout is not an integer or out of range";
                if (wait < 0) return "ERR timeout is negative";
                options.Wait = wait;
            }
            else if (isOfGroup && arguments.Is(i, "CLAIM"u8) && left > 0)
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
                if (!isOfGroup) return OnlyOfGroup("GROUP");
                options.Group = i + 1;
                i += 2;
            }
            else if (arguments.Is(i, "NOACK"u8))
            {
                if (!isOfGroup) return OnlyOfGroup("NOACK");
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

    private readonly string? CheckStreams(RequestArguments arguments, bool isOfGroup)
    {
        if ((arguments.Count - First) % 2 != 0)
        {
            return isOfGroup
                ? "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified."
                : "ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.";
        }

        if (isOfGroup && Group == 0) return "ERR Missing GROUP option for XREADGROUP";

        // Who does not know the options finds the keys behind the first such word that comes after the usual place of the group.
        if (isOfGroup && First != XReadGroup.Places.FirstIn(arguments)) return Errors.Syntax;
        for (var i = First + Streams; i < arguments.Count; i++)
        {
            if (CheckId(arguments[i], isOfGroup) is { } error) return error;
        }

        return null;
    }

    private static string? CheckId(ReadOnlySpan<byte> text, bool isOfGroup)
    {
        if (text.Length == 1 && text[0] is (byte)'$' or (byte)'+')
            return isOfGroup ? Meaningless((char)text[0]) : null;
        if (text.SequenceEqual(">"u8))
            return isOfGroup ? null : OnlyNewOfGroup;
        return StreamId.TryParse(text, 0, out _) ? null : Ids.Invalid;
    }

    private static string Meaningless(char id) =>
        $"ERR The {id} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a "
        + $"proper ID, or use the > ID to get new messages. The {id} ID would just return an empty result set.";
}
