using System.Numerics;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>COMMAND GETKEYS and COMMAND GETKEYSANDFLAGS.</summary>
internal static class CommandKeys
{
    private const KeyAccess Source = KeyAccess.ReadOnly | KeyAccess.Access;
    private const KeyAccess Destination = KeyAccess.Overwrite | KeyAccess.Update;

    /// <summary>The names of the <see cref="KeyAccess"/> flags, by bit.</summary>
    private static readonly byte[][] FlagNames =
        Array.ConvertAll(["RO", "RW", "OW", "RM", "access", "update", "insert", "delete"], (string name) => Encoding.ASCII.GetBytes(name));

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
        var (first, last) = (keys.FirstIn(request), keys.LastIn(request));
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
        var (permissions, change) = (command.PermissionsIn(request), ChangeOf(command, request));
        replies.Array(count + (target > 0 ? 1 : 0));
        if (target > 0 && target < first) WriteKey(replies, request[target], withFlags ? Destination : null);
        for (var i = first; i <= last; i += keys.Step)
        {
            var access = AccessOf(command, command.PermissionsFor(i == first, i == last, permissions), change);
            WriteKey(replies, request[i], withFlags ? access : null);
        }

        if (target > first) WriteKey(replies, request[target], withFlags ? Destination : null);
    }

    /// <summary>Derives the flags of one key from the permissions that it needs, so that they agree with what ACLs enforce.</summary>
    private static KeyAccess AccessOf(CommandSpec command, KeyRights permissions, KeyAccess change) => permissions switch
    {
        KeyRights.None => KeyAccess.ReadOnly,
        KeyRights.Read => Source,
        KeyRights.Write => change,
        _ when command.Keys.Roles == KeyRoles.MovesToLast => KeyAccess.ReadWrite | KeyAccess.Access | KeyAccess.Delete,
        _ => (change & ~(KeyAccess.Overwrite | KeyAccess.Remove)) | KeyAccess.ReadWrite | KeyAccess.Access,
    };

    /// <summary>Returns what a request does to the keys that it writes. For a move, that is the destination.</summary>
    private static KeyAccess ChangeOf(CommandSpec command, RequestArguments request) => command.Name switch
    {
        "del" or "unlink" => KeyAccess.Remove | KeyAccess.Delete,
        "delex" => (request.Count == 2 ? KeyAccess.Remove : KeyAccess.ReadWrite) | KeyAccess.Delete,
        "setnx" or "msetnx" or "renamenx" => KeyAccess.Overwrite | KeyAccess.Insert,
        "set" or "put" or "setex" or "psetex" or "mset" or "msetex" or "restore" or "rename" => Destination,
        "append" or "hsetnx" or "linsert" or "lpush" or "lpushx" or "rpush" or "rpushx" or "sadd" or "pfadd" or "pfmerge"
            or "xgroup|create" or "xgroup|createconsumer" => KeyAccess.ReadWrite | KeyAccess.Insert,
        "getdel" or "hdel" or "hgetdel" or "lpop" or "rpop" or "lmpop" or "blpop" or "brpop" or "blmpop" or "lrem" or "ltrim" or "spop"
            or "srem" or "zpopmin" or "zpopmax" or "zmpop" or "bzpopmin" or "bzpopmax" or "bzmpop" or "zrem" or "zremrangebylex"
            or "zremrangebyrank" or "zremrangebyscore" or "xautoclaim" or "xdel" or "xdelex" or "xtrim" or "xgroup|delconsumer"
            or "xgroup|destroy" => KeyAccess.ReadWrite | KeyAccess.Delete,
        "xackdel" => KeyAccess.ReadWrite | KeyAccess.Update | KeyAccess.Delete,
        _ => command.Keys.Roles switch
        {
            KeyRoles.IntoFirst or KeyRoles.IntoLast => Destination,
            KeyRoles.MovesToLast => KeyAccess.ReadWrite | KeyAccess.Insert,
            _ => KeyAccess.ReadWrite | KeyAccess.Update,
        },
    };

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
        replies.Set(BitOperations.PopCount((uint)flags));
        for (var bit = 0; bit < FlagNames.Length; bit++)
        {
            if (((int)flags & (1 << bit)) != 0) replies.SimpleString(FlagNames[bit]);
        }
    }
}
