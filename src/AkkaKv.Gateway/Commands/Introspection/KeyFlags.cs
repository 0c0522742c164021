using System.Numerics;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>Derives and writes the <see cref="KeyAccess"/> of a command's keys.</summary>
internal static class KeyFlags
{
    public const KeyAccess Source = KeyAccess.ReadOnly | KeyAccess.Access;
    public const KeyAccess Destination = KeyAccess.Overwrite | KeyAccess.Update;

    /// <summary>The names of the <see cref="KeyAccess"/> flags, by bit.</summary>
    private static readonly byte[][] FlagNames = Array.ConvertAll(
        ["RO", "RW", "OW", "RM", "access", "update", "insert", "delete", "not_key", "variable_flags"],
        (string name) => Encoding.ASCII.GetBytes(name));

    /// <summary>Derives the flags of one key from the permissions that it needs, so that they agree with what ACLs enforce.</summary>
    public static KeyAccess Of(CommandSpec command, KeyRights permissions, bool hasOptions) => permissions switch
    {
        KeyRights.None => KeyAccess.ReadOnly,
        KeyRights.Read => Source,
        KeyRights.Write => ChangeOf(command, hasOptions),
        _ when command.Keys.Roles == KeyRoles.MovesToLast => KeyAccess.ReadWrite | KeyAccess.Access | KeyAccess.Delete,
        _ => (ChangeOf(command, hasOptions) & ~(KeyAccess.Overwrite | KeyAccess.Remove)) | KeyAccess.ReadWrite | KeyAccess.Access,
    };

    public static void Write(ReplyWriter replies, KeyAccess flags)
    {
        replies.Set(BitOperations.PopCount((uint)flags));
        for (var bit = 0; bit < FlagNames.Length; bit++)
        {
            if (((int)flags & (1 << bit)) != 0) replies.SimpleString(FlagNames[bit]);
        }
    }

    /// <summary>Returns what a request does to the keys that it writes. For a move, that is the destination.</summary>
    private static KeyAccess ChangeOf(CommandSpec command, bool hasOptions) => command.Name switch
    {
        "del" or "unlink" => KeyAccess.Remove | KeyAccess.Delete,
        "delex" => (hasOptions ? KeyAccess.ReadWrite : KeyAccess.Remove) | KeyAccess.Delete,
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
}
