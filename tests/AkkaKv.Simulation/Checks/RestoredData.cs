using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Probabilistic;
using AkkaKv.Core.Probabilistic.Sketches;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>The data that simulated restores write, and the checks of rule R26. Every key names its generation.</summary>
internal static class RestoredData
{
    private const int Database = 7;
    private const int Elements = 10;

    private static ReadOnlySpan<byte> GenerationKey => "generation"u8;

    public static void Write(long generation, RecordWriter writer)
    {
        var text = Encoding.ASCII.GetBytes($"{generation}".PadRight(300));
        writer.Write(Database, new StringItem(GenerationKey, text, default, Item.NoExpiry));
        var (list, scores) = (default(ListValue), default(SortedSetValue));
        for (var i = 0; i < Elements; i++)
            (list, scores) = (list.Push(text.AsSpan(0, 20), isLeft: false), scores.Put([(byte)i], generation));
        writer.Write(Database, new CollectionItem([1], 0, ItemType.List, list.Elements, null, default, Item.NoExpiry));
        writer.Write(Database, new CollectionItem([2], 0, ItemType.SortedSet, scores.Elements, scores.Index, default, Item.NoExpiry));

        // A command that is not idempotent shows a chunk that was applied twice.
        writer.Write(Database, TestCommands.Find("RPUSH"), new OwnedRequest("RPUSH", new byte[] { 1 }, text).Arguments);
    }

    /// <summary>Writes a split document, a sketch of three chunks whose counters all hold the generation, and a Bloom filter.</summary>
    public static void WriteModuleTypes(long generation, RecordWriter writer)
    {
        var text = $"[{string.Join(',', Enumerable.Repeat($"[{generation},\"{new string('.', 500)}\"]", Elements))}]";
        var document = JsonSplitter.Build(Encoding.ASCII.GetBytes(text), WorkBudget.Unlimited());
        writer.Write(Database, new CollectionItem([3], 0, ItemType.Json, document, null, default, Item.NoExpiry));

        var (header, sketch) = (new CountMinHeader(Width: 512, Depth: 3), new SparseBuilder());
        sketch.Add(header.Counters, [.. Enumerable.Repeat((int)generation, 3 * 512).SelectMany(BitConverter.GetBytes)]);
        var counters = sketch.Complete(header.Encode());
        writer.Write(Database, new CollectionItem([4], 0, ItemType.CountMinSketch, counters, null, default, Item.NoExpiry));

        var insertion = RandomCommands.ArgumentsOf(["BF.INSERT", "\u0005", "CAPACITY", "4000", "ITEMS", $"{generation}"]);
        writer.Write(Database, TestCommands.Find("BF.INSERT"), insertion);
    }

    /// <summary>Checks that the state holds all of one generation or nothing, and returns that generation or 0.</summary>
    public static long Check(KeyValueState state, Plan plan)
    {
        var generation = GenerationOf(state.Peek(GenerationKey, Database));
        var (list, scores) = (state.Peek([1], Database) as CollectionItem, state.Peek([2], Database) as CollectionItem);
        var isComplete = generation == 0
            ? list is null && scores is null
            : list?.ElementCount == Elements + 1 && long.Parse(list.Elements.First.Value) == generation
                && scores?.ElementCount == Elements && SortedSetValue.ScoreOfElement(scores.Elements.First) == generation;
        if (plan.UsesModuleTypes) isComplete &= HasModuleTypesOf(generation, state);
        return isComplete ? generation : throw new SafetyViolationException($"R26: {state.Applied} shows a part of restore {generation}");
    }

    /// <summary>Checks that a server that can serve a local read returns the newest committed generation.</summary>
    public static void CheckRead(SimulatedServer server, KeyValueState? committed, Plan plan)
    {
        var generation = 0L;
        if (committed is null || server.Replica?.Reads.TryGet(GenerationKey, item => generation = GenerationOf(item), Database) != true)
            return;
        var newest = Check(committed, plan);
        if (generation != newest || generation != Check(server.Replica.State, plan))
            throw new SafetyViolationException($"R26: {server.Id} reads restore {generation}, but {newest} is committed");
    }

    private static bool HasModuleTypesOf(long generation, KeyValueState state)
    {
        var (document, sketch, filter) = (state.Peek([3], Database), state.Peek([4], Database), state.Peek([5], Database));
        if (generation == 0) return (document ?? sketch ?? filter) is null;
        return document is not null && sketch is not null && filter is not null
            && ModuleRegister.Read(document, "JSON.GET _ $[*][0]").Text == $"[{string.Join(',', Enumerable.Repeat(generation, Elements))}]"
            && ModuleRegister.Read(sketch, "CMS.QUERY _ item").Items[0].Integer == generation
            && ModuleRegister.Read(filter, $"BF.MEXISTS _ {generation} {generation - 1}").Items is [{ Integer: 1 }, { Integer: 0 }];
    }

    private static long GenerationOf(Item? item) => item is null ? 0 : long.Parse(item.Value);
}
