using System.Net;
using System.Net.Sockets;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Connections;

/// <summary>Enforces the connection limits, in total and per address. Used only on the gateway actor's thread.</summary>
internal sealed class AdmissionControl(ClientRegistry clients, ClientMemory memory, RuntimeSettings settings, int clientsPerAddressMax)
{
    public const string TooManyClients = "-ERR max number of clients reached\r\n";

    private const int IPv6PrefixBytes = 8;

    private readonly Dictionary<IPAddress, int> _connected = [];

    /// <summary>The clients that were unauthenticated when they connected, oldest first.</summary>
    private readonly LinkedList<ClientState> _unauthenticated = new();

    /// <summary>Each client's node in <see cref="_unauthenticated"/>, so that it can be removed in constant time when it ends.</summary>
    private readonly Dictionary<ClientState, LinkedListNode<ClientState>> _nodes = [];

    /// <summary>
    /// Returns the error for a connection that exceeds a limit, or null to admit it. May disconnect the oldest unauthenticated client to
    /// free a connection.
    /// </summary>
    public string? CheckLimits(EndPoint? from)
    {
        if (clients.RemoteCount >= settings.MaxClients && !TryEvictUnauthenticated())
            return TooManyClients;
        if (!memory.HasRoomForConnection && !TryEvictUnauthenticated())
            return $"-ERR max number of clients reached: they fill the {memory.Limit} bytes that this server has for clients\r\n";
        return clientsPerAddressMax > 0 && NetworkOf(from) is { } network && _connected.GetValueOrDefault(network) >= clientsPerAddressMax
            ? "-ERR max number of clients from this address reached\r\n"
            : null;
    }

    /// <summary>Registers an admitted client.</summary>
    public void Add(ClientState client)
    {
        if (clientsPerAddressMax > 0 && NetworkOf(client.Remote) is { } network)
            _connected[network] = _connected.GetValueOrDefault(network) + 1;
        if (IsUnauthenticated(client))
            _nodes[client] = _unauthenticated.AddLast(client);

        // Like a table, those without a login may take a quarter of the memory.
        while (_unauthenticated.Count > Math.Max(1, memory.Limit / 4 / ClientConnection.ObjectBytes))
            TryEvictOldest();
    }

    /// <summary>Unregisters a client that has ended.</summary>
    public void Remove(ClientState client)
    {
        RemoveUnauthenticated(client);
        if (NetworkOf(client.Remote) is not { } network || !_connected.TryGetValue(network, out var count))
            return;
        if (count > 1)
            _connected[network] = count - 1;
        else
            _connected.Remove(network);
    }

    private void RemoveUnauthenticated(ClientState client)
    {
        if (_nodes.Remove(client, out var node))
            _unauthenticated.Remove(node);
    }

    private static bool IsUnauthenticated(ClientState client) => client.User is null && !client.Connection.IsDisconnected;

    /// <summary>
    /// Disconnects the oldest unauthenticated client, so that a flood of idle connections cannot lock out clients that have a password.
    /// </summary>
    private bool TryEvictUnauthenticated()
    {
        while (_unauthenticated.Count > 0)
        {
            if (TryEvictOldest())
                return true;
        }

        return false;
    }

    /// <summary>Takes the oldest client from the list, and disconnects it unless it has logged in or left.</summary>
    private bool TryEvictOldest()
    {
        var oldest = _unauthenticated.First!.Value;
        RemoveUnauthenticated(oldest);
        if (!IsUnauthenticated(oldest))
            return false;
        oldest.Abort();
        return true;
    }

    /// <summary>
    /// Returns the address that the per-address limit counts. For IPv6 that is the /64 network, because one host usually owns all of it.
    /// </summary>
    private static IPAddress? NetworkOf(EndPoint? client)
    {
        var address = (client as IPEndPoint)?.Address;
        if (address is { IsIPv4MappedToIPv6: true })
            return address.MapToIPv4();
        if (address is not { AddressFamily: AddressFamily.InterNetworkV6 })
            return address;
        var network = address.GetAddressBytes();
        network.AsSpan(IPv6PrefixBytes).Clear();
        return new IPAddress(network);
    }
}
