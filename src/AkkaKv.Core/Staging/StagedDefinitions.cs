using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Commits a staging area, and decides which of the store's functions, scripts, indexes and users outlive that. Clients change them while
/// the area is open, so from feature level 6 this is decided at the commit. In a deployment, only a commit at shard 0 changes them
/// (rule S6).
/// </summary>
internal static class StagedDefinitions
{
    /// <summary>More scripts, functions and indexes are merged off the replication thread. This many take about ten milliseconds.</summary>
    private const int InlineMergesMax = 2048;

    private static readonly byte[][] Code =
        [[.. ScriptTables.Loaded], [.. ScriptTables.Recent], [.. Libraries.All], [.. Libraries.Functions]];

    /// <summary>The tables that a commit does not replace at a shard other than shard 0.</summary>
    private static readonly byte[][] Copies =
    [
        [.. ScriptTables.Loaded], [.. ScriptTables.LongLimit], [.. Libraries.All], [.. Libraries.Functions],
        [.. DefinitionTables.Offered], [.. DefinitionTables.Unshared],
    ];

    /// <summary>
    /// Commits the open area. Returns false if nothing was changed: the command has then failed, or was refused as too large.
    /// </summary>
    /// <param name="users">The restored users; null to keep the current ones.</param>
    public static bool TryCommit(ref Execution x, StagingArea area, bool holdsExpiry, UserList? users)
    {
        if (!RequireMergeable(ref x, area)) return false;
        if (MergesCode(x, area)) MergeCode(ref x, area);
        List<byte[]> names = x.Shard?.Id switch { null => [], 0 => [[.. DefinitionTables.Configured]], _ => [.. Copies] };
        if (x.Rules.MergesCodeAtCommit)
        {
            if (area.Mode != StagingMode.Replace) names.AddRange(Code);
            if (TableOf(area, StagedScripts.LimitIsSet).IsEmpty) names.Add([.. ScriptTables.LongLimit]);
            names.Add([.. StagedScripts.LimitIsSet]); // The store has no such table, so this removes the area's.
        }

        var kept = new HashValue[names.Count];
        for (var i = 0; i < names.Count; i++) kept[i] = x.GetScriptTable(names[i]);
        var indexes = x.Rules.StagesIndexes ? IndexesAfter(x, area) : default;
        x.Log.Staging.Commit(holdsExpiry, x.Now, x.Rules);
        for (var i = 0; i < names.Count; i++) x.SetScriptTable(names[i], kept[i]);
        if (x.Rules.StagesIndexes && !(indexes.IsEmpty && x.GetIndexes().IsEmpty)) x.SetIndexes(indexes);
        if (x.Rules.StagesIndexes) x.RebuildIndexes();
        if (users is not null && x.Shard is not { Id: > 0 }) x.Log.Users = users;
        x.RaiseDefinitionVersion();
        return true;
    }

    /// <summary>Returns false if the area's definitions cannot join the store's. The command then failed, or was too large.</summary>
    public static bool RequireMergeable(ref Execution x, StagingArea area)
    {
        if (x.Rules.StagesIndexes && !RequireRoomForIndexes(ref x, area)) return false;
        if (!MergesCode(x, area)) return true;
        var (libraries, functions) = (TableOf(area, Libraries.All), TableOf(area, Libraries.Functions));
        var scripts = TableOf(area, ScriptTables.Loaded).Count + TableOf(area, ScriptTables.Recent).Count;
        if (!x.Log.IsOffThread && functions.Count + scripts > InlineMergesMax)
        {
            x.Budget.RefuseAsTooLarge();
            return false;
        }

        var owners = x.GetScriptTable(Libraries.Functions);
        for (var function = functions.Elements.First; function.IsFound; function.MoveNext())
        {
            if (owners.Find(NameTree.At(function)) is not { IsFound: true } owner || libraries.Find(owner.Value).IsFound) continue;
            x.Reply.Error(
                $"ERR the function '{Errors.Quote(NameTree.At(function))}' of the staged library '{Errors.Quote(function.Value)}' "
                + $"already exists in the library '{Errors.Quote(owner.Value)}'; nothing was changed");
            return false;
        }

        return true;
    }

    private static bool RequireRoomForIndexes(ref Execution x, StagingArea area)
    {
        var staged = TableOf(area, IndexTable.Name);
        if (!x.Log.IsOffThread && staged.Count + x.GetIndexes().Count > InlineMergesMax)
        {
            x.Budget.RefuseAsTooLarge();
            return false;
        }

        if (IndexesAfter(x, area).Count <= IndexTable.EntriesMax) return true;
        x.Reply.Error($"ERR the store would have more than {IndexTable.EntriesMax} indexes and aliases; nothing was changed");
        return false;
    }

    private static HashValue IndexesAfter(in Execution x, StagingArea area) => x.Shard is { Id: > 0 }
        ? x.GetIndexes()
        : StagedIndexes.Merge(area.Mode == StagingMode.Replace ? default : x.GetIndexes(), TableOf(area, IndexTable.Name));

    private static bool MergesCode(in Execution x, StagingArea area) =>
        x.Rules.MergesCodeAtCommit && area.Mode != StagingMode.Replace && x.Shard is not { Id: > 0 };

    /// <summary>Adds the staged scripts and libraries to the store's. A staged library replaces one of the same name.</summary>
    private static void MergeCode(ref Execution x, StagingArea area)
    {
        var libraries = TableOf(area, Libraries.All);
        var (loaded, recent) = (TableOf(area, ScriptTables.Loaded), TableOf(area, ScriptTables.Recent));

        // A function may move from one library to another, so all old libraries are removed before any new one is added.
        for (var library = libraries.Elements.First; library.IsFound; library.MoveNext())
            Libraries.Remove(ref x, Encoding.ASCII.GetString(NameTree.At(library)));
        for (var library = libraries.Elements.First; library.IsFound; library.MoveNext())
            Libraries.Add(ref x, NameTree.At(library), library.Value);
        for (var script = loaded.Elements.First; script.IsFound; script.MoveNext())
            x.TryLoad(ScriptId.FromBytes(NameTree.At(script)), script.Value);
        for (var script = recent.Elements.First; script.IsFound; script.MoveNext())
            x.CacheScript(ScriptId.FromBytes(NameTree.At(script)), script.Value);
    }

    private static HashValue TableOf(StagingArea area, ReadOnlySpan<byte> name)
    {
        var item = area.Databases.Find(Databases.ScriptDatabase)?.LookupForWrite(name, timestamp: 0).Item;
        return HashValue.Of((item as CollectionItem)?.Elements ?? default, null, timestamp: 0);
    }
}
