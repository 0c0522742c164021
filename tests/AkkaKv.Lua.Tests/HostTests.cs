using System.Text;

namespace AkkaKv.Lua.Tests;

/// <summary>Tests the behaviour that an application relies on when it embeds the interpreter.</summary>
public sealed class HostTests
{
    [Fact]
    public async Task First_machines_of_an_environment_can_be_created_concurrently()
    {
        var environments = Enumerable.Range(0, 300).Select(_ => new LuaEnvironment()).ToList();
        var script = LuaScript.Compile("return tostring(cjson)");
        using var barrier = new Barrier(2);

        var names = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(NamesInAll)));

        Assert.Single(names.SelectMany(some => some).Distinct());

        List<string> NamesInAll()
        {
            try
            {
                return environments.ConvertAll(environment =>
                {
                    barrier.SignalAndWait();
                    var machine = new LuaMachine(environment);
                    machine.Begin(LuaLimits.Default);
                    return machine.Run(script).Value.ToString();
                });
            }
            finally
            {
                barrier.RemoveParticipant();
            }
        }
    }

    [Fact]
    public void Documented_example_works()
    {
        var script = LuaScript.Compile("return greeting .. ', world'");
        var machine = new LuaMachine(new LuaEnvironment());
        machine.Begin(LuaLimits.Default);
        machine.Globals["greeting"] = "hello";

        var outcome = machine.Run(script);

        Assert.True(outcome.IsReturned);
        Assert.Equal("\"hello, world\"", outcome.Value.ToString());
    }

    [Fact]
    public void Host_functions_receive_arguments_and_return_any_number_of_values()
    {
        var environment = new LuaEnvironment();
        environment.Globals["double"] = new LuaHostFunction("double", static (ref call) => call.Return(2 * call.Number(0)));
        environment.Globals["all"] = new LuaHostFunction("all", static (ref call) =>
        {
            for (var i = 0; i < call.Count; i++) call.Push(call[i]);
            call.Push(call.Host!.ToString()!);
        });
        var machine = new LuaMachine(environment) { Host = 42 };

        Assert.Equal("\"14 a nil 42\"", Run(machine, "local a, b, c = all('a', nil) return double(7) .. ' ' .. a .. ' nil ' .. c"));
    }

    [Fact]
    public void Host_errors_can_be_caught_and_include_the_source_location()
    {
        var environment = new LuaEnvironment();
        environment.Globals["throws"] = new LuaHostFunction("throws", static (ref call) => throw new LuaException("no luck"));
        environment.Globals["fails"] = new LuaHostFunction("fails", static (ref call) => call.Fail(call[0]));
        environment.Globals["asks"] = new LuaHostFunction("asks", static (ref call) => call.Return(call.Number(1)));
        var machine = new LuaMachine(environment);

        Assert.Equal("\"test:2: no luck\"", Run(machine, "\nlocal ok, e = pcall(function() throws() end) return e"));
        Assert.Equal("\"as it is\"", Run(machine, "local ok, e = pcall(fails, 'as it is') return e"));
        Assert.Equal("table", Run(machine, "local ok, e = pcall(fails, {}) return e"));
        Assert.Equal(
            "\"test:1: bad argument #2 to 'asks' (number expected, got boolean)\"",
            Run(machine, "local ok, e = pcall(function() asks(1, true) end) return e"));
    }

    [Fact]
    public void Uncaught_error_is_reported_in_the_outcome()
    {
        var machine = Scripts.NewMachine();
        machine.Begin(LuaLimits.Default);

        var outcome = machine.Run(LuaScript.Compile("error('oh')", "name"));

        Assert.Equal(LuaStatus.Failed, outcome.Status);
        Assert.Equal("name:1: oh", outcome.Message);
    }

    [Fact]
    public void Globals_do_not_persist_between_runs()
    {
        var machine = new LuaMachine(new LuaEnvironment());

        Assert.Equal("nil", Run(machine, "local old = x x = 1 string = nil return old"));
        Assert.Equal("nil", Run(machine, "local old = x x = 1 return old"));
        Assert.Equal("\"A\"", Run(machine, "return string.upper('a')"));
    }

    [Fact]
    public void Shared_libraries_are_read_only()
    {
        var machine = new LuaMachine(new LuaEnvironment());

        foreach (var change in new[] { "string.upper = nil", "rawset(math, 'pi', 3)", "setmetatable(table, {})" })
            Assert.Contains("readonly", Run(machine, $"local ok, e = pcall(function() {change} end) return e"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Script_runs_on_several_threads_concurrently()
    {
        var script = LuaScript.Compile(
            "local t, s = {}, 0 for i = 1, 1000 do t['k' .. i] = i end for _, v in pairs(t) do s = s + v end return s");
        var environment = new LuaEnvironment();

        var outcomes = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() =>
        {
            var machine = new LuaMachine(environment);
            var last = default(LuaOutcome);
            for (var i = 0; i < 20; i++)
            {
                machine.Begin(LuaLimits.Default);
                last = machine.Run(script);
            }

            return (last.Value.ToString(), last.Steps, last.Bytes);
        })));

        Assert.Equal("500500", outcomes[0].Item1);
        Assert.Single(outcomes.Distinct());
    }

    [Fact]
    public void Strings_are_bytes()
    {
        var all = Enumerable.Range(0, 256).Select(static i => (byte)i).ToArray();
        var machine = new LuaMachine(new LuaEnvironment());
        machine.Begin(LuaLimits.Default);
        machine.Globals["all"] = machine.NewString(all);

        var script = LuaScript.Compile("local s = '' for i = 1, #all do s = s .. all:sub(i, i):gsub('(.)', '%1') end return s");
        var outcome = machine.Run(script);

        Assert.True(outcome.Value.TryGetString(out var text));
        Assert.Equal(all, text.Span.ToArray());
    }

    [Fact]
    public void Random_numbers_are_determined_by_the_seed()
    {
        static string Draw(long seed)
        {
            var machine = Scripts.NewMachine();
            machine.Begin(LuaLimits.Default, seed);
            return machine.Run(LuaScript.Compile("return math.random(1000000) .. ' ' .. math.random(1000000)")).Value.ToString();
        }

        Assert.Equal(Draw(7), Draw(7));
        Assert.NotEqual(Draw(7), Draw(8));
    }

    [Fact]
    public void A_small_script_allocates_little()
    {
        var script = LuaScript.Compile("if get(KEYS[1]) == ARGV[1] then return del(KEYS[1]) else return 0 end");
        var environment = new LuaEnvironment(isLikeRedis: true);
        environment.Globals["get"] = new LuaHostFunction("get", static (ref call) => call.Return(call[0]));
        environment.Globals["del"] = new LuaHostFunction("del", static (ref call) => call.Return(1.0));
        var machine = new LuaMachine(environment);
        var key = new LuaString(Encoding.ASCII.GetBytes("key"));

        void Once()
        {
            machine.Begin(LuaLimits.Default);
            foreach (var name in new[] { "KEYS", "ARGV" })
            {
                var list = machine.NewTable(1);
                list.Add(key);
                machine.Globals[name] = list;
            }

            Assert.True(machine.Run(script).IsReturned);
        }

        for (var i = 0; i < 100; i++) Once();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100; i++) Once();

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 100, 0, 5000);
    }

    private static string Run(LuaMachine machine, string script)
    {
        machine.Begin(LuaLimits.Default);
        var outcome = machine.Run(LuaScript.Compile(script, "test"));
        return outcome.Message ?? outcome.Value.ToString();
    }
}
