using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Adds the scripts and libraries of a staging area to the store's. A staged library replaces one of the same name. Either side may fill
/// the heap, so from feature level 8 the smaller one is copied into the larger.
/// </summary>
internal static class StagedCode
{
    /// <summary>The prefix is ERR, because for OOM <c>restore</c> advises a higher limit or FLUSHALL, which may not help.</summary>
    public const string MemoryError = "ERR too little memory to merge the staged scripts and functions with those of the store; nothing "
        + "was changed. Run SCRIPT FLUSH or FUNCTION FLUSH first";

    /// <summary>A page of elements, and the nodes above it.</summary>
    private const int InsertionBytes = 4096;

    private static readonly SystemTable[] ScriptTables = [SystemTables.LoadedScripts];
    private static readonly SystemTable[] LibraryTables = [SystemTables.Libraries, SystemTables.Functions];

    /// <summary>Returns true if the commit of an area keeps the store's code.</summary>
    public static bool IsMerged(in Execution x, StagingArea area) =>
        x.Features.MergesCodeAtCommit && area.Mode != StagingMode.Replace && x.Shard is not { Id: > 0 };

    /// <summary>Returns the number of scripts and functions that the check and the merge look at.</summary>
    public static long CountWork(in Execution x, StagingArea area) =>
        area.GetTable(SystemTables.Functions).Count + area.GetTable(SystemTables.RecentScripts).Count
        + area.GetTable(SystemTables.LoadedScripts).Count
        + (IsOwnCopied(x, area, ScriptTables) ? x.GetTable(SystemTables.LoadedScripts).Count : 0)
        + (IsOwnCopied(x, area, LibraryTables) ? x.GetTable(SystemTables.Functions).Count : 0);

    /// <summary>Returns the error if the code cannot be merged; otherwise null.</summary>
    public static string? FindRefusal(in Execution x, StagingArea area)
    {
        var (libraries, owners) = (area.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        for (var function = area.GetTable(SystemTables.Functions).Elements.First; function.IsFound; function.MoveNext())
        {
            if (owners.Find(NameTree.At(function)) is not { IsFound: true } owner || libraries.Find(owner.Value).IsFound) continue;
            return $"ERR the function '{BoundedText.Quote(NameTree.At(function))}' of the staged library "
                + $"'{BoundedText.Quote(function.Value)}' already exists in the library '{BoundedText.Quote(owner.Value)}'; "
                + "nothing was changed";
        }

        return x.Features.CopiesSmallerCode
            && CopiedBytes(x, area, ScriptTables) + CopiedBytes(x, area, LibraryTables) > Math.Max(0, x.Log.Allowance.StagedCopyBytes)
            ? MemoryError
            : null;
    }

    /// <summary>Leaves the result in the store's tables. <see cref="FindRefusal"/> must have returned null.</summary>
    public static void Merge(ref Execution x, StagingArea area)
    {
        MergeLibraries(ref x, area);
        var (copied, recent) = (area.GetTable(SystemTables.LoadedScripts), area.GetTable(SystemTables.RecentScripts));
        if (IsOwnCopied(x, area, ScriptTables))
        {
            copied = x.GetTable(SystemTables.LoadedScripts);
            Adopt(ref x, area, ScriptTables);
        }

        for (var script = copied.Elements.First; script.IsFound; script.MoveNext())
            x.TryLoad(ScriptId.FromBytes(NameTree.At(script)), script.Value);
        for (var script = recent.Elements.First; script.IsFound; script.MoveNext())
            x.CacheScript(ScriptId.FromBytes(NameTree.At(script)), script.Value);
    }

    private static void MergeLibraries(ref Execution x, StagingArea area)
    {
        var staged = area.GetTable(SystemTables.Libraries);
        if (IsOwnCopied(x, area, LibraryTables))
        {
            var own = x.GetTable(SystemTables.Libraries);
            Adopt(ref x, area, LibraryTables);
            for (var library = own.Elements.First; library.IsFound; library.MoveNext())
                if (!staged.Find(NameTree.At(library)).IsFound) Libraries.Add(ref x, NameTree.At(library), library.Value);
            return;
        }

        // A function may move from one library to another, so all old libraries are removed before any new one is added.
        for (var library = staged.Elements.First; library.IsFound; library.MoveNext())
            Libraries.Remove(ref x, NameTree.At(library));
        for (var library = staged.Elements.First; library.IsFound; library.MoveNext())
            Libraries.Add(ref x, NameTree.At(library), library.Value);
    }

    private static void Adopt(ref Execution x, StagingArea area, SystemTable[] tables)
    {
        foreach (var table in tables) x.SetTable(table, area.GetTable(table));
    }

    /// <summary>Returns true if the store's tables are copied into the staged ones, and false for the other way.</summary>
    private static bool IsOwnCopied(in Execution x, StagingArea area, SystemTable[] tables)
    {
        var surplus = 0L;
        foreach (var table in tables) surplus += area.GetTable(table).Elements.Bytes - x.GetTable(table).Elements.Bytes;
        return x.Features.CopiesSmallerCode && surplus > 0;
    }

    /// <summary>
    /// Returns the most memory that the merge takes. Each insertion copies pages of the larger side, whose originals the area or a snapshot
    /// may still hold.
    /// </summary>
    private static long CopiedBytes(in Execution x, StagingArea area, SystemTable[] tables)
    {
        var (bytes, isOwnCopied) = (0L, IsOwnCopied(x, area, tables));
        foreach (var table in tables)
        {
            var (from, into) = isOwnCopied ? (x.GetTable(table), area.GetTable(table)) : (area.GetTable(table), x.GetTable(table));
            if (from.IsEmpty) continue;
            bytes += Tree.HeapBytesOf(from.Elements.Bytes + Math.Min(into.Elements.Bytes, from.Count * InsertionBytes));
        }

        return bytes;
    }
}
