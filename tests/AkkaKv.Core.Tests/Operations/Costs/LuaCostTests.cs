using AkkaKv.Lua;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Searches for Lua code that takes more memory or time than it is charged for (rule R24). The functions come from the environment of
/// scripts, and the operators from the compiler, so a new one is searched without an entry here.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class LuaCostTests
{
    private const int SmallSize = 16 * 1024, LargeSize = 256 * 1024;

    /// <summary>Each charged byte may allocate this many. A string that is decoded without a charge exceeds it.</summary>
    private const int AllocationFactor = 3;

    /// <summary>Covers an exception with its stack trace.</summary>
    private const int FreeBytes = 32 * 1024;

    private const string Signs = "+-*/%^#=~<>.&|!";

    /// <summary>The syntax that is not a binary operator.</summary>
    private static readonly string[] Syntax =
    [
        "return -a", "return #a", "return not a", "return a[b]", "local t = a t[b] = c", "return (a)(b, c)", "return (a):len(b)",
        "return (a)(b)", "return {a, b, c}", "return {[a] = b}", "for i = a, b, c do break end",
        "for k, v in a, b, c do break end", "for k, v in pairs(a) do end", "g = a",
        "local v = a local function f() v = b end v = c f() return v, true, ...",
    ];

    /// <summary>The ways in which the function <c>f</c> is called other than by a call instruction.</summary>
    private static readonly string[] Callers =
    [
        "coroutine.wrap(f)(a, b)", "coroutine.resume(coroutine.create(f), a, b)", "coroutine.wrap(pcall)(f, a, b)",
        "coroutine.wrap(xpcall)(f, f)", "xpcall(function() error(a) end, f)", "coroutine.wrap(table.sort)({a, b}, f)",
        "string.gsub('x', 'x', f)", "local t = setmetatable({}, {__index = f, __call = f}) pcall(t, a) return t[a]",
        "for k in f, a, b do break end",
    ];

    private static readonly string[] Operands =
        [.. LuaProbe.Values.Select(static value => value.Name).Where(static name => name != "grow"), .. LuaProbe.Expressions];

    private static IEnumerable<string> Statements => [.. Syntax, .. BinaryOperators, .. Calls];

    /// <summary>All words of one or two signs that the compiler accepts between two operands, unless the second is a unary one.</summary>
    private static IEnumerable<string> BinaryOperators =>
        from word in Signs.SelectMany(static first => Signs.Except("-#").Select(second => $"{first}{second}").Prepend($"{first}"))
            .Concat(["and", "or"])
        let statement = $"return a {word} b"
        where word != "." && Record.Exception(() => LuaScript.Compile(statement)) is null
        select statement;

    /// <summary>A function that a call returns, such as an iterator, is called too.</summary>
    private static IEnumerable<string> Calls =>
        from name in FunctionsOf(LuaProbe.Globals, "", [])
        where name != "mark"
        select $"local f = {name}(a, b, c) if type(f) == 'function' then f(a, b) end";

    [Fact]
    public void TheSearchHasAllOperatorsOfLua() => Assert.Equal(15, BinaryOperators.Count());

    [Fact]
    public void NothingAllocatesMoreThanItIsCharged() => Cost.AssertNone(Probes(samples: 6), FindAllocation);

    /// <summary>An exception of the interpreter itself would end every server that applies the script.</summary>
    [Fact]
    public void EveryFunctionCanBeCalledInEveryWay()
    {
        string[][] operands = [[], ["short", "one"], ["library", "builtin"]];
        var probes =
            from name in FunctionsOf(LuaProbe.Globals, "", []).Except(["mark"])
            from caller in Callers
            from some in operands
            select new LuaProbe($"local f = {name} {caller}", some);

        Cost.AssertNone(probes, static probe => Record.Exception(() => probe.Run(SmallSize))?.Message);
    }

    [HeavyFact]
    public void NoCombinationAllocatesMoreThanItIsCharged() =>
        Cost.AssertNone(Probes(samples: 100, hasAllPairs: true), FindAllocation);

    [HeavyFact]
    public void NothingTakesLongerThanItIsCharged()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        Cost.AssertNone(Probes(samples: 100, hasAllPairs: true), static probe => FindSlowness(probe, LuaMetering.Complete));
    }

    /// <summary>The search would be worthless if it did not find what the older rules leave out.</summary>
    [HeavyTheory]
    [InlineData("return a[b]", "sparse", "grow()")]
    [InlineData("return struct.size(a)", "spaces")]
    [InlineData("return table.foreach(a, b)", "sparse", "builtin")]
    public void TheSearchFindsWhatBasicMeteringLeavesOut(string statement, params string[] operands)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        Assert.NotNull(FindSlowness(new LuaProbe(statement, operands), LuaMetering.Basic, 2 * LargeSize, SmallSize / 8));
    }

    /// <summary>The limit on the stack keeps these too short for their CPU time to be measured on a fast machine.</summary>
    [Theory]
    [InlineData("return getfenv(a)", "depth")]
    [InlineData("local function f(n) if n > 0 then f(n - 1) else (a)(b) end end f(19900)", "callable", "unpack(ones)")]
    public void WorkInProportionToTheStackIsCharged(string statement, params string[] operands)
    {
        var probe = new LuaProbe(statement, operands);

        Assert.InRange(probe.Run(LargeSize)[^1].Work - probe.Run(LargeSize, LuaMetering.Basic)[^1].Work, 16_000, long.MaxValue);
    }

    private static string? FindAllocation(LuaProbe probe) => probe.Run(LargeSize / 2).Concat(probe.Run(LargeSize / 2, lacksMemory: true))
        .Select(static cost => cost.FindAllocation(AllocationFactor, FreeBytes)).FirstOrDefault(static fault => fault is not null);

    private static string? FindSlowness(LuaProbe probe, LuaMetering metering, int largeSize = LargeSize, int smallSize = SmallSize) =>
        Cost.FindSlowness(() => probe.Run(largeSize, metering)[^1], () => probe.Run(smallSize, metering)[^1]);

    /// <summary>Gives each statement every single operand, and seeded samples of two or three. Indexing always gets all pairs.</summary>
    private static IEnumerable<LuaProbe> Probes(int samples, bool hasAllPairs = false)
    {
        var random = new Random(1);
        foreach (var statement in Statements)
        {
            var isIndexing = statement == "return a[b]";
            foreach (var first in Operands)
            {
                yield return new LuaProbe(statement, [first]);
                foreach (var second in hasAllPairs || isIndexing ? Operands : [])
                    yield return new LuaProbe(statement, [first, second]);
            }

            for (var i = 0; i < samples; i++)
                yield return new LuaProbe(statement, random.GetItems(Operands, hasAllPairs ? 3 : 2 + (i % 2)));
        }
    }

    private static IEnumerable<string> FunctionsOf(LuaTable table, string prefix, HashSet<LuaTable> seen)
    {
        seen.Add(table);
        for (var key = LuaValue.Nil; table.TryNext(key, out key, out var value);)
        {
            var name = $"{prefix}{(key.TryGetString(out var text) ? text : null)}";
            if (value.Type == LuaType.Function) yield return name;
            if (!value.TryGetTable(out var library) || seen.Contains(library)) continue;
            foreach (var inner in FunctionsOf(library, $"{name}.", seen))
                yield return inner;
        }
    }
}
