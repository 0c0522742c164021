using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>
/// The statistics of a gateway, readable from any thread. The object outlives the gateway, and restarts from 0 with the next one.
/// </summary>
public sealed class GatewayFigures
{
    private volatile GatewayContext? _gateway;

    /// <summary>The current gateway; null before the first one starts.</summary>
    internal GatewayContext? Gateway => _gateway;

    /// <summary>The number of connected clients.</summary>
    public int Clients => _gateway?.Clients.Count ?? 0;

    /// <summary>The number of commands processed.</summary>
    public long Commands => _gateway?.Statistics.Commands ?? 0;

    /// <summary>The number of connections rejected by a connection limit.</summary>
    public long Rejections => _gateway?.Statistics.ConnectionsRejected ?? 0;

    /// <summary>The bytes held for clients: connections, requests, replies, messages, subscriptions and tables.</summary>
    public long HeldBytes => _gateway?.ClientMemory.Bytes ?? 0;

    internal int ClientsWaitingForMemory => _gateway?.ClientMemory.Reservations.Count ?? 0;

    internal long EvictedClients => _gateway?.Statistics.EvictedClients ?? 0;

    /// <summary>The keys that reads have found.</summary>
    internal long KeyspaceHits => _gateway?.Statistics.Hits ?? 0;

    internal long HeapBytes => _gateway?.Settings.Heap.HeapBytes ?? 0;

    /// <summary>The longest current step of the client loops.</summary>
    internal Stall Stall => new(WatchedThread.ClientLoop, _gateway?.Statistics.LoopBusyFor ?? TimeSpan.Zero);

    /// <summary>Returns the server-side latency of non-blocking data commands, for either writes or reads.</summary>
    public Histogram Times(bool ofWrites)
    {
        var latencies = new Histogram();
        foreach (var command in _gateway?.Statistics.Of(ofWrites ? CommandFlags.Write : CommandFlags.ReadOnly) ?? [])
            latencies.Add(command.Latencies);
        return latencies;
    }

    internal void Attach(GatewayContext gateway) => _gateway = gateway;
}
