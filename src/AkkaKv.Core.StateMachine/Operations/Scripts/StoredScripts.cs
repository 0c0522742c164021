using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// Stores scripts in the <see cref="SystemTables"/>, so that one that was loaded at one server can be called at any, also after a restart.
/// </summary>
internal static class StoredScripts
{
    /// <summary>Finds the source of a script.</summary>
    public static bool TryFindScript(this in Execution x, ScriptId id, out ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var cursor = x.GetTable(SystemTables.LoadedScripts).Find(name);
        if (!cursor.IsFound) cursor = x.GetTable(SystemTables.RecentScripts).Find(name);
        if (!cursor.IsFound && x.Shard is not null) cursor = x.GetTable(SystemTables.UnsharedScripts).Find(name);
        source = cursor.IsFound ? cursor.Value : default;
        return cursor.IsFound;
    }

    /// <summary>Returns true if a table may take a script or library. From level 4 only <c>max-memory</c> limits them, like data.</summary>
    public static bool MayStoreScript(this in Execution x, HashValue table, int bytes) =>
        x.Features.HasConfigurableLimits || (table.Count < Limits.ScriptsMax && table.Elements.Bytes + bytes <= Limits.ScriptsBytesMax);

    /// <summary>Stores a source from SCRIPT LOAD. Returns false if the limits do not allow it.</summary>
    public static bool TryLoad(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var loaded = x.GetTable(SystemTables.LoadedScripts);
        if (loaded.Find(name).IsFound) return true;
        if (!x.MayStoreScript(loaded, source.Length)) return false;
        if (x.Shard is { Id: > 0 })
        {
            x.LoadUnshared(name, source);
            return true;
        }

        x.RaiseDefinitionVersion();
        x.SetTable(SystemTables.LoadedScripts, loaded.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
        return true;
    }

    /// <summary>Caches a source from EVAL, unless it is already stored.</summary>
    public static void CacheScript(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        if (x.TryFindScript(id, out _)) return;
        var recent = x.GetTable(SystemTables.RecentScripts);
        var random = new DeterministicRandom(x.RandomSeed);
        var othersBytesMax = Limits.RecentScriptsBytesMax - source.Length;
        while (!recent.IsEmpty && (recent.Count >= Limits.RecentScriptsMax || recent.Elements.Bytes > othersBytesMax))
            recent = new HashValue(recent.Elements.At(random.NextBelow(recent.Count)).Remove(), default, x.Now);
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        x.SetTable(SystemTables.RecentScripts, recent.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
    }
}
