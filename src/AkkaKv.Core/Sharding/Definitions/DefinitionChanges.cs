using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>What the commands that change users, libraries and scripts do differently in a deployment (rule S6).</summary>
internal static class DefinitionChanges
{
    /// <summary>Returns true if a request changes definitions, and so belongs into the log of shard 0.</summary>
    public static bool IsChange(CommandSpec command, RequestArguments arguments) =>
        command.Is(CommandFlags.NoScript)
        && (command is UsersOperation or FunctionLoad or FunctionDelete or FunctionFlush or FunctionRestore or ScriptLoad or ScriptFlush
            || (command is ScriptLimit && arguments.Count > 2));

    /// <summary>
    /// Numbers the change that the command is about to make. Returns false after an error reply at any other shard, which sees such a
    /// command only if it was submitted before the store joined.
    /// </summary>
    public static bool TryBeginDefinitionChange(this ref Execution x, bool flushesScripts = false)
    {
        if (x.Log.Shard is { Id: > 0 })
        {
            x.Reply.Error("TRYAGAIN this store has joined a deployment meanwhile; the command was not executed");
            return false;
        }

        if (x.Log.Shard is { HasDefinitions: false })
        {
            x.Reply.Error("TRYAGAIN shard 0 is being replaced; the command was not executed");
            return false;
        }

        x.RaiseDefinitionVersion(flushesScripts);
        return true;
    }

    /// <summary>
    /// Makes shard 0 send its definitions again; does nothing elsewhere. Versions follow the clock, so that a shard 0 that has lost entries
    /// in a recovery does not reuse one.
    /// </summary>
    public static void RaiseDefinitionVersion(this ref Execution x, bool flushesScripts = false)
    {
        if (x.Log.Shard is not { Id: 0, HasDefinitions: true, Definitions: var old } shard) return;
        var version = Math.Max(old.Version + 1, x.Now);
        x.Log.Shard = shard with { Definitions = new DefinitionState(version, flushesScripts ? version : old.FlushedAt) };
    }

    /// <summary>Stores a script from SCRIPT LOAD at a shard other than shard 0, whose agent then sends it there.</summary>
    public static void LoadUnshared(this ref Execution x, scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> source)
    {
        var (shard, unshared) = (x.Log.Shard!, x.GetScriptTable(DefinitionTables.Unshared));
        if (unshared.Find(name).IsFound) return;
        x.SetScriptTable(DefinitionTables.Unshared, unshared.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
        x.Log.Shard = shard with { Definitions = shard.Definitions with { LocalLoads = shard.Definitions.LocalLoads + 1 } };
    }

    /// <summary>Returns the users of <see cref="DefinitionTables.Configured"/>; null if there are none.</summary>
    public static UserList? FindConfiguredUsers(this in Execution x) =>
        x.Log.Shard is not null && x.GetScriptTable(DefinitionTables.Configured).Find([]) is { IsFound: true } cursor
            ? UserArgument.DecodeUntrimmed(cursor.Value, x.Rules)
            : null;
}
