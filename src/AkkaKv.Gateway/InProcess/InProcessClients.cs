using AkkaKv.Core.Access;
using AkkaKv.Gateway.Connections;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.InProcess;

/// <summary>
/// The connections of the application that embeds the server. They need no password and are exempt from the connection limits. They are
/// not drained either, because the application still needs the store while it shuts down, for example to release its locks. Used only on
/// the gateway actor's thread.
/// </summary>
internal sealed class InProcessClients(ClientRegistry clients, Func<ClientLoop, IncomingClient, ClientConnection> connect)
{
    /// <summary>The name of these connections and of their user in CLIENT LIST.</summary>
    private const string Name = "in-process";

    private static readonly User Application = UserList.Open.Find(User.DefaultName)! with { Name = Name };

    private readonly Dictionary<long, ClientConnection> _connections = [];

    public void Add(ClientLoop loop, InProcessTransport transport)
    {
        var connection = connect(loop, new IncomingClient(null, null, transport.Attach));
        var client = connection.Client;
        client.Name = Name;
        client.MayCrossSlots = true;
        client.Authentication.LogInPermanently(Application);
        _connections[client.Id] = connection;
        clients.Add(client);
        connection.Begin();
    }

    /// <summary>Forgets a connection that has ended. Does nothing for the ID of a TCP client.</summary>
    public void Remove(long clientId) => _connections.Remove(clientId);

    /// <inheritdoc cref="ClientConnection.Sweep"/>
    public void Sweep(long now)
    {
        foreach (var connection in _connections.Values)
            connection.Sweep(now);
    }

    public void AbortAll()
    {
        foreach (var connection in _connections.Values)
            connection.Signal(ClientSignals.Abort);
    }
}
