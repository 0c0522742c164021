namespace AkkaKv.Lua.Tests;

/// <summary>Tests that a run with <see cref="LuaMetering.Complete"/> is limited by what it can reach, wherever it keeps that.</summary>
public sealed class LiveMemoryTests
{
    /// <summary>Each call creates a string of a sixteenth of the limit.</summary>
    private const string Prelude = "local function big(i) return string.rep('x', 65536 + i) end ";

    private static readonly LuaLimits Limits = new(Steps: 1L << 30, Bytes: 1 << 20) { Metering = LuaMetering.Complete };

    /// <summary>Scripts that allocate many times their limit, and keep little of it.</summary>
    public static TheoryData<string> Wasteful =>
    [
        "for i = 1, 200 do local s = big(i) end",
        "for i = 1, 200 do pcall(function() error({big(i)}) end) end",
        "for i = 1, 200 do pcall(string.gsub, 'x', 'x', function() error({big(i)}) end) end",
        "for i = 1, 200 do coroutine.wrap(function() local s = big(i) coroutine.yield() end)() end",
        "for i = 1, 200 do local t = {big(i)} t.self = t end",
        "for i = 1, 200 do loadstring('return \"' .. big(i) .. '\"')() end",
        "for i = 1, 50000 do cjson.decode(cjson.encode({id = i, tags = {'a', 'b'}})) end",
        "string.gsub(string.rep('x', 50000), 'x', function() local s = string.rep('y', 100) end)",
        "local t = {} for i = 1, 200 do t[i] = i end table.foreach(t, function(i) big(i) end)",
        "local t = {} for i = 1, 50 do t[i] = -i end table.sort(t, function(a, b) big(1) return a < b end)",
        "local s, t = big(1), {} for i = 1, 1000 do t[i] = s end for i = 1, 200 do big(i) end",
        "local t = {} for i = 1, 2000 do t[i] = {kind = 'constant'} end for i = 1, 200 do big(i) end",
        "local t, a, b, c, d, e, f = {} for i = 1, 3500 do t[i] = function() return a, b, c, d, e, f end end for i = 1, 200 do big(i) end",
        "local t, e = {}, {} for i = 1, 100 do t[i] = e end local u = {} for i = 1, 400 do u[i] = t end cjson.encode(u)",
    ];

    /// <summary>Scripts that keep twice their limit, each in another place.</summary>
    public static TheoryData<string> Hoarding =>
    [
        "local t = {} for i = 1, 32 do t[i] = big(i) end",
        "local t = {} for i = 1, 32 do t[big(i)] = true end",
        "local t = {} for i = 1, 32 do t = setmetatable({big(i)}, t) end",
        "local t = {} for i = 1, 32 do t[i] = big(i) .. 'y' .. 'z' end",
        "local t = {} for i = 1, 32 do t[i] = table.concat({big(i), 'y'}) end",
        "local t = {} for i = 1, 32 do t[i] = select(2, pcall(error, big(i))) end",
        "local t = {} for i = 1, 16000 do t[i] = tostring({}) end",
        "local t = {} for i = 1, 32 do local s = big(i) t[i] = function() return s end end",
        "local t = {} for i = 1, 32 do t[i] = setfenv(function() end, {big(i)}) end",
        "local t = {} for i = 1, 32 do t[i] = string.gmatch(big(i), 'x') end",
        "local t = {} for i = 1, 32 do t[i] = loadstring('return function() return \"' .. big(i) .. '\" end') end",
        "local t = {} for i = 1, 32 do t[i] = coroutine.wrap(function() local s = big(i) coroutine.yield() end) t[i]() end",
        "local function f(i) local s = big(i) if i < 32 then f(i + 1) end end f(1)",
        "local function f(i) local s = big(i) if i < 32 then coroutine.wrap(f)(i + 1) end end f(1)",
        "local function f(i, ...) if i < 32 then return f(i + 1, big(i), ...) end end f(1)",
        "for i = 1, 32 do _G['g' .. i] = big(i) end",
        "for i = 1, 32 do keep(big(i)) end",
        "cjson.decode('[' .. string.rep('{},', 40000) .. '{}]')",

        // Only a variable of a host function refers to the string.
        """
        local function f(i)
          local t = {1, 2, 3, 4, 5} t[2] = big(i)
          local first = true
          pcall(table.sort, t, function() if first and i < 32 then first = false t[2] = 0 scrub() f(i + 1) end return false end)
        end f(1)
        """,
        """
        local function f(i)
          local t = {big(i)}
          table.foreach(t, function(k, v) t[1] = nil v = nil scrub() if i < 32 then f(i + 1) end end)
        end f(1)
        """,
    ];

    [Theory]
    [MemberData(nameof(Wasteful))]
    public void Garbage_does_not_count_toward_the_limit(string script)
    {
        Assert.Equal(LuaStatus.OutOfMemory, Run(script, Limits with { Metering = LuaMetering.Basic }).Status);
        Assert.Null(Run(script, Limits).Message);
    }

    [Theory]
    [MemberData(nameof(Hoarding))]
    public void Whatever_a_script_keeps_counts_toward_the_limit(string script)
    {
        Assert.Null(Run(script, Limits with { Bytes = 16 * Limits.Bytes }).Message);
        Assert.Equal(LuaStatus.OutOfMemory, Run(script, Limits).Status);
    }

    [Fact]
    public void Counts_are_charged_and_do_not_depend_on_earlier_runs()
    {
        var machine = NewMachine();
        var scripts = ((string[])[.. Wasteful, .. Hoarding]).Select(static script => LuaScript.Compile(Prelude + script)).ToList();

        foreach (var script in scripts)
        {
            var (used, fresh) = (Run(machine, script, Limits), Run(NewMachine(), script, Limits));
            Assert.Equal((fresh.Status, fresh.Steps, fresh.Bytes), (used.Status, used.Steps, used.Bytes));
        }

        Assert.True(Run(machine, scripts[0], Limits).Steps > Run(machine, scripts[0], Limits with { Bytes = 1L << 30 }).Steps);
    }

    [Theory]
    [InlineData(LuaMetering.Basic, 3000, "")]
    [InlineData(LuaMetering.Complete, 256, "...")]
    public void Error_quotes_a_long_string_with_replacement_characters(LuaMetering metering, int quotedBytes, string ellipsis)
    {
        var outcome = Run("collectgarbage(string.rep('a\\255', 1500))", Limits with { Metering = metering });

        var quoted = string.Concat(Enumerable.Repeat("a\uFFFD", quotedBytes / 2)) + ellipsis;
        Assert.Equal($"script:1: bad argument #1 to 'collectgarbage' (invalid option '{quoted}')", outcome.Message);
    }

    private static LuaMachine NewMachine()
    {
        var environment = new LuaEnvironment();
        environment.Globals["keep"] = new LuaHostFunction("keep", static (ref call) => call.Keep(call[0]));

        // A stale register would count the string, and hide that a host function does not.
        environment.Globals["scrub"] = new LuaHostFunction("scrub", static (ref call) =>
        {
            foreach (ref var slot in call.Machine.Coroutine.Stack.AsSpan())
                slot = slot.Object is LuaString { Length: > 65536 } ? default : slot;
        });
        return new LuaMachine(environment);
    }

    private static LuaOutcome Run(string script, LuaLimits limits) => Run(NewMachine(), LuaScript.Compile(Prelude + script), limits);

    private static LuaOutcome Run(LuaMachine machine, LuaScript script, LuaLimits limits)
    {
        machine.Begin(limits);
        return machine.Run(script);
    }
}
