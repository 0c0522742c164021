using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The hashes that store scripts and functions, in a database that clients cannot select. Snapshots include them and changes to them can be
/// rolled back, so a script that was loaded at one server can be called at any server, also after a restart.
/// </summary>
internal static class ScriptTables
{
    /// <summary>Maps SHA-1s to the sources from SCRIPT LOAD, until SCRIPT FLUSH.</summary>
    public static ReadOnlySpan<byte> Loaded => "loaded"u8;

    /// <summary>Maps SHA-1s to the sources from EVAL. When it is full, random ones are evicted.</summary>
    public static ReadOnlySpan<byte> Recent => "recent"u8;

    /// <summary>Exists while scripts have the long limit, see <see cref="ScriptLimit"/>.</summary>
    public static ReadOnlySpan<byte> LongLimit => "long"u8;

    /// <summary>Returns true for the names of <see cref="Loaded"/> and <see cref="Recent"/>.</summary>
    public static bool HoldsSources(ReadOnlySpan<byte> table) => table.SequenceEqual(Loaded) || table.SequenceEqual(Recent);

    /// <summary>Returns one of the hashes.</summary>
    public static HashValue GetScriptTable(this scoped in Execution x, scoped ReadOnlySpan<byte> name) =>
        HashValue.Of((x.State?.FindScriptTable(name) as CollectionItem)?.Elements ?? default, null, x.Now);

    /// <summary>Replaces one of the hashes.</summary>
    public static void SetScriptTable(this scoped ref Execution x, scoped ReadOnlySpan<byte> name, HashValue content)
    {
        x.Budget.ChargeBytes(Limits.ElementWriteBytes);
        x.Log.Databases.StoreScriptTable(name, content, x.Index, x.Now);
    }

    /// <summary>Replaces one of the hashes without a charge, for an entry with this index and timestamp.</summary>
    public static void StoreScriptTable(this Databases databases, ReadOnlySpan<byte> name, HashValue content, LogIndex index, long now)
    {
        var keyspace = databases.Open(Databases.ScriptDatabase);
        var target = keyspace.LookupForWrite(name, now);
        var lineage = new Lineage(target.Item, Limits.ElementWriteBytes);
        if (!content.IsEmpty)
            keyspace.Write(target, ItemType.Hash, content.Elements, null, index, Item.NoExpiry, isChange: false, lineage);
        else if (target.Item is not null)
            keyspace.Remove(target.Item);
    }

    /// <summary>Finds the source of a script.</summary>
    public static bool TryFindScript(this in Execution x, ScriptId id, out ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var cursor = x.GetScriptTable(Loaded).Find(name);
        if (!cursor.IsFound) cursor = x.GetScriptTable(Recent).Find(name);
        if (!cursor.IsFound && x.Shard is not null) cursor = x.GetScriptTable(DefinitionTables.Unshared).Find(name);
        source = cursor.IsFound ? cursor.Value : default;
        return cursor.IsFound;
    }

    /// <summary>Returns true if a table may take a script or library. From level 4 only <c>max-memory</c> limits them, like data.</summary>
    public static bool MayStoreScript(this in Execution x, HashValue table, int bytes) =>
        x.Rules.HasConfigurableLimits || (table.Count < Limits.ScriptsMax && table.Elements.Bytes + bytes <= Limits.ScriptsBytesMax);

    /// <summary>Stores a source from SCRIPT LOAD. Returns false if the limits do not allow it.</summary>
    public static bool TryLoad(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var loaded = x.GetScriptTable(Loaded);
        if (loaded.Find(name).IsFound) return true;
        if (!x.MayStoreScript(loaded, source.Length)) return false;
        if (x.Shard is { Id: > 0 })
        {
            x.LoadUnshared(name, source);
            return true;
        }

        x.RaiseDefinitionVersion();
        x.SetScriptTable(Loaded, loaded.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
        return true;
    }

    /// <summary>Caches a source from EVAL, unless it is already stored.</summary>
    public static void CacheScript(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        if (x.TryFindScript(id, out _)) return;
        var recent = x.GetScriptTable(Recent);
        var random = new DeterministicRandom(x.RandomSeed);
        var othersBytesMax = Limits.RecentScriptsBytesMax - source.Length;
        while (!recent.IsEmpty && (recent.Count >= Limits.RecentScriptsMax || recent.Elements.Bytes > othersBytesMax))
            recent = new HashValue(recent.Elements.At(random.NextBelow(recent.Count)).Remove(), default, x.Now);
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        x.SetScriptTable(Recent, recent.Put(name, source));
        x.Budget.ChargeBytes(source.Length);
    }
}
