using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// The feature levels that shard 0 knows the other shards to have (rule S6). A shard refuses a version with a definition of a higher level,
/// and would then miss all later changes of users too, so shard 0 must not store such a definition.
/// </summary>
internal static class ShardLevels
{
    /// <summary>A level belongs to a cluster, so a store that replaces a shard does not inherit it.</summary>
    public static byte[] KeyOf(ClusterId cluster) => cluster.Value.ToByteArray();

    /// <summary>Returns the features of the lowest level among all shards, or those of a store that sends no definitions.</summary>
    public static Features CommonFeatures(ApplyContext log)
    {
        if (!log.Features.HasExtendedDefinitions || log.Shard is not { Id: 0, Directory: var directory }) return log.Features;
        var levels = HashValue.Of((log.FindTable(SystemTables.Levels) as CollectionItem)?.Elements ?? default, null, timestamp: 0);
        var lowest = log.Features.Level;
        foreach (var other in directory.Shards.Skip(1).Where(static listing => !listing.IsRemoved))
            lowest = Math.Min(lowest, LevelOf(levels, KeyOf(other.Cluster)));
        return Features.At(lowest);
    }

    /// <summary>A level never falls, so a report that arrives late changes nothing.</summary>
    public static void Raise(ref Execution x, scoped ReadOnlySpan<byte> key, byte level)
    {
        var levels = x.GetTable(SystemTables.Levels);
        if (level > LevelOf(levels, key)) x.SetTable(SystemTables.Levels, levels.Put(key, [level]));
    }

    /// <summary>Level 6 needs no record: the client's server checks it before it submits a definition of derived state.</summary>
    private static int LevelOf(HashValue levels, ReadOnlySpan<byte> key) =>
        levels.Find(key) is { IsFound: true, Value: [var level] } ? level : FeatureLevel.V6;
}
