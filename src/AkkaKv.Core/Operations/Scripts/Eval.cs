using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

internal sealed class Eval() : EvalSource(350, "EVAL", "Runs a script.", WritesData);

internal sealed class EvalRo() : EvalSource(351, "EVAL_RO", "Runs a script that only reads.", CommandFlags.ReadOnly);

internal sealed class EvalSha() : EvalHash(352, "EVALSHA", "Runs a script that the servers know by its SHA-1.", WritesData);

internal sealed class EvalShaRo() : EvalHash(
    353, "EVALSHA_RO", "Runs a script that only reads, and that the servers know by its SHA-1.", CommandFlags.ReadOnly);

/// <summary>The servers remember the script for a while, so that the next client need not send it again.</summary>
internal abstract class EvalSource(int code, string name, string summary, CommandFlags flags) : ScriptOperation(
    code, name + " script numkeys [key ...] [arg ...]", summary, flags)
{
    public sealed override string? Check(RequestArguments arguments) => base.Check(arguments) ?? CheckSource(arguments[1]);

    private protected sealed override void Run(ref Execution x, ScriptEngine engine)
    {
        if (engine.Compiled.Open(ref x, x[1]) is not { } script) return;
        if (x.IsInLog) x.Remember(script.Id, x[1]);
        else if (!x.TryFindScript(script.Id, out _)) x.IsPutOff = true; // Clients rely on it that the servers know it from now on.
        if (!x.IsPutOff) Run(ref x, engine, script);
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
/// What runs a script with keys and other arguments. It may touch keys that it does not name, see <see cref="ScriptOnAnyKeys"/>.
/// </summary>
public abstract class ScriptOperation : Operation
{
    private protected ScriptOperation(int code, string line, string summary, CommandFlags flags) : base(
    code, "scripting", line, summary, flags | Common,
    new KeyPlaces(FirstKey, 0, 1, CountAt: 2) { AreNotAll = true })
    {
        // As in Redis: who may not write may run scripts, and is refused what they write.
        Categories &= ~Access.Categories.Write;
    }

    private const CommandFlags Common = CommandFlags.Script | CommandFlags.NoScript | CommandFlags.MovableKeys | CommandFlags.Varies;

    protected const CommandFlags WritesData = CommandFlags.Write | CommandFlags.Grows;

    /// <summary>The index of the first argument after the script and the number of keys.</summary>
    public const int FirstKey = 3;

    /// <summary>Said when it is not a number how many keys there are.</summary>
    private protected virtual string NoNumberOfKeys => Errors.NotAnInteger;

    /// <summary>Place of the first argument that is no key.</summary>
    public static int BehindKeys(RequestArguments arguments) =>
        FirstKey + (RespNumber.TryParse(arguments[2], out var keys) ? (int)keys : 0);

    public static readonly string TooLong =
        string.Create(CultureInfo.InvariantCulture, $"ERR a script cannot have more than {Limits.ScriptBytesMax} bytes");

    /// <summary>What is wrong with the length of a source; null when it is good.</summary>
    public static string? CheckSource(ReadOnlySpan<byte> source) => source.Length <= Limits.ScriptBytesMax ? null : TooLong;

    /// <summary>
    /// What only reads is tried beside the log. If it is not quickly done, it reads at its place in the log, too: there its time is bounded
    /// by what one entry may do.
    /// </summary>
    public sealed override bool OnlyReads(RequestArguments arguments) => false;

    public bool IsTriedOutside => Is(CommandFlags.ReadOnly);

    internal sealed override void Run(ref Execution x)
    {
        if (x.IsInLog)
        {
            Run(ref x, x.Scripts);
            return;
        }

        var engine = x.Readers.Take();
        Run(ref x, engine);
        x.Readers.Give(engine);
    }

    private protected abstract void Run(ref Execution x, ScriptEngine engine);

    public override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var keys) ? NoNumberOfKeys
        : keys < 0 ? "ERR Number of keys can't be negative"
        : keys > arguments.Count - FirstKey ? "ERR Number of keys can't be greater than number of args"
        : LengthOf(arguments) > Limits.TransactionWorkBytesMax ? Errors.TooMuchWork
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
        if (onlyReads && script.Head.OnlyReads == false) x.Reply.Error(ScriptEngine.WritesInSpite);
        else engine.Run(ref x, script, onlyReads || script.Head.OnlyReads == true);
    }
}
