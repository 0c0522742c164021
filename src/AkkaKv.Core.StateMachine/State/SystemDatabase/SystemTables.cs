using System.Collections.Immutable;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using static AkkaKv.Core.State.KeptByRestore;

namespace AkkaKv.Core.State;

/// <summary>The state machine's tables in the system database. A module adds its <see cref="Module.Tables"/>.</summary>
internal static class SystemTables
{
    /// <summary>Maps SHA-1s to the sources from SCRIPT LOAD, until SCRIPT FLUSH.</summary>
    public static readonly SystemTable LoadedScripts = new("loaded", AtOtherShards | WhenMerging);

    /// <summary>Maps SHA-1s to the sources from EVAL. When it is full, random ones are evicted.</summary>
    public static readonly SystemTable RecentScripts = new("recent", WhenMerging);

    /// <summary>Exists while scripts have the long limit, see <see cref="ScriptLimit"/>.</summary>
    public static readonly SystemTable LongLimit = new("long", AtOtherShards | WithoutScriptLimit);

    /// <summary>Exists in a staging area once SCRIPT LIMIT was staged. The store never has it.</summary>
    public static readonly SystemTable LimitIsStaged = new("limit-is-set", Always);

    /// <summary>Maps library names to <see cref="LibraryRecord"/>s.</summary>
    public static readonly SystemTable Libraries = new("libraries", AtOtherShards | WhenMerging);

    /// <summary>Maps lower-case function names to library names.</summary>
    public static readonly SystemTable Functions = new("functions", AtOtherShards | WhenMerging);

    /// <summary>
    /// At shard 0: one field with the users of its leader's configuration, unless they restrict nothing. They are the deployment's users
    /// until an ACL command changes them.
    /// </summary>
    public static readonly SystemTable ConfiguredUsers = new("configured", AtFirstShard);

    /// <summary>At shard 0: maps the cluster id of each other shard to its feature level, see <see cref="ShardLevels"/>.</summary>
    public static readonly SystemTable Levels = new("levels", AtFirstShard) { Level = FeatureLevel.V7 };

    /// <summary>At other shards: the <see cref="DefinitionPart"/>s of a version that is not in effect yet.</summary>
    public static readonly SystemTable OfferedParts = new("offered", AtOtherShards);

    /// <summary>At other shards: maps SHA-1s to the sources that SCRIPT LOAD has stored here, until they arrive from shard 0.</summary>
    public static readonly SystemTable UnsharedScripts = new("unshared", AtOtherShards);

    private static readonly ImmutableArray<SystemTable> Own =
    [
        LoadedScripts, RecentScripts, LongLimit, LimitIsStaged, Libraries, Functions, ConfiguredUsers, OfferedParts, UnsharedScripts,
        Levels,
    ];

    /// <summary>Returns the tables that a restore keeps in one case.</summary>
    public static IEnumerable<SystemTable> KeptIn(KeptByRestore situation) =>
        Own.Concat(ModuleTable.All.SelectMany(static module => module.Tables)).Where(table => table.Kept.HasFlag(situation));

    /// <summary>Returns true for the names of <see cref="LoadedScripts"/> and <see cref="RecentScripts"/>.</summary>
    public static bool HoldsSources(ReadOnlySpan<byte> name) => LoadedScripts.HasName(name) || RecentScripts.HasName(name);
}
