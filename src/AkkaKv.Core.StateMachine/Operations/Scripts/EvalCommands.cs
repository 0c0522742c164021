using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

internal sealed class Eval() : EvalSource(350, "EVAL", "Runs a script.", WritesData);

internal sealed class EvalRo() : EvalSource(351, "EVAL_RO", "Runs a read-only script.", CommandFlags.ReadOnly);

internal sealed class EvalSha() : EvalHash(352, "EVALSHA", "Runs a cached script by its SHA-1.", WritesData);

internal sealed class EvalShaRo() : EvalHash(
    353, "EVALSHA_RO", "Runs a cached read-only script by its SHA-1.", CommandFlags.ReadOnly);

/// <summary>EVAL and EVAL_RO. The servers cache the script, so that EVALSHA can call it afterwards.</summary>
internal abstract class EvalSource(int code, string name, string summary, CommandFlags flags) : ScriptOperation(
    code, name + " script numkeys [key ...] [arg ...]", summary, flags)
{
    private protected sealed override string? CheckScript(ReadOnlySpan<byte> script, Features features) =>
        CheckSourceLength(script.Length, features);

    private protected sealed override void Run(ref Execution x, ScriptEngine engine)
    {
        if (engine.Compiled.Open(ref x, x[1]) is not { } script) return;
        if (x.IsInLog) x.CacheScript(script.Id, x[1]);
        else if (!x.TryFindScript(script.Id, out _)) x.IsDeferred = true; // Caching the script is a write, on which clients rely.
        if (!x.IsDeferred) Run(ref x, engine, script);
    }
}

internal abstract class EvalHash(int code, string name, string summary, CommandFlags flags) : ScriptOperation(
    code, name + " sha1 numkeys [key ...] [arg ...]", summary, flags)
{
    private protected sealed override void Run(ref Execution x, ScriptEngine engine)
    {
        if (!ScriptId.TryParse(x[1], out var id) || !x.TryFindScript(id, out var source))
            x.Reply.Error("NOSCRIPT No matching script. Please use EVAL.");
        else if (engine.Compiled.Open(ref x, source) is { } script)
            Run(ref x, engine, script);
    }
}

/// <summary>
/// The base of commands that run a script. A script may access keys that it does not declare, see <see cref="ScriptOnAnyKeys"/>.
/// </summary>
internal abstract class ScriptOperation : Operation
{
    private protected ScriptOperation(int code, string line, string summary, CommandFlags flags) : base(
    code, "scripting", line, summary, flags | Common,
    new KeySpec(FirstKey, 0, 1, CountAt: 2) { IsIncomplete = true })
    {
        // As in Redis, a user without write permission may run scripts, and their writes are refused.
        Categories &= ~Access.Categories.Write;
    }

    public sealed override bool NeedsCaller => true;

    private const CommandFlags Common = CommandFlags.Script | CommandFlags.NoScript | CommandFlags.MovableKeys
        | CommandFlags.Nondeterministic;

    protected const CommandFlags WritesData = CommandFlags.Write | CommandFlags.GrowsValue;

    /// <summary>The bytes of arguments whose conversion to Lua strings costs as much as visiting one element.</summary>
    private const int ArgumentBytesPerElement = Limits.TransactionWorkBytesMax / Limits.CommandElementsMax;

    /// <summary>The index of the first argument after the script and the number of keys.</summary>
    public const int FirstKey = 3;

    /// <summary>The error for a number of keys that is not an integer.</summary>
    private protected virtual string InvalidKeyCount => Errors.NotAnInteger;

    /// <summary>Returns the index of the first argument after the keys.</summary>
    public static int EndOfKeys(RequestArguments arguments) =>
        FirstKey + (RespNumber.TryParse(arguments[2], out var keys) ? (int)keys : 0);

    /// <summary>Returns the error for a source that is too long under any settings; otherwise null.</summary>
    public static string? CheckSourceLength(long bytes, Features features) =>
        bytes <= features.ScriptBytesMax ? null
        : features.HasConfigurableLimits ? LargeCommandBudget.MemoryError
        : LegacyErrors.ScriptTooLong;

    /// <summary>
    /// Always false. A read-only script is tried outside the log first (<see cref="IsTriedOutside"/>), and goes through the log if it
    /// exceeds the inline budget.
    /// </summary>
    public sealed override bool IsReadOnly(RequestArguments arguments) => false;

    public bool IsTriedOutside => Is(CommandFlags.ReadOnly);

    internal sealed override void Run(ref Execution x)
    {
        // The arguments become Lua strings before the script's own limits apply.
        var bytes = LengthOf(x.Arguments);
        if (!x.Budget.TryAdmit(bytes / ArgumentBytesPerElement, bytes)) return;
        if (ScriptEngine.HeapForValues(x) < 0) x.Budget.RefuseForMemory();
        if (x.Budget.IsRefused) return;
        if (x.IsInLog)
        {
            Run(ref x, x.Log.Databases.Scripts);
            return;
        }

        var engine = x.Read.State!.ReadingEngines.Rent();
        Run(ref x, engine);
        x.Read.State!.ReadingEngines.Return(engine);
    }

    private protected abstract void Run(ref Execution x, ScriptEngine engine);

    internal sealed override string? CheckAt(Features features, RequestArguments arguments) =>
        CheckKeyCount(arguments)
        ?? (!features.HasLargeCommands && LengthOf(arguments) > Limits.TransactionWorkBytesMax
            ? LegacyErrors.TooMuchWork
            : CheckScript(arguments[1], features));

    /// <summary>Validates the argument that contains or names the script.</summary>
    private protected virtual string? CheckScript(ReadOnlySpan<byte> script, Features features) => null;

    private string? CheckKeyCount(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var keys) ? InvalidKeyCount
        : keys < 0 ? "ERR Number of keys can't be negative"
        : keys > arguments.Count - FirstKey ? "ERR Number of keys can't be greater than number of args"
        : null;

    private static long LengthOf(RequestArguments arguments)
    {
        var length = 0L;
        for (var i = 1; i < arguments.Count; i++) length += arguments[i].Length;
        return length;
    }

    private protected void Run(ref Execution x, ScriptEngine engine, CompiledScript script)
    {
        var onlyReads = Is(CommandFlags.ReadOnly);
        if (onlyReads && script.Shebang.OnlyReads == false) x.Reply.Error(ScriptEngine.WriteScriptInReadOnlyCommand);
        else engine.Run(ref x, script, onlyReads || script.Shebang.OnlyReads == true);
    }
}
