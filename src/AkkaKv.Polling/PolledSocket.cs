using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// A plain socket that is polled by an event loop. It must be disposed on the loop's thread. Otherwise its descriptor could be reused for a
/// new connection while an event for the old one is still pending.
/// </summary>
internal sealed class PolledSocket : PolledConnection
{
    private readonly LoopMember _member;
    private readonly Socket _socket;
    private readonly bool _isNative;

    /// <param name="member">The member to notify. It must not have another socket registered.</param>
    /// <param name="socket">The socket; this object takes ownership.</param>
    /// <param name="interest">The events to wait for, as <see cref="NativeSocket"/> flags.</param>
    public PolledSocket(LoopMember member, Socket socket, int interest)
    {
        _member = member;
        _socket = socket;
        _isNative = member.Loop.IsNative;
        Descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        Interest = interest;
        if (!_isNative)
            socket.Blocking = false;
        member.Loop.Register(member, socket, interest);
    }

    /// <inheritdoc/>
    public override int Descriptor { get; }

    /// <inheritdoc/>
    public override PolledSocket Socket => this;

    /// <summary>True if the calls of <see cref="NativeSocket"/> apply to the <see cref="Descriptor"/>.</summary>
    public bool IsNative => _isNative;

    /// <inheritdoc cref="NativeSocket.LimitUnsent"/>
    public void LimitUnsent(int bytes) => NativeSocket.LimitUnsent(_socket, bytes);

    /// <inheritdoc/>
    public override int Receive(Span<byte> buffer) =>
        _isNative ? NativeSocket.Receive(Descriptor, buffer) : ResultOf(_socket.Receive(buffer, SocketFlags.None, out var error), error);

    /// <inheritdoc/>
    public override int Send(ReadOnlySpan<byte> bytes) =>
        _isNative ? NativeSocket.Send(Descriptor, bytes, IsCorked) : ResultOf(_socket.Send(bytes, SocketFlags.None, out var error), error);

    /// <inheritdoc/>
    public override void SetInterest(int interest)
    {
        if (Interest == interest)
            return;
        Interest = interest;
        _member.Loop.SetInterest(_member, _socket, interest);
    }

    /// <inheritdoc/>
    public override void ShutdownSend()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The peer has already disconnected.
        }
    }

    /// <summary>Takes the socket off the loop, which ends the use of this object. Returns a stream that owns the socket.</summary>
    public NetworkStream Detach()
    {
        _socket.Blocking = true;
        var stream = new NetworkStream(_socket, ownsSocket: true);
        _member.Loop.Unregister(_member, _socket);
        return stream;
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _member.Loop.Unregister(_member, _socket);
        _socket.Dispose();
    }

    /// <inheritdoc/>
    public override void Reset()
    {
        _member.Loop.Unregister(_member, _socket);
        _socket.Close(timeout: 0);
    }

    private static int ResultOf(int count, SocketError error) =>
        error == SocketError.Success ? count : error == SocketError.WouldBlock ? NativeSocket.WouldBlock : NativeSocket.Broken;
}
