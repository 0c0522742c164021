using System.IO.Hashing;
using AkkaKv.Lua;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>A compiled script or function library, or its compile error.</summary>
internal sealed class CompiledScript
{
    private readonly byte[] _source;

    public CompiledScript(ReadOnlySpan<byte> source, bool isLibrary)
    {
        _source = source.ToArray();
        Id = ScriptId.Of(source);
        IsLibrary = isLibrary;
        Shebang = Shebang.Read(source, isLibrary);
        Error = Shebang.Error;
        if (Error is not null) return;
        try
        {
            Lua = LuaScript.Compile(source[Shebang.Length..], Name);
        }
        catch (LuaException error)
        {
            Error = $"ERR Error compiling {(isLibrary ? "function" : "script (new function)")}: {error.Message}";
        }
    }

    public ScriptId Id { get; }

    public bool IsLibrary { get; }

    /// <summary>The chunk name that errors show.</summary>
    public string Name => IsLibrary ? "user_function" : "user_script";

    public Shebang Shebang { get; }

    /// <summary>The compiled code; null if there is an <see cref="Error"/>.</summary>
    public LuaScript? Lua { get; }

    public string? Error { get; }

    public int Length => _source.Length;

    /// <summary>The last entry that was charged for compiling the script.</summary>
    public LogIndex ChargedEntry { get; set; }

    public bool IsOf(ReadOnlySpan<byte> source, bool isLibrary) => isLibrary == IsLibrary && source.SequenceEqual(_source);
}

/// <summary>
/// A cache of compiled scripts. Its contents differ between replicas and must not affect results. Each entry is therefore charged once for
/// compiling every script that it runs, and nothing is evicted during an entry.
/// </summary>
internal sealed class ScriptCache
{
    /// <summary>The memory of the compiled scripts that the cache retains, which is that of 4 MiB of source.</summary>
    private const int BytesMax = 64 * 1024 * 1024;

    /// <summary>On a small heap, the cache retains at most a command's memory divided by this number.</summary>
    private const int HeapDivisor = 4;

    /// <summary>The memory for each byte of a source while it is compiled, and afterwards.</summary>
    private const int CompilingBytes = 96, CompiledBytes = 16;

    /// <summary>The limit for each engine outside the log, of which there are several.</summary>
    private const int ReadOnlyBytesMax = 256 * 1024;

    /// <summary>The longest source that is compiled on an event loop: about 100 microseconds.</summary>
    private const int InlineBytesMax = 4 * 1024;

    /// <summary>The cost of compiling one byte, see <see cref="Limits.ElementWorkBytes"/>.</summary>
    private const int WorkPerSourceByte = 16;

    /// <summary>Each call hashes and compares its whole source, also if it only names the script or a function.</summary>
    private const int SourceBytesPerLookupWork = 8;

    /// <summary>The scripts by a fast hash of their source. After a collision, the later script is cached.</summary>
    private readonly Dictionary<ulong, CompiledScript> _scripts = [];
    private long _bytes;

    /// <summary>Returns the compiled script. Returns null after an error reply, or if the command is refused or deferred.</summary>
    public CompiledScript? Open(ref Execution x, scoped ReadOnlySpan<byte> source, bool isLibrary = false)
    {
        if (source.Length > Limits.OrdinaryScriptBytesMax && !TryAdmitLong(ref x, source.Length)) return null;
        if (!x.IsInLog && _bytes > ReadOnlyBytesMax) Clear();
        if (!x.Budget.TryFit((long)CompilingBytes * source.Length)) return null;
        if (x.Features.ChargesAllWork) x.Budget.ChargeBytes(source.Length / SourceBytesPerLookupWork);
        var hash = XxHash3.HashToUInt64(source);
        if (!_scripts.TryGetValue(hash, out var script) || !script.IsOf(source, isLibrary))
        {
            x.IsDeferred |= !x.IsInLog && source.Length > InlineBytesMax;
            if (x.IsDeferred) return null;
            _bytes += source.Length - (script?.Length ?? 0);
            _scripts[hash] = script = new CompiledScript(source, isLibrary);
        }

        if (script.ChargedEntry != x.Index)
        {
            x.Budget.ChargeBytes((long)source.Length * WorkPerSourceByte);
            if (x.IsInLog && x.Features.ChargesTemporaryMemory) x.Log.Databases.UndoLog.Reserve((long)CompiledBytes * source.Length);
        }

        script.ChargedEntry = x.Index;
        if (script.Error is null) return script;
        x.Reply.Error(script.Error);
        return null;
    }

    /// <summary>Empties the cache between two entries if it is too large.</summary>
    public void Trim(long commandMemoryMax)
    {
        if (EstimateBytes() > Math.Min(BytesMax, commandMemoryMax / HeapDivisor)) Clear();
    }

    /// <summary>
    /// Admits a long source only in a large command, whether or not it is cached. A staging area admits every valid one, because a backup
    /// must be restorable.
    /// </summary>
    private static bool TryAdmitLong(ref Execution x, int bytes)
    {
        if (!x.IsInLog) x.IsDeferred = true;
        else if (x.Log.IsStaged) return true;
        else if (!x.Budget.IsLarge) x.Budget.RefuseAsTooLarge();
        else return x.Budget.TryAdmit(elements: 0, (long)bytes * Limits.MemoryPerToken);
        return false;
    }

    /// <summary>Estimates the memory of the compiled scripts. Even the shortest takes about a kilobyte.</summary>
    public long EstimateBytes() => (CompiledBytes * _bytes) + (1024L * _scripts.Count);

    private void Clear()
    {
        _scripts.Clear();
        _bytes = 0;
    }
}
