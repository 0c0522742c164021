using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Runs scripts one at a time. Only compiled code is retained between them.</summary>
internal sealed class ScriptEngine
{
    /// <summary>The work of one script step. The budget of an atomic scope is about 40 ms of steps.</summary>
    public const int WorkPerStep = 4;

    /// <summary>The memory of an argument as a string in a table, without its bytes.</summary>
    private const int ArgumentBytes = 88;

    /// <summary>The memory for each byte of a description on its way into a record. An invalid byte is stored as three.</summary>
    private const int DescriptionBytes = 16;

    /// <summary>The values of a script that has allocated less stay until the next script begins.</summary>
    private const int RetainedBytesMax = 64 * 1024;

    private static readonly LuaEnvironment Environment = RedisLibrary.CreateEnvironment();
    private static readonly LuaValue KeysName = "KEYS";
    private static readonly LuaValue ArgumentsName = "ARGV";

    /// <summary>Converts the result to a reply inside the run, so that the conversion is charged to the script.</summary>
    private static readonly LuaHostFunction WriteResult = new("answer", static (ref call) =>
    {
        var calls = (ScriptCalls)call.Host!;
        ScriptReplies.Write(ref call, call[0], calls.Output!, calls.IsResp3);
    });

    private readonly LuaMachine _machine = new(Environment);
    private readonly ScriptCalls _calls = new();

    public ScriptEngine() => _machine.Host = _calls;

    public ScriptCache Compiled { get; } = new();

    public ConfiguredUserCache ConfiguredUsers { get; } = new();

    /// <inheritdoc cref="ScriptContext.Subscribers"/>
    public SubscriberCounts? Subscribers
    {
        get => _calls.Context.Subscribers;
        set => _calls.Context.Subscribers = value;
    }

    /// <summary>Runs a script and replies with its result.</summary>
    /// <param name="script">The script.</param>
    /// <param name="onlyReads">True if it must not write.</param>
    public void Run(ref Execution x, CompiledScript script, bool onlyReads)
    {
        var scope = new AtomicScope(ref x);
        _machine.Begin(LuaLimits.None, x.RandomSeed);
        _machine.Globals[KeysName] = KeysOf(x.Arguments);
        _machine.Globals[ArgumentsName] = ArgumentsOf(x.Arguments);
        _calls.Context.Begin(x);
        _calls.Begin(onlyReads, script.Shebang.Flags ?? 0);
        Limit(x);
        if (_calls.Slots.Begin(script.Shebang.Flags) is { } refusal) Refuse(ref x, scope, refusal);
        else Complete(ref x, scope, _machine.Run(script.Lua!), script);
    }

    /// <summary>Loads a library, calls one of its functions and replies with the result.</summary>
    /// <param name="library">The library.</param>
    /// <param name="name">The function's name.</param>
    /// <param name="onlyReads">True if the function must have the flag <c>no-writes</c>.</param>
    public void Run(ref Execution x, CompiledScript library, string name, bool onlyReads)
    {
        var scope = new AtomicScope(ref x);
        _machine.Begin(LuaLimits.None, x.RandomSeed);
        LuaValue keys = KeysOf(x.Arguments);
        LuaValue arguments = ArgumentsOf(x.Arguments);
        _calls.Context.Begin(x);
        _calls.Begin(onlyReads: true);
        Limit(x);
        var outcome = _calls.Register(_machine, library.Lua!, out var functions);
        var function = functions.Find(function => function.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (function is null)
        {
            Complete(ref x, scope, outcome, library, name);
            return;
        }

        if ((onlyReads && !function.OnlyReads ? WriteScriptInReadOnlyCommand : _calls.Slots.Begin(function.Flags)) is { } refusal)
        {
            // The library has run, and a transaction can repeat that.
            if (x.Features.ChargesAllWork) x.Budget.ChargeBytes(outcome.Steps * WorkPerStep);
            Release(x, outcome);
            Refuse(ref x, scope, refusal);
            return;
        }

        _calls.Begin(function.OnlyReads, function.Flags);
        Complete(ref x, scope, _machine.Run(function.Callback, keys, arguments), library, name);
    }

    /// <summary>
    /// Returns the memory that the heap has for the values of a script. They share it with the script's arguments and with its upload.
    /// </summary>
    public static long HeapForValues(in Execution x) => x.IsInLog && x.Features.ChargesTemporaryMemory
        ? x.Log.Allowance.CommandBytes - (x.Budget.Large?.InputBytes ?? 0) - x.InputBytes - ((long)ArgumentBytes * x.Count)
        : long.MaxValue;

    public const string WriteScriptInReadOnlyCommand = "ERR Can not execute a script with write flag using *_ro command.";

    /// <summary>Returns the functions that a library registers. On failure, it replies with the error and returns null.</summary>
    public List<RegisteredFunction>? FunctionsOf(ref Execution x, CompiledScript library)
    {
        _machine.Begin(LuaLimits.None);
        _calls.Begin(onlyReads: true);
        Limit(x);
        var outcome = _calls.Register(_machine, library.Lua!, out var functions);
        x.Budget.ChargeBytes(outcome.Steps * WorkPerStep);
        Release(x, outcome);
        if (outcome.IsReturned && functions.Count > 0) return TryAdmitDescriptions(ref x, functions) ? functions : null;
        if (outcome.Status == LuaStatus.OutOfMemory && outcome.Bytes >= HeapForValues(x)) x.Budget.RefuseForMemory();
        if (!x.Budget.TryFit(ScriptReplies.BytesOfText(outcome))) return null;
        x.Reply.Error(outcome.IsReturned
            ? "ERR No functions registered"
            : $"ERR Error registering functions: {ScriptReplies.TextOf(outcome)}");
        return null;
    }

    /// <summary>Any number of functions can share one description, but the library's record has a copy for each.</summary>
    private static bool TryAdmitDescriptions(ref Execution x, List<RegisteredFunction> functions)
    {
        var bytes = DescriptionBytes * functions.Sum(static function => (long)(function.Description?.Length ?? 0));
        return !x.Features.ChargesAllWork || x.Budget.TryAdmit(bytes / Limits.ElementWorkBytes, bytes);
    }

    private static void Refuse(ref Execution x, in AtomicScope scope, string error)
    {
        scope.End(ref x);
        x.Reply.Error(error);
    }

    /// <summary>Releases what a script has allocated, unless that is little.</summary>
    private void Release(in Execution x, in LuaOutcome outcome)
    {
        _calls.Begin(onlyReads: true);
        _calls.Context.End();
        if (outcome.Bytes + x.InputBytes + ((long)ArgumentBytes * x.Count) <= RetainedBytesMax) return;
        _machine.Begin(LuaLimits.None);
        _calls.Context.Keys.Clear();
        _calls.Context.Keys.TrimExcess();
    }

    private void Limit(in Execution x)
    {
        var work = Math.Min(x.Budget.WorkLeft, x.Budget.AtomicWorkMax);
        var bytes = Math.Clamp(HeapForValues(x), 0, x.Budget.Large is { } large ? large.Limits.MemoryBytes : work);
        _calls.HeldBytes = x.Budget.HeldBytes;
        var metering = x.Features.ChargesAllWork ? LuaMetering.Complete : LuaMetering.Basic;
        _machine.Limit(new LuaLimits(work / WorkPerStep, bytes) { Prices = ScriptLimit.PricesIn(x), Metering = metering });
    }

    /// <summary>Replies with the result of a script, or rolls the script back if it exceeded its budget.</summary>
    /// <param name="function">The name of the function that ran, if the script is a library.</param>
    private void Complete(ref Execution x, in AtomicScope scope, in LuaOutcome outcome, CompiledScript script, string? function = null)
    {
        var end = outcome;
        if (end.IsReturned)
        {
            if (x.IsInLog) x.Budget.BeginCommand(x.Operation!); // The script's writes have left less for its reply.
            _calls.Output = x.Reply;
            end = _machine.Run(WriteResult, outcome.Value);
        }

        var shortageError = end.Status is LuaStatus.Returned or LuaStatus.Failed ? _calls.Shortage.RollbackError : null;
        x.Budget.ChargeBytes(end.Steps * WorkPerStep);
        Release(x, end);
        if (shortageError is not null)
        {
            scope.End(ref x, rollsBack: true);
            x.Reply.Error(shortageError);
            return;
        }

        if (end.Status == LuaStatus.Stopped)
        {
            scope.End(ref x, rollsBack: true);
            x.IsDeferred = true;
            return;
        }

        if (end.Status == LuaStatus.Failed && x.Budget.TryFit(ScriptReplies.BytesOfText(end)))
        {
            x.Reply.Truncate(scope.ReplyStart);
            x.Reply.Error($"{ScriptReplies.TextOf(end)} script: {function ?? script.Id.ToString()}, on @{script.Name}:{end.Line}.");
        }

        if (x.Budget.Large is { } large) large.IsOutOfMemory |= end.Status == LuaStatus.OutOfMemory;

        if (scope.End(ref x, rollsBack: end.Status is LuaStatus.OutOfSteps or LuaStatus.OutOfMemory)) return;
        x.Budget.RefuseAsTooLarge(LegacyErrors.ScriptTooLarge);
        x.IsDeferred = !x.IsInLog;
    }

    private LuaTable KeysOf(RequestArguments arguments)
    {
        _calls.Context.Keys.Clear();
        return ListOf(arguments, 3, ScriptOperation.EndOfKeys(arguments), _calls.Context.Keys);
    }

    private LuaTable ArgumentsOf(RequestArguments arguments) => ListOf(arguments, ScriptOperation.EndOfKeys(arguments), arguments.Count);

    private LuaTable ListOf(RequestArguments arguments, int from, int to, List<LuaString>? also = null)
    {
        var list = _machine.NewTable(to - from);
        for (var i = from; i < to; i++)
        {
            var text = _machine.NewString(arguments[i]);
            list[i - from + 1] = text;
            also?.Add(text);
        }

        return list;
    }
}
