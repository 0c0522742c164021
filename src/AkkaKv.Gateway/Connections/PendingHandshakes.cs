using System.Net.Sockets;
using AkkaKv.Gateway.Memory;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// The TLS handshakes in progress. They do not count as clients. At the limit the oldest is closed, so a flood of idle connections cannot
/// lock out real clients, whose handshakes take milliseconds. Used only on the gateway actor's thread.
/// </summary>
/// <param name="onCompleted">Called when a handshake succeeds or fails.</param>
internal sealed class PendingHandshakes(
    GatewaySettings settings, ClientMemory memory, Action<PendingHandshake, IncomingClient?> onCompleted)
{
    private const int HandshakesMax = 1000;

    /// <summary>The memory of a handshake whose client has sent half of a record.</summary>
    private const int HandshakeBytes = 12 * 1024;

    private readonly TableCharge _charge = new(memory, HandshakesMax * HandshakeBytes);
    private readonly LinkedList<PendingHandshake> _all = new();

    /// <summary>Runs the CPU-intensive part of the handshakes.</summary>
    private readonly HandshakeScheduler _scheduler = HandshakeScheduler.ForThisMachine();

    /// <param name="clients">The number of connected clients. Handshakes may use the file descriptors that these leave.</param>
    public void Add(ClientLoop loop, Socket socket, long clients)
    {
        var descriptors = OpenFileLimit.ClientsMax - clients + OpenFileLimit.SpareConnections;
        while (_all.Count > 0 && (_all.Count >= descriptors || !_charge.HasRoomFor(HandshakeBytes)))
            EndOldest();
        var handshake = new PendingHandshake(loop, socket, settings, _scheduler, onCompleted);
        _all.AddLast(handshake);
        _charge.Add(HandshakeBytes);
        handshake.Begin();
    }

    /// <summary>Removes a finished handshake. Returns false if it was already closed.</summary>
    public bool Remove(PendingHandshake handshake)
    {
        var isPending = _all.Remove(handshake);
        _charge.Add(isPending ? -HandshakeBytes : 0);
        return isPending;
    }

    /// <summary>Closes the handshakes that have exceeded the login timeout.</summary>
    public void EndExpired()
    {
        var now = settings.Now;
        while (_all.First is { } oldest && now - oldest.Value.AcceptedAt > settings.LoginDeadline.TotalMilliseconds)
            EndOldest();
    }

    public void EndAll()
    {
        while (_all.Count > 0)
            EndOldest();
    }

    private void EndOldest()
    {
        _all.First!.Value.End();
        Remove(_all.First.Value);
    }
}
