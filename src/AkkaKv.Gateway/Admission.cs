using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Gateway;

/// <summary>Whom a gateway lets in when there are many. For the thread of its actor.</summary>
internal sealed class Admission(GatewayContext gateway)
{
    private const int NetworkBytes = 8;

    private readonly Dictionary<IPAddress, int> _connected = [];

    /// <summary>Those who had not said who they are when they came, the first first.</summary>
    private readonly LinkedList<ClientSession> _strangers = new();

    /// <summary>Lets a session leave that list as soon as it ends, wherever it is in the list.</summary>
    private readonly Dictionary<ClientSession, LinkedListNode<ClientSession>> _nodes = [];

    /// <summary>Why there is no room for one more; null when there is, for which the oldest stranger may have had to go.</summary>
    public string? Refusal(EndPoint? from)
    {
        if (gateway.Sessions.Count >= gateway.MaxClients && !TryMakeRoom())
            return "-ERR max number of clients reached\r\n";
        var max = gateway.Settings.MaxClientsPerAddress;
        return max > 0 && NetworkOf(from) is { } network && _connected.GetValueOrDefault(network) >= max
            ? "-ERR max number of clients of this address reached\r\n"
            : null;
    }

    /// <summary>One has come in.</summary>
    public void Add(ClientSession session)
    {
        if (gateway.Settings.MaxClientsPerAddress > 0 && NetworkOf(session.Client.Remote) is { } network)
            _connected[network] = _connected.GetValueOrDefault(network) + 1;
        if (IsStranger(session))
            _nodes[session] = _strangers.AddLast(session);
    }

    /// <summary>One has left.</summary>
    public void Remove(ClientSession session)
    {
        Unlist(session);
        if (NetworkOf(session.Client.Remote) is not { } network || !_connected.TryGetValue(network, out var count))
            return;
        if (count > 1)
            _connected[network] = count - 1;
        else
            _connected.Remove(network);
    }

    private void Unlist(ClientSession session)
    {
        if (_nodes.Remove(session, out var node))
            _strangers.Remove(node);
    }

    private static bool IsStranger(ClientSession session) => session.Client.User is null && !session.IsGone;

    /// <summary>A flood of those who say nothing keeps nobody out who knows a password.</summary>
    private bool TryMakeRoom()
    {
        while (_strangers.First?.Value is { } oldest)
        {
            Unlist(oldest);
            if (!IsStranger(oldest))
                continue;
            oldest.Abort();
            return true;
        }

        return false;
    }

    /// <summary>Whoever has one address of IPv6 has all of its network.</summary>
    private static IPAddress? NetworkOf(EndPoint? client)
    {
        var address = (client as IPEndPoint)?.Address;
        if (address is { IsIPv4MappedToIPv6: true })
            return address.MapToIPv4();
        if (address is not { AddressFamily: AddressFamily.InterNetworkV6 })
            return address;
        var network = address.GetAddressBytes();
        network.AsSpan(NetworkBytes).Clear();
        return new IPAddress(network);
    }
}
