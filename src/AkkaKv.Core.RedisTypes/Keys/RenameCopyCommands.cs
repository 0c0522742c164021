using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>The expiry is preserved.</summary>
internal sealed class Rename() : Operation(
    40, "generic", "RENAME key newkey", "Renames a key.", CommandFlags.Write | CommandFlags.DenyDiskFull, KeySpec.SourceAndDestination)
{
    private protected override string EventName => "rename_to";

    internal override void Run(ref Execution x)
    {
        if (x.RenameKey(replaces: true) is not null) x.Reply.Ok();
        else x.Reply.Error(Errors.NoSuchKey);
    }
}

internal sealed class RenameNx() : Operation(
    41, "generic", "RENAMENX key newkey", "Renames a key unless the new name exists.",
    CommandFlags.Write | CommandFlags.DenyDiskFull | CommandFlags.Fast, KeySpec.SourceAndDestination)
{
    private protected override string EventName => "rename_to";

    internal override void Run(ref Execution x)
    {
        if (x.RenameKey(replaces: false) is { } moved) x.Reply.Integer(moved ? 1 : 0);
        else x.Reply.Error(Errors.NoSuchKey);
    }
}

/// <summary>The copy has the same expiry as the source.</summary>
internal sealed class Copy() : Operation(
    42, "generic", "COPY source destination [DB destination-db] [REPLACE]", "Copies a key.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory, KeySpec.Two with { Roles = KeyRoles.IntoLast })
{
    private protected override string EventName => "copy_to";

    protected override string? Check(RequestArguments arguments)
    {
        for (var i = 3; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "REPLACE"u8)) continue;
            if (!arguments.Is(i, "DB"u8) || ++i == arguments.Count) return Errors.Syntax;
            if (DatabaseIndex.Check(arguments, i) is { } error) return error;
        }

        return null;
    }

    internal override bool ReadsUnnamedValues => true;

    internal override void Run(ref Execution x)
    {
        var (replaces, database) = (false, x.Database);
        for (var i = 3; i < x.Count; i++)
        {
            if (x.Arguments.Is(i, "REPLACE"u8)) replaces = true;
            else database = (int)x.Integer(++i);
        }

        if (database == x.Database && x[1].SequenceEqual(x[2]))
        {
            x.Reply.Error(Errors.SameObject);
            return;
        }

        var source = x.Find(x[1]);
        x.SelectDatabase(database);
        var target = x.LookupToReplace(x[2]);
        var copies = source is not null && (target.Item is null || replaces);
        if (copies && !x.MayGrow(target.Item, source!.MemoryBytes))
        {
            x.Reply.Error(MemoryErrors.HardLimit);
            return;
        }

        if (copies) x.Write(target, source!, source!.ExpireAt);
        x.Reply.Integer(copies ? 1 : 0);
    }
}

file static class KeyRenaming
{
    /// <summary>
    /// Renames the first key to the second. Returns null if the source is missing, and false if the destination exists and may not be
    /// replaced.
    /// </summary>
    public static bool? RenameKey(this ref Execution x, bool replaces)
    {
        if (x.Find(x[1]) is not { } item) return null;
        var target = x.LookupForWrite(x[2]);
        if (target.Item is not null && !replaces) return false;
        if (item.IsSameAs(target.Item)) return true;
        x.Remove(item, "rename_from");
        x.Write(target, item, item.ExpireAt);
        return true;
    }
}
