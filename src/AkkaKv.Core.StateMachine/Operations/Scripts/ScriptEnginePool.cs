namespace AkkaKv.Core.Operations.Scripts;

/// <summary>A pool of engines for read-only scripts outside the log. Thread-safe.</summary>
internal sealed class ScriptEnginePool
{
    /// <summary>Usually more engines than there are event loops.</summary>
    private readonly ScriptEngine?[] _idle = new ScriptEngine?[4];

    /// <summary>The memory of the idle engines' compiled scripts.</summary>
    public long CachedBytes => _idle.Sum(static engine => engine?.Compiled.EstimateBytes() ?? 0);

    /// <summary>Drops the idle engines, whose scripts are compiled again when they are next needed.</summary>
    public void Clear() => Array.Clear(_idle);

    public ScriptEngine Rent()
    {
        foreach (ref var cell in _idle.AsSpan())
            if (Interlocked.Exchange(ref cell, null) is { } engine) return engine;
        return new ScriptEngine();
    }

    public void Return(ScriptEngine engine)
    {
        foreach (ref var cell in _idle.AsSpan())
            if (Interlocked.CompareExchange(ref cell, engine, null) is null) return;
    }
}
