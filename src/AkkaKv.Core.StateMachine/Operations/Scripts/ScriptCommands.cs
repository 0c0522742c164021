using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

internal sealed class ScriptLoad() : Operation(
    356, "scripting", "SCRIPT|LOAD script", "Stores a script on all servers and returns its SHA-1.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.NoScript, KeySpec.None)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        ScriptOperation.CheckSourceLength(arguments[2].Length, features);

    internal override void Run(ref Execution x)
    {
        if (x.Log.Databases.Scripts.Compiled.Open(ref x, x[2]) is not { } script) return;
        if (!DefinitionLimit.HasRoomForScript(x.Log, x[2].Length))
        {
            x.CacheScript(script.Id, x[2]);
        }
        else if (!x.TryLoad(script.Id, x[2]))
        {
            x.Reply.Error(LegacyErrors.TooManyScripts);
            return;
        }

        x.Reply.Bulk(script.Id.ToString());
    }
}

/// <summary>
/// The logged form of SCRIPT LOAD during a <see cref="Shortage"/>. Clients must be able to load a script that deletes or releases a lock,
/// and the cache of EVAL has a bound of its own.
/// </summary>
internal sealed class CachedScriptLoad() : Operation(
    381, "scripting", "CACHEDSCRIPTLOAD subcommand script", "Caches a script as EVAL does, and returns its SHA-1.",
    CommandFlags.Write | CommandFlags.Composed, KeySpec.None)
{
    public override int Level => FeatureLevel.V8;

    /// <summary>Returns what is logged for a client's command during a shortage. The arguments stay as they are.</summary>
    public static Operation InPlaceOf(Operation operation, Features features) =>
        operation is ScriptLoad && features.KeepsScriptsWhole ? OperationTable.Get<CachedScriptLoad>() : operation;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        ScriptOperation.CheckSourceLength(arguments[2].Length, features);

    internal override void Run(ref Execution x)
    {
        if (x.Log.Databases.Scripts.Compiled.Open(ref x, x[2]) is not { } script) return;
        x.CacheScript(script.Id, x[2]);
        x.Reply.Bulk(script.Id.ToString());
    }
}

internal sealed class ScriptExists() : Operation(
    357, "scripting", "SCRIPT|EXISTS sha1 [sha1 ...]", "Reports which scripts are cached.",
    CommandFlags.ReadOnly | CommandFlags.NoScript, KeySpec.WholeStore)
{
    internal override void Run(ref Execution x)
    {
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count; i++) x.Reply.Integer(ScriptId.TryParse(x[i], out var id) && x.TryFindScript(id, out _) ? 1 : 0);
    }
}

internal sealed class ScriptShow() : Operation(
    358, "scripting", "SCRIPT|SHOW sha1", "Returns a script.", CommandFlags.ReadOnly | CommandFlags.NoScript, KeySpec.WholeStore)
{
    internal override void Run(ref Execution x)
    {
        if (ScriptId.TryParse(x[2], out var id) && x.TryFindScript(id, out var source)) x.Reply.Bulk(source);
        else x.Reply.Error("NOSCRIPT No matching script.");
    }
}

internal sealed class ScriptFlush() : Operation(
    359, "scripting", "SCRIPT|FLUSH [ASYNC|SYNC]", "Removes all cached scripts.", CommandFlags.Write | CommandFlags.NoScript, KeySpec.None)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count == 2 || (arguments.Count == 3 && (arguments.Is(2, "ASYNC"u8) || arguments.Is(2, "SYNC"u8)))
            ? null
            : "ERR SCRIPT FLUSH only support SYNC|ASYNC option";

    internal override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange(flushesScripts: true)) return;
        x.SetTable(SystemTables.LoadedScripts, default);
        x.SetTable(SystemTables.RecentScripts, default);
        x.Reply.Ok();
    }
}

/// <summary>
/// Gets or sets the instruction prices of scripts. They decide where a script is aborted, so the setting is replicated, and entries below
/// level 2 keep the long limit (rule R24).
/// </summary>
internal sealed class ScriptLimit() : Operation(
    368, "scripting", "SCRIPT|LIMIT [SHORT|LONG]", "Gets or sets how script instructions are priced.",
    CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript, KeySpec.None)
{
    public override int Level => FeatureLevel.V2;

    /// <summary>Returns the instruction prices that currently apply.</summary>
    public static LuaPrices PricesIn(in Execution x) =>
        x.GetTable(SystemTables.LongLimit).IsEmpty ? x.State!.Features.ScriptPrices : LuaPrices.Flat;

    public static void Set(ref Execution x, bool isLong) =>
        x.SetTable(SystemTables.LongLimit, isLong ? default(HashValue).Put([], []) : default);

    protected override string? Check(RequestArguments arguments) =>
        arguments.Count == 2 || (arguments.Count == 3 && (arguments.Is(2, "SHORT"u8) || arguments.Is(2, "LONG"u8))) ? null : Errors.Syntax;

    internal override void Run(ref Execution x)
    {
        if (x.Count == 3 && !x.TryBeginDefinitionChange()) return;
        if (x.Count == 3) Set(ref x, x.Arguments.Is(2, "LONG"u8));
        if (x.Count == 3 && x.Log.IsStaged && x.Features.MergesCodeAtCommit)
            x.SetTable(SystemTables.LimitIsStaged, default(HashValue).Put([], []));
        x.Reply.Bulk(PricesIn(x) == LuaPrices.Flat ? "long"u8 : "short"u8);
    }
}
