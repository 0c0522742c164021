using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The connections that wait for a condition. Each is added before it checks the condition once more. Thread-safe.</summary>
internal sealed class WaitingConnections
{
    private readonly HashSet<IClientConnection> _connections = [];

    public void Add(IClientConnection connection)
    {
        lock (_connections)
            _connections.Add(connection);
    }

    /// <summary>Wakes and removes all connections, after the condition may have changed.</summary>
    public void WakeAll()
    {
        lock (_connections)
        {
            foreach (var connection in _connections)
                connection.Signal(ClientSignals.Wake);
            _connections.Clear();
        }
    }
}
