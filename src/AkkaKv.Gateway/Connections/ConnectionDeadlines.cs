using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// How long a connection waits for its client: to authenticate, to send a request, and to read replies. Used only on the loop's thread,
/// except for <see cref="IsDue"/>.
/// </summary>
internal sealed class ConnectionDeadlines(GatewayContext gateway, Authentication authentication)
{
    private long _deadline = Deadline.Never;

    /// <summary>The <see cref="RequestCursor.Position"/> of the last partial request, and when its first bytes arrived.</summary>
    private (long Position, long Began) _partialRequest = (-1, 0);

    /// <summary>Returns true if the connection should call <see cref="IsExceeded"/>. Callable from any thread.</summary>
    public bool IsDue(long now) => now >= Volatile.Read(ref _deadline);

    /// <summary>Returns true if the client must be disconnected.</summary>
    /// <param name="isWaitingForClient">False if the server is busy with a command, so that only the login deadline applies.</param>
    public bool IsExceeded(long now, bool isWaitingForClient) => (isWaitingForClient && IsDue(now)) || now >= authentication.LoginDeadline;

    /// <summary>Starts the wait for a new request.</summary>
    /// <param name="mayIdle">True for a client without an idle timeout, such as a subscriber.</param>
    public void AwaitRequest(long now, bool mayIdle) => Set(Deadline.OfTimeout(now, mayIdle ? 0 : gateway.IdleTimeoutMilliseconds));

    /// <summary>Starts the wait for the rest of a request. It runs from the first byte, so a trickle of bytes does not extend it.</summary>
    public void AwaitRestOfRequest(long now, long position)
    {
        if (position != _partialRequest.Position)
            _partialRequest = (position, now);
        Set(Deadline.After(_partialRequest.Began, gateway.Settings.RequestDeadline));
    }

    /// <summary>Starts the wait for the client to read replies.</summary>
    public void AwaitSend(long now) => Set(Deadline.After(now, gateway.Settings.OutputDeadline));

    public void Clear() => Volatile.Write(ref _deadline, Deadline.Never);

    private void Set(long deadline) => Volatile.Write(ref _deadline, Math.Min(deadline, authentication.LoginDeadline));
}
