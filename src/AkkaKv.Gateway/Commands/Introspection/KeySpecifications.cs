using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>Translates a command's <see cref="KeySpec"/> into the key positions and key specifications of COMMAND INFO.</summary>
internal static class KeySpecifications
{
    /// <summary>Returns the first key, last key and step, which can describe only keys at fixed positions.</summary>
    public static KeySpec PositionsOf(CommandSpec command) =>
        ChannelsOf(command) is { } channels ? channels
        : !command.Is(CommandFlags.MovableKeys) ? command.Keys
        : command.Keys.Destination is > 0 and var destination ? new KeySpec(destination, destination, 1)
        : KeySpec.None;

    public static void Write(ReplyWriter replies, CommandSpec command)
    {
        var specifications = Of(command).ToList();
        replies.Array(specifications.Count);
        foreach (var (flags, begin, find) in specifications)
        {
            replies.Map(3);
            replies.Bulk("flags"u8);
            KeyFlags.Write(replies, flags);
            Write(replies, "begin_search", begin);
            Write(replies, "find_keys", find);
        }
    }

    private static KeySpec? ChannelsOf(CommandSpec command) =>
        command.Name == "sunsubscribe" ? KeySpec.All
        : command.Is(CommandFlags.PubSub) && CommandRouter.RoutedArgumentsOf(command) is { First: > 0 } channels ? channels
        : null;

    private static IEnumerable<(KeyAccess Flags, Search Begin, Search Find)> Of(CommandSpec command)
    {
        var keys = command.Keys;
        if (ChannelsOf(command) is { } channels)
            yield return Range(KeyAccess.NotKey, channels);
        if (keys.First == 0 || !CommandCatalog.SubcommandsOf(command).IsEmpty)
            yield break;

        var first = FlagsOf(command, isFirst: true);
        var last = FlagsOf(command, isFirst: false);
        if (keys.Destination > 0)
            yield return Single(KeyFlags.Destination, keys.Destination);
        if (keys.Roles == default)
        {
            yield return Range(first, keys);
        }
        else
        {
            yield return Single(first, keys.First);
            yield return Range(last, keys with { First = keys.First + 1 });
        }

        // The patterns of SORT name any keys, and STORE may be the argument of another option.
        if (command.Name is "sort" or "sort_ro")
            yield return (KeyFlags.Source, Search.Unknown, Search.Unknown);
        if (command.Name == "sort")
        {
            yield return (KeyFlags.Destination, Search.Unknown, Search.Unknown);
        }
        else if (keys.StoreFrom > 0)
        {
            yield return (KeyFlags.Destination, Search.Keyword("STORE", keys.StoreFrom), Search.Range(0));
            yield return (KeyFlags.Destination, Search.Keyword("STOREDIST", keys.StoreFrom), Search.Range(0));
        }
    }

    private static KeyAccess FlagsOf(CommandSpec command, bool isFirst) =>
        KeyFlags.Of(command, command.PermissionsFor(isFirst, !isFirst, command.Permissions), hasOptions: true)
        | (command.Name is "set" or "put" or "bitfield" or "delex" ? KeyAccess.VariableFlags : KeyAccess.None);

    private static (KeyAccess, Search, Search) Single(KeyAccess flags, int index) => (flags, Search.Index(index), Search.Range(0));

    private static (KeyAccess, Search, Search) Range(KeyAccess flags, KeySpec keys) =>
        keys.Keyword is { } keyword ? (flags, Search.Keyword(keyword, keys.First), Search.Range(-1, limit: 2))
        : keys.CountAt > 0 ? (flags, Search.Index(keys.CountAt), Search.Counted(keys.First - keys.CountAt, keys.Step))
        : (flags, Search.Index(keys.First), Search.Range(keys.Last < 0 ? keys.Last : keys.Last - keys.First, keys.Step));

    private static void Write(ReplyWriter replies, string name, Search search)
    {
        replies.Bulk(name);
        replies.Map(2);
        replies.Field("type", search.Type);
        replies.Bulk("spec"u8);
        replies.Map(search.Fields.Length);
        foreach (var (field, value) in search.Fields)
        {
            replies.Bulk(field);
            if (value is int number)
                replies.Integer(number);
            else
                replies.Bulk((string)value);
        }
    }

    /// <summary>One of the two steps of a specification: where the keys begin, or how many there are from that argument on.</summary>
    private sealed record Search(string Type, params (string Name, object Value)[] Fields)
    {
        public static Search Unknown { get; } = new("unknown");

        public static Search Index(int index) => new("index", ("index", index));

        public static Search Keyword(string keyword, int from) => new("keyword", ("keyword", keyword), ("startfrom", from));

        /// <param name="limit">The divisor of the remaining arguments that gives the number of keys; 0 for none.</param>
        public static Search Range(int last, int step = 1, int limit = 0) =>
            new("range", ("lastkey", last), ("keystep", step), ("limit", limit));

        public static Search Counted(int first, int step) => new("keynum", ("keynumidx", 0), ("firstkey", first), ("keystep", step));
    }
}
