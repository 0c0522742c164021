namespace AkkaKv.Lua;

/// <summary>
/// Runs scripts, one at a time. The result, effects and cost of a run depend only on the script, the environment and the arguments of
/// <see cref="Begin"/>, never on the hardware, the time or earlier runs. Not thread-safe: use one machine per thread.
/// </summary>
/// <example><code>
/// var script = LuaScript.Compile("return greeting .. ', world'");
/// var machine = new LuaMachine(new LuaEnvironment());
/// machine.Begin(LuaLimits.Default);
/// machine.Globals["greeting"] = "hello";
/// var outcome = machine.Run(script);
/// </code></example>
public sealed partial class LuaMachine
{
    /// <summary>The initial stack size of the main coroutine, enough for a typical script.</summary>
    private const int InitialStackSlots = 128;

    /// <summary>The initial state of Redis's random number generator.</summary>
    private const long InitialRandomState = 0x1234ABCD330E;

    private static readonly LuaString GlobalsName = new("_G"u8);

    private readonly LuaEnvironment _environment;
    private readonly Meter _meter = new();
    private readonly LiveMemory _live;
    private readonly LuaCoroutine _main;

    /// <summary>The globals table, which is reused and reset for each run so that nothing of an earlier run remains in it.</summary>
    private readonly LuaTable _globals;
    private LuaCoroutine _current;

    /// <summary>The slot after the last value, when an instruction has produced a variable number of values.</summary>
    private int _top;

    public LuaMachine(LuaEnvironment environment)
    {
        environment.Freeze();
        _environment = environment;
        _meter.Live = _live = new LiveMemory(this);
        _meter.Reset(LuaLimits.Default);
        _current = _main = new LuaCoroutine(_meter, InitialStackSlots);
        _globals = new LuaTable(_meter);
        Globals = environment.Globals;
    }

    /// <summary>The globals of the current run. The host can set them between <see cref="Begin"/> and running the script.</summary>
    public LuaTable Globals { get; private set; }

    /// <summary>Arbitrary state for host functions; see <see cref="LuaCall.Host"/>.</summary>
    public object? Host { get; set; }

    internal Meter Meter => _meter;

    /// <summary>The globals of the last <see cref="Begin"/>, also after a script has ended.</summary>
    internal LuaTable OwnGlobals => _globals;

    internal long RandomState { get; set; }

    internal LuaCoroutine Coroutine => _current;

    internal JsonSettings Json { get; set; } = JsonSettings.Default;

    /// <summary>
    /// Starts a new run: resets the costs to zero and discards everything that the previous run created, including its globals.
    /// </summary>
    /// <param name="limits">The budget of the run.</param>
    /// <param name="seed">The seed of <c>math.random</c>. With 0, the sequence is that of a freshly started Redis server.</param>
    public void Begin(LuaLimits limits, long seed = 0)
    {
        _current = _main;
        _hostCalls = 0;
        _meter.Reset(limits);
        RandomState = (seed ^ InitialRandomState) & MathLibrary.RandomMask;
        Json = JsonSettings.Default;
        Globals = _globals;
        Globals.ResetFrom(_environment.Globals);
        Globals.Set(GlobalsName, Globals);
    }

    /// <summary>
    /// Resets the costs to zero and sets new limits. A host can thus begin without limits, prepare the globals at any cost, and charge only
    /// the script.
    /// </summary>
    public void Limit(LuaLimits limits) => _meter.Reset(limits);

    /// <summary>Runs a script as part of the current run. Errors and exceeded limits are reported in the outcome, never thrown.</summary>
    public LuaOutcome Run(LuaScript script)
    {
        if (_environment.IsLikeRedis) Globals.MakeReadOnly();
        return Run(new Closure(script.Main, [], Globals));
    }

    /// <summary>
    /// Calls a function that a script of the current run has passed to the host. The reported costs are those of the whole run.
    /// </summary>
    public LuaOutcome Run(LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        var (status, value) = (LuaStatus.Returned, LuaValue.Nil);
        _errorLine = 0;
        try
        {
            _main.Status = CoroutineStatus.Running;
            _main.EnsureStack(1 + arguments.Length);
            _main.Stack[0] = function;
            arguments.CopyTo(_main.Stack.AsSpan(1));
            CallFromHost(0, arguments.Length);
            if (_top > 0) value = _main.Stack[0];
        }
        catch (LuaException error)
        {
            (status, value) = (LuaStatus.Failed, error.Value);
        }
        catch (LuaLimitException limit)
        {
            status = limit.Status;
        }

        if (_meter.IsComplete) _live.Keep(value, hostBytes: 0); // The host may continue the run with another function.
        _main.Clear();
        Globals = _environment.Globals;
        return new LuaOutcome(status, value, _meter.StepsUsed, _meter.BytesUsed, _errorLine);
    }

    /// <summary>Creates a table that is charged to the current run, for use in globals and results.</summary>
    /// <param name="values">The expected number of array elements (keys 1, 2, 3 and so on).</param>
    /// <param name="fields">The expected number of other keys.</param>
    public LuaTable NewTable(int values = 0, int fields = 0) => new(_meter, values, fields);

    public LuaString NewString(ReadOnlySpan<byte> bytes) => _meter.NewString(bytes);
}
