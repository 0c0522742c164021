using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>What the commands that change users, libraries, scripts and indexes do differently in a deployment (rule S6).</summary>
internal static class DefinitionChanges
{
    /// <summary>Returns true if a request changes definitions, and so belongs into the log of shard 0.</summary>
    public static bool IsChange(CommandSpec command, RequestArguments arguments) =>
        command is IDefinitionChange or UsersOperation or FunctionLoad or FunctionDelete or FunctionFlush or FunctionRestore or ScriptLoad
            or ScriptFlush
        || (command is ScriptLimit && arguments.Count > 2);

    /// <summary>Returns the change of an index that a request for shard 0 contains; null if it has none.</summary>
    public static IDefinitionChange? FindIndexChange(Operation? operation, RequestArguments arguments) =>
        (operation is ScriptInContext ? ScriptEnvelope.ScriptIn(arguments).Operation : operation) as IDefinitionChange;

    /// <summary>Returns the request that lets shard 0 check a user's permissions for the index that a command changes.</summary>
    public static OwnedRequest AsUser(Operation command, RequestArguments arguments, User user)
    {
        var inner = new OperationWriter();
        inner.Write(command, arguments, Limits.ValueBytesMax);
        var (name, permissions) = (Encoding.Latin1.GetBytes(user.Name), ScriptInContext.PermissionsOf(user));
        return new OwnedRequest(OperationTable.Get<ScriptInContext>().Name, inner.Take(), name, permissions, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>
    /// Returns the error if this log may not change definitions; otherwise null. Another shard than shard 0 sees such a command only if it
    /// was submitted before the store joined.
    /// </summary>
    public static string? FindDefinitionRefusal(this in Execution x) => x.Log.Shard switch
    {
        { Id: > 0 } => "TRYAGAIN this store has joined a deployment meanwhile; the command was not executed",
        { HasDefinitions: false } => "TRYAGAIN shard 0 is being replaced; the command was not executed",
        _ => null,
    };

    /// <summary>Numbers the change that the command is about to make. Returns false after an error reply if it must not be made.</summary>
    public static bool TryBeginDefinitionChange(this ref Execution x, bool flushesScripts = false)
    {
        if (x.FindDefinitionRefusal() is { } refusal)
        {
            x.Reply.Error(refusal);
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
        var (shard, unshared) = (x.Log.Shard!, x.GetTable(SystemTables.UnsharedScripts));
        if (unshared.Find(name).IsFound) return;
        x.SetTable(SystemTables.UnsharedScripts, unshared.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
        x.Log.Shard = shard with { Definitions = shard.Definitions with { LocalLoads = shard.Definitions.LocalLoads + 1 } };
    }

    /// <summary>Returns the users of <see cref="SystemTables.ConfiguredUsers"/>; null if there are none.</summary>
    public static UserList? FindConfiguredUsers(this in Execution x) =>
        x.Log.Shard is not null && x.GetTable(SystemTables.ConfiguredUsers).Find([]) is { IsFound: true } cursor
            ? UserArgument.DecodeUntrimmed(cursor.Value, x.Features)
            : null;
}
