using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// What a loop waits with for its sockets. Each is known by a key of the caller's. Readiness is reported again and again until it is used
/// up, so nothing is lost by not looking at once. All but <see cref="Wake"/> is for the loop's thread.
/// </summary>
internal abstract class Poller : IDisposable
{
    /// <summary>Waits for a socket; <paramref name="interest"/> has bits of <see cref="NativeSocket"/>.</summary>
    public abstract void Add(Socket socket, ulong key, int interest);

    /// <summary>Waits for something else.</summary>
    public abstract void Change(Socket socket, ulong key, int interest);

    public abstract void Remove(Socket socket);

    /// <summary>Waits for at most so many milliseconds; for ever when there are fewer than none.</summary>
    /// <returns>How many events there are to look at.</returns>
    public abstract int Wait(int milliseconds);

    /// <summary>One of the events of the last wait.</summary>
    /// <param name="key">Whose it is.</param>
    /// <returns>What the socket is ready for.</returns>
    public abstract int GetEvent(int index, out ulong key);

    /// <summary>Ends the current wait, or the next one. Callable from any thread.</summary>
    /// <exception cref="ObjectDisposedException">Nobody waits any more.</exception>
    public abstract void Wake();

    public abstract void Dispose();
}
