using System.Text;

namespace AkkaKv.Lua.Tests;

/// <summary>Runs scripts that try to stall or crash a server. Each must end with a result or a Lua error, even on a small stack.</summary>
public sealed class AttackTests
{
    /// <summary>A thread stack that is well below .NET's default size.</summary>
    private const int StackBytes = 512 * 1024;

    private static readonly LuaLimits Limits = new(Steps: 1_000_000, Bytes: 16 << 20);

    public static TheoryData<string> Attacks => [.. Scripts.Lines("attacks.txt").Distinct()];

    /// <summary>Deeply nested or very long sources, each given as: prefix, repeated opening, middle, repeated closing.</summary>
    public static TheoryData<string, string, string, string> NestedSources => new()
    {
        { "return ", "(", "1", ")" },
        { "return ", "{", "1", "}" },
        { "return ", "f(", "1", ")" },
        { "return ", "f{", "1", "}" },
        { "return ", "a[", "1", "]" },
        { "return ", "-", "1", "" },
        { "return ", "not ", "1", "" },
        { "return ", "#", "1", "" },
        { "return 1", " ^ 2", "", "" },
        { "return 1", " .. 2", "", "" },
        { "return 1", " + 2", "", "" },
        { "return 1", " == 2", "", "" },
        { "return 1", " and 2", "", "" },
        { "return 1", " or 2 == 3 and 4 < 5", "", "" },
        { "return a", ".b", "", "" },
        { "return a", "()", "", "" },
        { "a", ":b'c'", "", "" },
        { "return ", "function() return ", "1", " end" },
        { "", "do ", "", " end" },
        { "", "while true do ", "", " end" },
        { "", "repeat ", "", " until true" },
        { "", "for i = 1, 2 do ", "", " end" },
        { "", "if a then ", "", " end" },
        { "if a then ", "elseif b then ", "", "end" },
        { "", "function f() ", "", " end" },
        { "", "local a;", "", "" },
        { "", "a = 1;", "", "" },
        { "local t = {", "1, ", "}", "" },
        { "local t = {", "a = 1, ", "}", "" },
        { "return '", @"\065", "'", "" },
        { "return ", "a, ", "a", "" },
        { "return function(", "a, ", "a) end", "" },
        { "return ", "[", "", "" },
        { "return ", "[[", "", "" },
        { "return ", "[=", "", "" },
        { "--", "[=", "", "" },
    };

    [Theory]
    [MemberData(nameof(Attacks))]
    public void Hostile_script_terminates_within_its_limits(string script)
    {
        var outcome = OnSmallStack(() =>
        {
            var machine = Scripts.NewMachine();
            machine.Begin(Limits);
            machine.Globals["KEYS"] = machine.NewTable();
            return machine.Run(LuaScript.Compile(script));
        });

        Assert.InRange(outcome.Steps, 1, Limits.Steps);
        Assert.InRange(outcome.Bytes, 0, Limits.Bytes);
    }

    [Theory]
    [MemberData(nameof(NestedSources))]
    public void Deeply_nested_source_compiles_or_fails_with_a_Lua_error(string opening, string repeated, string middle, string closing)
    {
        const int Times = 100_000;
        var source = new StringBuilder(opening).Insert(opening.Length, repeated, Times).Append(middle);
        source.Insert(source.Length, closing, Times);

        var error = OnSmallStack(() => Record.Exception(() => LuaScript.Compile(source.ToString())));

        if (error is not null) Assert.IsType<LuaException>(error);
    }

    [Theory]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("xpcall(function() while true do end end, function() while true do end end)")]
    [InlineData("while true do xpcall(error, function() while true do end end) end")]
    [InlineData("coroutine.resume(coroutine.create(function() while true do end end)) return 'continued'")]
    [InlineData("pcall(string.gsub, 'x', 'x', function() while true do end end) return 'continued'")]
    [InlineData("pcall(table.sort, {1, 2, 3}, function() while true do end end) return 'continued'")]
    [InlineData("pcall(tostring, setmetatable({}, {__tostring = function() while true do end end})) return 'continued'")]
    public void Step_limit_cannot_be_caught(string script) =>
        Assert.Equal(LuaStatus.OutOfSteps, Run(script, Limits).Status);

    /// <summary>An empty loop ends at once, and must cost what a loop that is executed step by step costs.</summary>
    [Theory]
    [InlineData("while true do end")]
    [InlineData("while true do local i = 1 end")]
    public void Endless_loop_costs_all_steps(string script)
    {
        var outcome = Run(script, Limits);

        Assert.Equal((LuaStatus.OutOfSteps, Limits.Steps), (outcome.Status, outcome.Steps));
    }

    [Theory]
    [InlineData("while true do pcall(string.rep, 'x', 1e9) end")]
    [InlineData("pcall(function() local s = 'x' while true do s = s .. s end end) return 'continued'")]
    [InlineData("coroutine.wrap(function() pcall(string.rep, 'x', 1e9) end)() return 'continued'")]
    public void Memory_limit_cannot_be_caught(string script) =>
        Assert.Equal(LuaStatus.OutOfMemory, Run(script, new LuaLimits(Steps: 1 << 30, Bytes: 1 << 20)).Status);

    [Fact]
    public void Machine_is_reusable_after_any_outcome()
    {
        var machine = Scripts.NewMachine();
        var first = Scripts.Run("return 1", machine, LuaLimits.Default);
        foreach (var attack in Scripts.Lines("attacks.txt").Where((_, i) => i % 5 == 0))
            Scripts.Run(attack, machine, new LuaLimits(100_000, 1 << 20));

        Assert.Equal(Describe(first), Describe(Scripts.Run("return 1", machine, LuaLimits.Default)));
    }

    private static string Describe(LuaOutcome outcome) => $"{Scripts.TextOf(outcome)} {outcome.Steps} {outcome.Bytes}";

    private static LuaOutcome Run(string script, LuaLimits limits)
    {
        var machine = Scripts.NewMachine();
        machine.Begin(limits);
        return machine.Run(LuaScript.Compile(script));
    }

    private static T OnSmallStack<T>(Func<T> work)
    {
        T result = default!;
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() => { result = work(); }), StackBytes);
        thread.Start();
        thread.Join();
        Assert.Null(failure);
        return result;
    }
}
