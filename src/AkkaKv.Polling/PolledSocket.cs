using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// A socket for which a loop waits. It must be disposed of on the loop's thread, too: elsewhere the number of its descriptor could be given
/// to a new connection while an event of the old one is still to be looked at.
/// </summary>
public sealed class PolledSocket : PolledConnection
{
    private readonly LoopMember _member;
    private readonly Socket _socket;
    private readonly bool _isNative;

    /// <param name="member">Whom the loop tells what the socket is ready for. It has no other socket at the time.</param>
    /// <param name="socket">It is this one's from now on.</param>
    /// <param name="interest">What the member waits for; bits of <see cref="NativeSocket"/>.</param>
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
            // A peer that is gone need not be told.
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _member.Loop.Unregister(_member, _socket);
        _socket.Dispose();
    }

    private static int ResultOf(int count, SocketError error) =>
        error == SocketError.Success ? count : error == SocketError.WouldBlock ? NativeSocket.WouldBlock : NativeSocket.Broken;
}
