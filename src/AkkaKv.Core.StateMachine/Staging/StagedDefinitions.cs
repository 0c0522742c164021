using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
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

    /// <summary>
    /// Commits the open area. Returns false if nothing was changed: the command has then failed, or was refused as too large.
    /// </summary>
    /// <param name="users">The restored users; null to keep the current ones.</param>
    public static bool TryCommit(ref Execution x, StagingArea area, bool holdsExpiry, UserList? users)
    {
        if (!RequireMergeable(ref x, area)) return false;
        if (StagedCode.IsMerged(x, area)) StagedCode.Merge(ref x, area);
        var kept = new List<(SystemTable Table, HashValue Content)>();
        foreach (var table in CasesOf(x, area).SelectMany(SystemTables.KeptIn))
            if (table.Level <= x.Features.Level) kept.Add((table, x.GetTable(table)));
        var definitions = x.Features.StagesIndexes ? DerivedDefinitionsAfter(x, area) : default;
        Invariant.Holds(area.IsComplete && area == x.Log.Staging.Area);
        x.Log.Staging.Commit(holdsExpiry, x.Now, x.Features);
        foreach (var (table, content) in kept) x.SetTable(table, content);
        if (x.Features.StagesIndexes) ModuleTable.Definitions.OnCommitted(ref x, definitions);
        if (users is not null && x.Shard is not { Id: > 0 }) x.Log.Users = users;
        x.RaiseDefinitionVersion();
        return true;
    }

    /// <summary>Returns false if the area's definitions cannot join the store's. The command then failed, or was too large.</summary>
    public static bool RequireMergeable(ref Execution x, StagingArea area)
    {
        if (x.Features.StagesIndexes && !RequireDerivedMergeable(ref x, area)) return false;
        if (DefinitionLimit.CheckCommit(x.Log, area) is { } excess)
        {
            x.Reply.Error(excess);
            return false;
        }

        if (!StagedCode.IsMerged(x, area)) return true;
        if (!x.Log.IsOffThread && StagedCode.CountWork(x, area) > InlineMergesMax)
        {
            x.Budget.RefuseAsTooLarge();
            return false;
        }

        if (StagedCode.FindRefusal(x, area) is not { } error) return true;
        x.Reply.Error(error);
        return false;
    }

    /// <summary>Returns the cases that apply to a commit. It is charged for a table once for each case that keeps the table.</summary>
    private static List<KeptByRestore> CasesOf(in Execution x, StagingArea area)
    {
        var cases = new List<KeptByRestore>();
        if (x.Shard is { } shard) cases.Add(shard.Id == 0 ? KeptByRestore.AtFirstShard : KeptByRestore.AtOtherShards);
        if (!x.Features.MergesCodeAtCommit) return cases;
        if (area.Mode != StagingMode.Replace) cases.Add(KeptByRestore.WhenMerging);
        if (area.GetTable(SystemTables.LimitIsStaged).IsEmpty) cases.Add(KeptByRestore.WithoutScriptLimit);
        cases.Add(KeptByRestore.Always);
        return cases;
    }

    private static bool RequireDerivedMergeable(ref Execution x, StagingArea area)
    {
        var table = ModuleTable.Definitions.Table;
        var staged = area.GetTable(table);
        if (!x.Log.IsOffThread && staged.Count + x.GetTable(table).Count > InlineMergesMax)
        {
            x.Budget.RefuseAsTooLarge();
            return false;
        }

        if (ModuleTable.Definitions.CheckMerged(DerivedDefinitionsAfter(x, area)) is not { } error) return true;
        x.Reply.Error(error);
        return false;
    }

    private static HashValue DerivedDefinitionsAfter(in Execution x, StagingArea area)
    {
        var table = ModuleTable.Definitions.Table;
        if (x.Shard is { Id: > 0 }) return x.GetTable(table);
        return ModuleTable.Definitions.Merge(area.Mode == StagingMode.Replace ? default : x.GetTable(table), area.GetTable(table));
    }
}
