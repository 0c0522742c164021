using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Runs scripts, one after another. Nothing of one is left for the next but that it need not be compiled again.</summary>
internal sealed class ScriptEngine
{
    /// <summary>A step takes as long as so many bytes of a new value. What a script may do as a whole is some 40 ms of steps.</summary>
    public const int WorkBytesOfStep = 4;

    private const string TooMuch =
        "ERR the script asks for more than can be done at one moment; nothing of it was executed, do less at once";

    private static readonly LuaEnvironment Environment = RedisLibrary.CreateEnvironment();
    private static readonly LuaValue KeysName = "KEYS";
    private static readonly LuaValue ArgumentsName = "ARGV";

    /// <summary>Writes the reply where the costs of the script still count.</summary>
    private static readonly LuaHostFunction Answer = new("answer", static (ref call) =>
    {
        var calls = (ScriptCalls)call.Host!;
        ScriptReplies.Write(ref call, call[0], calls.Answer!, calls.IsResp3);
    });

    private readonly LuaMachine _machine = new(Environment);
    private readonly ScriptCalls _calls = new();

    public ScriptEngine() => _machine.Host = _calls;

    public CompiledScripts Compiled { get; } = new();

    public ConfiguredUserCache ConfiguredUsers { get; } = new();

    /// <inheritdoc cref="ScriptLoan.Subscribers"/>
    public SubscriberCounts? Subscribers
    {
        get => _calls.Loan.Subscribers;
        set => _calls.Loan.Subscribers = value;
    }

    /// <summary>Runs a script, and answers what it returns.</summary>
    /// <param name="script">The script.</param>
    /// <param name="onlyReads">It must not write.</param>
    public void Run(ref Execution x, CompiledScript script, bool onlyReads)
    {
        var whole = x.BeginWhole();
        _machine.Begin(LuaLimits.None, x.Chance);
        _machine.Globals[KeysName] = KeysOf(x.Arguments);
        _machine.Globals[ArgumentsName] = ArgumentsOf(x.Arguments);
        x.Lend(_calls.Loan);
        _calls.Begin(onlyReads);
        Limit(x);
        Complete(ref x, whole, _machine.Run(script.Lua!), script);
    }

    /// <summary>Runs a function of a library, which is made anew for that, and answers what it returns.</summary>
    /// <param name="library">The library.</param>
    /// <param name="name">Name of the function.</param>
    /// <param name="onlyReads">It must have promised to write nothing.</param>
    public void Run(ref Execution x, CompiledScript library, string name, bool onlyReads)
    {
        var whole = x.BeginWhole();
        _machine.Begin(LuaLimits.None, x.Chance);
        LuaValue keys = KeysOf(x.Arguments);
        LuaValue arguments = ArgumentsOf(x.Arguments);
        x.Lend(_calls.Loan);
        _calls.Begin(onlyReads: true);
        Limit(x);
        var outcome = _calls.Register(_machine, library.Lua!, out var functions);
        var function = functions.Find(function => function.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (function is null)
        {
            Complete(ref x, whole, outcome, library, name);
            return;
        }

        if (onlyReads && !function.OnlyReads)
        {
            x.EndWhole(whole);
            x.Reply.Error(WritesInSpite);
            return;
        }

        _calls.Begin(function.OnlyReads);
        Complete(ref x, whole, _machine.Run(function.Callback, keys, arguments), library, name);
    }

    public const string WritesInSpite = "ERR Can not execute a script with write flag using *_ro command.";

    /// <summary>The functions of a library; null when something is wrong with it, and then that is answered.</summary>
    public List<RegisteredFunction>? FunctionsOf(ref Execution x, CompiledScript library)
    {
        _machine.Begin(LuaLimits.None);
        _calls.Begin(onlyReads: true);
        Limit(x);
        var outcome = _calls.Register(_machine, library.Lua!, out var functions);
        x.Spend(outcome.Steps * WorkBytesOfStep);
        if (outcome.IsReturned && functions.Count > 0) return functions;
        x.Reply.Error(outcome.IsReturned
            ? "ERR No functions registered"
            : $"ERR Error registering functions: {ScriptReplies.TextOf(outcome)}");
        return null;
    }

    private void Limit(in Execution x)
    {
        var bytes = Math.Min(x.WorkLeft, x.WholeWorkMax);
        _machine.Limit(new LuaLimits(bytes / WorkBytesOfStep, bytes) { Prices = ScriptLimit.PricesIn(x) });
    }

    /// <summary>Answers what a script returned, or takes back what it did when that was too much.</summary>
    /// <param name="function">The name of the one that ran, in a library.</param>
    private void Complete(ref Execution x, in Whole whole, in LuaOutcome outcome, CompiledScript script, string? function = null)
    {
        var end = outcome;
        if (end.IsReturned)
        {
            _calls.Answer = x.Reply;
            end = _machine.Run(Answer, outcome.Value);
        }

        x.Spend(end.Steps * WorkBytesOfStep);
        if (end.Status == LuaStatus.Stopped)
        {
            x.EndWhole(whole, isTooMuch: true);
            x.IsPutOff = true;
            return;
        }

        if (end.Status == LuaStatus.Failed)
        {
            x.Reply.Truncate(whole.Begin);
            x.Reply.Error($"{ScriptReplies.TextOf(end)} script: {function ?? script.Id.ToString()}, on @{script.Name}:{end.Line}.");
        }

        if (x.EndWhole(whole, isTooMuch: end.Status is LuaStatus.OutOfSteps or LuaStatus.OutOfMemory)) return;
        x.Reply.Error(TooMuch);
        x.IsPutOff = !x.IsInLog;
    }

    private LuaTable KeysOf(RequestArguments arguments)
    {
        _calls.Loan.Keys.Clear();
        return ListOf(arguments, 3, ScriptOperation.BehindKeys(arguments), _calls.Loan.Keys);
    }

    private LuaTable ArgumentsOf(RequestArguments arguments) => ListOf(arguments, ScriptOperation.BehindKeys(arguments), arguments.Count);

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
