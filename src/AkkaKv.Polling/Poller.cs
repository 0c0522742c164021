using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// Waits for readiness on many sockets, each identified by a key that the caller chooses. Readiness is level-triggered, so an event that is
/// not handled is reported again. All methods except <see cref="Wake"/> must be called on the loop's thread.
/// </summary>
internal abstract class Poller : IDisposable
{
    /// <summary>Starts polling a socket for the <see cref="NativeSocket"/> flags in <paramref name="interest"/>.</summary>
    public abstract void Add(Socket socket, ulong key, int interest);

    /// <summary>Changes the events that are polled for a socket.</summary>
    public abstract void Change(Socket socket, ulong key, int interest);

    public abstract void Remove(Socket socket);

    /// <summary>Waits for events, indefinitely if <paramref name="milliseconds"/> is negative.</summary>
    /// <returns>The number of events.</returns>
    public abstract int Wait(int milliseconds);

    /// <summary>Returns an event from the last wait.</summary>
    /// <param name="key">The socket's key.</param>
    /// <returns>The ready events, as <see cref="NativeSocket"/> flags.</returns>
    public abstract int GetEvent(int index, out ulong key);

    /// <summary>Interrupts the current wait, or the next one. Callable from any thread.</summary>
    /// <exception cref="ObjectDisposedException">The poller has been disposed.</exception>
    public abstract void Wake();

    public abstract void Dispose();
}
