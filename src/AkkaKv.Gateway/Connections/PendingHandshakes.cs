using System.Net.Sockets;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// The TLS handshakes in progress. They do not count as clients. At the limit the oldest is closed, so a flood of idle connections cannot
/// lock out real clients, whose handshakes take milliseconds. Used only on the gateway actor's thread.
/// </summary>
/// <param name="onCompleted">Called when a handshake succeeds or fails.</param>
internal sealed class PendingHandshakes(GatewaySettings settings, Action<PendingHandshake, IncomingClient?> onCompleted)
{
    private const int HandshakesMax = 1000;

    private readonly LinkedList<PendingHandshake> _all = new();

    /// <summary>Runs the CPU-intensive part of the handshakes.</summary>
    private readonly HandshakeScheduler _scheduler = HandshakeScheduler.ForThisMachine();

    public void Add(ClientLoop loop, Socket socket)
    {
        if (_all.Count == HandshakesMax)
            EndOldest();
        var handshake = new PendingHandshake(loop, socket, settings, _scheduler, onCompleted);
        _all.AddLast(handshake);
        handshake.Begin();
    }

    /// <summary>Removes a finished handshake. Returns false if it was already closed.</summary>
    public bool Remove(PendingHandshake handshake) => _all.Remove(handshake);

    /// <summary>Closes the handshakes that have exceeded the login timeout.</summary>
    public void EndExpired()
    {
        var now = settings.Time.GetMilliseconds();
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
        _all.RemoveFirst();
    }
}
