using AkkaKv.Gateway.Pipelining;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// The connections of one event loop that received input in the current round. They advance together: first their keys are prefetched, then
/// all commands are executed, then all replies are sent. A reply wakes its client, which costs more than a GET if the client runs on
/// another core of a virtual machine; sent together, the replies wake a client with several connections only once. Used only on the loop's
/// thread.
/// </summary>
internal sealed class ConnectionBatch(Lookahead lookahead)
{
    /// <summary>The maximum batch size. Each connection holds its buffers meanwhile, and the first reply waits for the last.</summary>
    public const int ConnectionsMax = 32;

    private readonly List<ClientConnection> _connections = new(ConnectionsMax);

    /// <summary>Adds a connection. The batch runs before the loop makes any other call to that connection.</summary>
    public void Add(ClientConnection connection)
    {
        _connections.Add(connection);
        if (_connections.Count == ConnectionsMax)
            Run();
    }

    /// <summary>Runs all connections of the batch and empties it.</summary>
    public void Run()
    {
        if (_connections.Count > 1)
        {
            ForEach(static connection => connection.ScanAhead());
            lookahead.Fetch(_connections[0].State);
            ForEach(static connection => connection.RunInBatch(holdsReplies: true));
        }

        ForEach(static connection => connection.RunInBatch(holdsReplies: false));
        _connections.Clear();
    }

    private void ForEach(Action<ClientConnection> step)
    {
        foreach (var connection in _connections)
        {
            try
            {
                step(connection);
            }
            catch (Exception failure)
            {
                connection.OnFailure(failure); // The failure ends only this connection.
            }
        }
    }
}
