using System.Runtime.CompilerServices;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Lua;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Mutants in which Lua behaves differently on one server.</summary>
internal static class LuaMutants
{
    private const string Prototype = "AkkaKv.Lua.Prototype, AkkaKv.Lua";

    private static readonly LuaHostFunction Backwards = new("next", static (ref call) =>
    {
        var (table, key) = (call.Table(0), call[1]);
        var (before, value) = (LuaValue.Nil, LuaValue.Nil);
        for (var at = LuaValue.Nil; table.TryNext(at, out at, out var here) && !at.RawEquals(key);) (before, value) = (at, here);
        call.Push(before);
        call.Push(value);
    });

    /// <summary>Makes <c>math.floor</c> cost one more step.</summary>
    public static Action<SimulatedServer> WithCostlyFloor { get; } = With("math", "floor", static (ref call) =>
    {
        call.Work(1);
        call.Return(Math.Floor(call.Number(0)));
    });

    /// <summary>Makes <c>math.random</c> return constants.</summary>
    public static Action<SimulatedServer> WithDifferentRandom { get; } =
        With("math", "random", static (ref call) => call.Return(call.Count == 0 ? 0.5 : 1.0));

    /// <summary>Makes <c>pairs</c> iterate in reverse.</summary>
    public static Action<SimulatedServer> WithReversedPairs { get; } = With(library: null, "pairs", static (ref call) =>
    {
        LuaValue table = call.Table(0);
        call.Push(Backwards);
        call.Push(table);
    });

    /// <summary>The commands of servers that take a script for cached because they have compiled it.</summary>
    public static OperationSet WithLoadOfNewScriptsOnly { get; } =
        AlteredCommand.Replacing(new AlteredCommand(OperationTable.Get<CachedScriptLoad>(), LoadIfNew));

    /// <summary>Makes the count of live memory include compiled code, from the moment at which one server has it in its cache.</summary>
    public static void CountCachedCode(SimulatedServer server)
    {
        const int Uncounted = -1;
        if (server.Id.Ordinal != 1 || server.Replica?.State is not { } state) return;
        foreach (var script in ScriptsOf(MutantCatalog.DatabasesOf(state).Scripts.Compiled).Values)
            SetMark(MainOf(script.Lua!), Uncounted);
    }

    /// <summary>Makes one server end a script between two writes in a full store, as level 7 does.</summary>
    public static void RefuseEachCall(SimulatedServer server)
    {
        if (server.Id.Ordinal != 1 || server.Replica?.State.Context is not { Features.KeepsScriptsWhole: true } context) return;
        context.Features = context.Features with { };
        SetKeepsScriptsWhole(context.Features, false);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_KeepsScriptsWhole")]
    private static extern void SetKeepsScriptsWhole(Features features, bool value);

    private static void LoadIfNew(ref Execution x, Operation original)
    {
        var compiled = x.Log.Databases.Scripts.Compiled;
        var before = ScriptsOf(compiled).Count;
        var script = compiled.Open(ref x, x[2])!;
        if (ScriptsOf(compiled).Count > before) original.Run(ref x);
        else x.Reply.Bulk(script.Id.ToString());
    }

    private static Action<SimulatedServer> With(string? library, string name, LuaBody body)
    {
        var environment = RedisLibrary.CreateEnvironment();
        var functions = environment.Globals;
        if (library is not null) functions[library].TryGetTable(out functions!);
        functions[name] = new LuaHostFunction(name, body);
        return server =>
        {
            if (server.Id.Ordinal != 1 || server.Replica?.State is not { } state) return;
            ref var machine = ref MachineOf(MutantCatalog.DatabasesOf(state).Scripts);
            if (machine.Globals != environment.Globals) machine = new LuaMachine(environment) { Host = machine.Host };
        };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_machine")]
    private static extern ref LuaMachine MachineOf(ScriptEngine engine);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_scripts")]
    private static extern ref Dictionary<ulong, CompiledScript> ScriptsOf(ScriptCache cache);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Main")]
    [return: UnsafeAccessorType(Prototype)]
    private static extern object MainOf(LuaScript script);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Mark")]
    private static extern void SetMark([UnsafeAccessorType(Prototype)] object prototype, int mark);
}
