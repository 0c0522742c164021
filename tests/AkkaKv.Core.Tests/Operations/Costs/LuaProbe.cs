using System.Text.RegularExpressions;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Lua;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>A statement of Lua, whose operands <c>a</c>, <c>b</c> and <c>c</c> are extreme values.</summary>
/// <param name="Operands">Names from <see cref="Values"/>.</param>
internal sealed partial record LuaProbe(string Statement, string[] Operands)
{
    /// <summary>Each value's expression, in which N is a size in bytes. A value may use those before it.</summary>
    public static readonly (string Name, string Expression)[] Values =
    [
        ("long", "string.rep('x', N)"),
        ("twin", "string.rep('x', N)"),
        ("invalid", @"string.rep('\255', N)"),
        ("spaces", "string.rep(' ', N)"),
        ("digits", "string.rep('1', N)"),
        ("formats", "string.rep('%d', N / 2)"),
        ("class", "'[' .. long .. ']'"),
        ("json", "'[' .. string.rep('1,', N / 2) .. '1]'"),
        ("names", "table.concat(fill(190, function(i) return i, 'v' .. i end), ',')"),
        ("closures", "string.rep('function f() ', 190) .. 'g = {' .. names .. '}' .. string.rep(' end ', 190)"),
        ("source", "'local ' .. names .. ' ' .. string.rep(closures, N / 16384)"),
        ("short", "'x'"),
        ("grow", "(function(s) return function() s = s .. 'y' return s end end)(long .. 'y')"),
        ("one", "1"),
        ("depth", "N / 32"),
        ("huge", "2 ^ 31"),
        ("shared", "fill(1000, function(i) return i, long end)"),
        ("ones", "fill(math.min(7000, N / 36), function(i) return i, 1 end)"),
        ("sparse", "fill(N / 32, function(i) return -i, i end)"),
        ("nested", "(function(t) for i = 1, N / 64 do t = {t} end return t end)({})"),
        ("keyed", "setmetatable({[long] = 1, err = invalid}, {__eq = long, __lt = long, __index = string})"),
        ("keyed2", "setmetatable({[twin] = 1, function_name = twin}, {__eq = twin, __lt = twin, __tostring = long})"),
        ("callable", "setmetatable({}, {__call = pcall})"),
        ("library", "string"),
        ("globals", "_G"),
        ("builtin", "redis.debug"),
        ("failing", "loadstring('local t = {} return t[\"' .. invalid .. '\"].x')"),
        ("described", "{function_name = 'f', callback = builtin, description = invalid}"),
    ];

    /// <summary>The operands that are evaluated for each use, instead of once.</summary>
    public static readonly string[] Expressions = ["grow()", "unpack(shared)", "unpack(ones)"];

    /// <summary>Two repetitions may differ: the first hashes strings that were paid for when they were created.</summary>
    private const int Repetitions = 2;

    /// <summary>The steps that a repetition may take for each byte of the size.</summary>
    private const int StepsPerByte = 8;

    private const long StepsMax = 1L << 40;

    /// <summary>The memory that is left for a probe that is meant to run out of it.</summary>
    private const int ScarceBytes = 8 * 1024;

    private static readonly LuaEnvironment Environment = CreateEnvironment();

    private static readonly LuaScript Oversized = LuaScript.Compile("pcall(string.rep, 'x', 2 ^ 31)");

    [ThreadStatic]
    private static LuaBody? _onMark;

    public static LuaTable Globals => Environment.Globals;

    /// <summary>The script. It calls <c>mark</c> around each repetition of the statement.</summary>
    public string Source
    {
        get
        {
            var statement = Operand().Replace(Statement, match => Operands.ElementAtOrDefault(match.Value[0] - 'a') ?? "nil");
            var (used, definitions) = (statement, "");
            foreach (var (name, expression) in Values.Reverse())
            {
                if (!Word().Matches(used).Any(word => word.Value == name)) continue;
                used += $" {expression}";
                definitions = $"local {name} = {expression}\n{definitions}";
            }

            return $$"""
                local mark, pcall = mark, pcall
                local function fill(count, f) local t = {} for i = 1, count do local k, v = f(i) t[k] = v end return t end
                {{definitions}}
                local function try(...) {{statement}} end
                local function at(level)
                  if level > 0 then at(level - 1) return end
                  mark(gcinfo())
                  for i = 1, {{Repetitions}} do pcall(try) mark() end
                end
                at({{(Operands.Contains("depth") ? "N / 32" : "0")}})
                """;
        }
    }

    /// <summary>Returns the cost of each repetition. There are fewer if the run reaches a limit.</summary>
    /// <param name="size">The size of the values, in bytes.</param>
    /// <param name="metering">The rules by which the probe is charged.</param>
    /// <param name="lacksMemory">True to find what the statement allocates before it is refused.</param>
    public List<Cost> Run(int size, LuaMetering metering = LuaMetering.Complete, bool lacksMemory = false)
    {
        var (calls, script, costs) = (new ScriptCalls(), LuaScript.Compile(Source), new List<Cost>(Repetitions));
        var machine = new LuaMachine(Environment) { Host = calls };
        var limits = new LuaLimits(StepsMax, Limits.OrdinaryMemoryBytesMax) { Prices = Features.Current.ScriptPrices, Metering = metering };
        Cost? start = null;
        _onMark = Mark;
        machine.Begin(limits);
        machine.Globals["N"] = size;
        var isLibrary = Statement.Contains("register_function", StringComparison.Ordinal);
        var outcome = isLibrary ? calls.Register(machine, script, out _) : machine.Run(script);
        Assert.True(start is not null && outcome.Status != LuaStatus.Failed, $"{this}: {outcome.Message}");
        if (!outcome.IsReturned) costs.Add(Cost.Read(outcome.Steps * ScriptEngine.WorkPerStep) - start.Value);
        return costs;

        void Mark(ref LuaCall call)
        {
            if (start is { } since)
            {
                costs.Add(Read(call) - since);
            }
            else
            {
                // The first mark receives the kilobytes that the values take. It uses up what the statement is not meant to have.
                if (lacksMemory) call.Keep(LuaValue.Nil, (int)(limits.Bytes - (1024 * call.Integer(0)) - ScarceBytes));
                call.Work(call.StepsLeft - ((long)Repetitions * StepsPerByte * size));
                ExceedLimitOnce();
            }

            start = Read(call);
        }

        static Cost Read(in LuaCall call) => Cost.Read((StepsMax - call.StepsLeft) * ScriptEngine.WorkPerStep);
    }

    public override string ToString() => $"{Statement} with {string.Join(", ", Operands)}";

    /// <summary>
    /// A run ends at a limit with one exception. That takes three times as long if large values have displaced the runtime's unwinder from
    /// the CPU caches, which would look like work in proportion to the size.
    /// </summary>
    private static void ExceedLimitOnce()
    {
        var machine = new LuaMachine(Environment);
        machine.Begin(new LuaLimits(StepsMax, Limits.OrdinaryMemoryBytesMax));
        Assert.Equal(LuaStatus.OutOfMemory, machine.Run(Oversized).Status);
    }

    private static LuaEnvironment CreateEnvironment()
    {
        var environment = RedisLibrary.CreateEnvironment();
        environment.Globals["mark"] = new LuaHostFunction("mark", static (ref call) => _onMark!(ref call));
        return environment;
    }

    [GeneratedRegex(@"\b[abc]\b")]
    private static partial Regex Operand();

    [GeneratedRegex(@"(?<![\w.'])\w+")]
    private static partial Regex Word();
}
