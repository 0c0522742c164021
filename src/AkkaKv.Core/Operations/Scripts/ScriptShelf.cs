using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The hashes in which scripts are kept. All replicas have the same, for good: what was loaded at one server can be called at any, also
/// after a restart.
/// </summary>
internal static class ScriptShelf
{
    /// <summary>Sources that clients have loaded, by the hash of each: until SCRIPT FLUSH.</summary>
    public static ReadOnlySpan<byte> Loaded => "loaded"u8;

    /// <summary>The same for sources that came with EVAL. The more of them there are, the sooner one makes room for others.</summary>
    public static ReadOnlySpan<byte> Recent => "recent"u8;

    /// <summary>Is there while scripts have the long limit, see <see cref="ScriptLimit"/>.</summary>
    public static ReadOnlySpan<byte> LongLimit => "long"u8;

    /// <summary>The source of a script; false when there is none.</summary>
    public static bool TryFindScript(this in Execution x, ScriptId id, out ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var place = x.OnShelf(Loaded).Find(name);
        if (!place.IsFound) place = x.OnShelf(Recent).Find(name);
        source = place.IsFound ? place.Value : default;
        return place.IsFound;
    }

    /// <summary>Keeps a source that was loaded; false when there is no room for it.</summary>
    public static bool TryLoad(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        var loaded = x.OnShelf(Loaded);
        if (loaded.Find(name).IsFound) return true;
        if (loaded.Elements.Bytes + source.Length > Limits.ScriptsBytesMax || loaded.Count >= Limits.ScriptsMax) return false;
        x.PutOnShelf(Loaded, loaded.Put(name, source));
        x.Spend(source.Length);
        return true;
    }

    /// <summary>Keeps a source that a client has just sent, if it is not there yet.</summary>
    public static void Remember(this ref Execution x, ScriptId id, scoped ReadOnlySpan<byte> source)
    {
        if (x.TryFindScript(id, out _)) return;
        var recent = x.OnShelf(Recent);
        var chances = new Chances(x.Chance);
        while (recent.Count >= Limits.RecentScriptsMax || recent.Elements.Bytes + source.Length > Limits.RecentScriptsBytesMax)
            recent = new HashValue(recent.Elements.At(chances.Below(recent.Count)).Remove(), default, x.Now);
        Span<byte> name = stackalloc byte[ScriptId.Length];
        id.CopyTo(name);
        x.PutOnShelf(Recent, recent.Put(name, source));
        x.Spend(source.Length);
    }
}
