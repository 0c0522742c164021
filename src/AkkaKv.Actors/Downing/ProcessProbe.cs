using System.Net.Sockets;
using Akka.Actor;

namespace AkkaKv.Actors;

/// <summary>Determines whether a process is listening at an address.</summary>
internal interface IProcessProbe
{
    /// <summary>Returns true if the host refuses connections to the address, and false if that is not certain.</summary>
    Task<bool> IsGoneAsync(Address address);

    /// <summary>Returns true if a process accepts connections at the address, and false if that is not certain.</summary>
    Task<bool> IsListeningAsync(Address address);
}

/// <summary>
/// Probes with TCP connections. After a process exits, its kernel refuses new connections immediately. A frozen process keeps its port open
/// and a partition causes a timeout, so neither counts as gone. Two refusals are required, because one may come from a process that is just
/// starting.
/// </summary>
internal sealed class ProcessProbe : IProcessProbe
{
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc/>
    public async Task<bool> IsGoneAsync(Address address)
    {
        if (await ConnectAsync(address).ConfigureAwait(false) != SocketError.ConnectionRefused)
            return false;

        await Task.Delay(ConfirmationDelay).ConfigureAwait(false);
        return await ConnectAsync(address).ConfigureAwait(false) == SocketError.ConnectionRefused;
    }

    /// <inheritdoc/>
    public async Task<bool> IsListeningAsync(Address address) =>
        await ConnectAsync(address).ConfigureAwait(false) == SocketError.Success;

    private static async Task<SocketError> ConnectAsync(Address address)
    {
        if (address is not { Host: { } host, Port: { } port })
            return SocketError.AddressNotAvailable;

        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var timeout = new CancellationTokenSource(ConnectTimeout);
        try
        {
            await socket.ConnectAsync(host, port, timeout.Token).ConfigureAwait(false);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (OperationCanceledException)
        {
            return SocketError.TimedOut;
        }
    }
}
