using AkkaKv.Core;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Brings the <see cref="ClientMemory"/> back within its limit, which falls as the data grows. The gateway does that periodically, and the
/// replica before it lets the data grow further. Thread-safe.
/// </summary>
internal sealed class MemorySweeper(
    IReplicaView view, ClientMemory clientMemory, SlowLog slowLog, TrackedKeys trackedKeys, SearchService search)
{
    private readonly TableCharge _compiledScripts = new(clientMemory);

    /// <summary>Shrinks the tables that no longer fit, and then evicts clients. Returns true until these have freed their memory.</summary>
    public bool Sweep()
    {
        var engines = view.State.ReadingEngines;
        if (!_compiledScripts.HasRoomFor(engines.CachedBytes - _compiledScripts.Bytes))
            engines.Clear();
        _compiledScripts.Set(engines.CachedBytes);
        trackedKeys.Sweep();
        search.Cursors.Trim();
        slowLog.Trim();
        clientMemory.Sweep();
        return clientMemory.Evictor.IsFreeing;
    }
}
