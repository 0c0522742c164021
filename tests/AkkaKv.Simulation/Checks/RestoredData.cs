using System.Text;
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

    /// <summary>Checks that the state holds all of one generation or nothing, and returns that generation or 0.</summary>
    public static long Check(KeyValueState state)
    {
        var generation = GenerationOf(state.Peek(GenerationKey, Database));
        var (list, scores) = (state.Peek([1], Database) as CollectionItem, state.Peek([2], Database) as CollectionItem);
        var isComplete = generation == 0
            ? list is null && scores is null
            : list?.ElementCount == Elements + 1 && long.Parse(list.Elements.First.Value) == generation
                && scores?.ElementCount == Elements && SortedSetValue.ScoreOfElement(scores.Elements.First) == generation;
        return isComplete ? generation : throw new SafetyViolationException($"R26: {state.Applied} shows a part of restore {generation}");
    }

    /// <summary>Checks that a server that can serve a local read returns the newest committed generation.</summary>
    public static void CheckRead(SimulatedServer server, KeyValueState? committed)
    {
        var generation = 0L;
        if (committed is null || server.Replica?.Reads.TryGet(GenerationKey, item => generation = GenerationOf(item), Database) != true)
            return;
        if (generation != Check(committed) || generation != Check(server.Replica.State))
            throw new SafetyViolationException($"R26: {server.Id} reads restore {generation}, but {Check(committed)} is committed");
    }

    private static long GenerationOf(Item? item) => item is null ? 0 : long.Parse(item.Value);
}
