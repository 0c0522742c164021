namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Brings the <see cref="ClientMemory"/> back within its limit, which falls as the data grows. The gateway does that periodically, and the
/// replica before it lets the data grow further. Thread-safe.
/// </summary>
internal sealed class MemorySweeper(GatewayContext gateway)
{
    private readonly TableCharge _compiledScripts = new(gateway.ClientMemory);

    /// <summary>Shrinks the tables that no longer fit, and then evicts clients. Returns true until these have freed their memory.</summary>
    public bool Sweep()
    {
        var engines = gateway.View.State.ReadingEngines;
        if (!_compiledScripts.HasRoomFor(engines.CachedBytes - _compiledScripts.Bytes))
            engines.Clear();
        _compiledScripts.Set(engines.CachedBytes);
        gateway.TrackedKeys?.Sweep();
        gateway.Cursors.Trim();
        gateway.SlowLog.Trim();
        gateway.ClientMemory.Sweep();
        return gateway.ClientMemory.Evictor.IsFreeing;
    }
}
