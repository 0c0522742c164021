using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>COMMAND GETKEYS and COMMAND GETKEYSANDFLAGS.</summary>
internal static class CommandKeys
{
    /// <summary>Replies with the keys of a request, in the order of its arguments.</summary>
    public static void Write(ReplyWriter replies, RequestArguments request, bool withFlags)
    {
        if (CommandTable.Find(request) is not { } command || command.Is(CommandFlags.Unlisted))
        {
            replies.Error("ERR Invalid command specified");
            return;
        }

        if (!command.Accepts(request.Count))
        {
            replies.Error("ERR Invalid number of arguments specified for command");
            return;
        }

        var keys = command.Keys;
        var first = keys.FirstIn(request);
        var last = keys.LastIn(request);
        if (first == 0 || last < first)
        {
            if (first > 0 && command.Group == "scripting") replies.Array(0); // A script may have no keys.
            else replies.Error("ERR The command has no key arguments");
            return;
        }

        // GETKEYS has always tolerated a key count that exceeds the arguments.
        var count = ((last - first) / keys.Step) + 1;
        if (withFlags && keys.CountAt > 0 && RespNumber.TryParse(request[keys.CountAt], out var declared) && declared > count)
        {
            replies.Error("ERR Invalid arguments specified for command");
            return;
        }

        var target = keys.DestinationIn(request);
        var permissions = command.PermissionsIn(request);
        replies.Array(count + (target > 0 ? 1 : 0));
        if (target > 0 && target < first) WriteKey(replies, request[target], withFlags ? KeyFlags.Destination : null);
        for (var i = first; i <= last; i += keys.Step)
        {
            var access = KeyFlags.Of(command, command.PermissionsFor(i == first, i == last, permissions), hasOptions: request.Count > 2);
            WriteKey(replies, request[i], withFlags ? access : null);
        }

        if (target > first) WriteKey(replies, request[target], withFlags ? KeyFlags.Destination : null);
    }

    /// <summary>Writes a key, with its flags unless they are null.</summary>
    private static void WriteKey(ReplyWriter replies, ReadOnlySpan<byte> key, KeyAccess? access)
    {
        if (access is not { } flags)
        {
            replies.Bulk(key);
            return;
        }

        replies.Array(2);
        replies.Bulk(key);
        KeyFlags.Write(replies, flags);
    }
}
