namespace AkkaKv.Polling;

/// <summary>
/// A non-blocking connection that belongs to a <see cref="LoopMember"/>. All methods must be called on the loop's thread. Readiness is
/// level-triggered: <see cref="LoopMember.OnReady"/> is called for as long as the connection stays ready.
/// </summary>
internal abstract class PolledConnection : IDisposable
{
    /// <summary>The events that the member is waiting for, as <see cref="NativeSocket"/> flags. Readable from any thread.</summary>
    public int Interest { get; protected set; }

    /// <summary>When set, the kernel may briefly delay sent data (MSG_MORE), so that the last bytes and the FIN arrive together.</summary>
    public bool IsCorked { get; set; }

    /// <summary>The socket's file descriptor.</summary>
    public abstract int Descriptor { get; }

    /// <summary>The socket that carries the connection; null for one in memory.</summary>
    public virtual PolledSocket? Socket => null;

    /// <summary>The memory of output that was accepted, but that the socket has not taken yet. Readable from any thread.</summary>
    public virtual int BufferedBytes => 0;

    /// <summary>Reads the available bytes.</summary>
    /// <returns>
    /// The number of bytes, 0 at the end of the stream, <see cref="NativeSocket.WouldBlock"/> or <see cref="NativeSocket.Broken"/>.
    /// </returns>
    public abstract int Receive(Span<byte> buffer);

    /// <summary>Sends as many bytes as fit in the send buffer.</summary>
    /// <returns>The number of bytes, <see cref="NativeSocket.WouldBlock"/> or <see cref="NativeSocket.Broken"/>.</returns>
    public abstract int Send(ReadOnlySpan<byte> bytes);

    /// <summary>Changes <see cref="Interest"/>.</summary>
    public abstract void SetInterest(int interest);

    /// <summary>Half-closes the connection, so that the peer reads the end of the stream.</summary>
    public abstract void ShutdownSend();

    /// <summary>Closes the connection. Data that was already sent is still delivered.</summary>
    public abstract void Dispose();

    /// <summary>Closes the connection, and drops the output that has not been delivered, so that its memory is free at once.</summary>
    public virtual void Reset() => Dispose();
}
