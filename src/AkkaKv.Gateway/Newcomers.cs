using System.Net.Sockets;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// The TLS handshakes in progress. They do not count as clients. At the limit the oldest is closed, so a flood of idle connections cannot
/// lock out real clients, whose handshakes take milliseconds. Used only on the gateway actor's thread.
/// </summary>
/// <param name="gateway">The owning gateway.</param>
/// <param name="greeted">Called when a handshake succeeds or fails.</param>
internal sealed class Newcomers(GatewayContext gateway, Action<Newcomer, Caller?> greeted)
{
    private const int Max = 1000;

    private readonly LinkedList<Newcomer> _all = new();

    public void Add(ClientLoop loop, Socket socket)
    {
        if (_all.Count == Max)
            EndOldest();
        var newcomer = new Newcomer(loop, socket, gateway, greeted);
        _all.AddLast(newcomer);
        newcomer.Begin();
    }

    /// <summary>Removes a finished handshake. Returns false if it was already closed.</summary>
    public bool Remove(Newcomer newcomer) => _all.Remove(newcomer);

    /// <summary>Closes the handshakes that have exceeded the login timeout.</summary>
    public void EndLate()
    {
        while (_all.First is { } oldest && EventLoop.Clock - oldest.Value.Since > gateway.Settings.LoginDeadline.TotalMilliseconds)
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
