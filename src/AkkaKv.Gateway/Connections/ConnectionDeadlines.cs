using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// How long a connection waits for its client: to authenticate, to send a request, and to read replies. By default an authenticated client
/// may take any time, as in Redis. Used only on the loop's thread, except where a member says otherwise.
/// </summary>
internal sealed class ConnectionDeadlines(GatewaySettings settings, RuntimeSettings runtime, ClientState client)
{
    private long _deadline = Deadline.Never;

    /// <summary>When the client became idle. The timeout is added at each check, because CONFIG SET may change it meanwhile.</summary>
    private long _idleSince = Deadline.Never;

    /// <summary>The <see cref="RequestCursor.Position"/> of the last partial request, and when its first bytes arrived.</summary>
    private (long Position, long Began) _partialRequest = (-1, 0);

    /// <summary>Since when every sweep has found the client's output at its soft limit.</summary>
    private long? _atSoftLimitSince;

    /// <summary>Returns true if the connection should call <see cref="IsExceeded"/>. Callable from any thread.</summary>
    public bool IsDue(long now) =>
        now >= Volatile.Read(ref _deadline) || now >= Deadline.OfTimeout(Volatile.Read(ref _idleSince), runtime.IdleTimeoutMilliseconds);

    /// <summary>Returns true if the client must be disconnected.</summary>
    /// <param name="isWaitingForClient">False if the server is busy with a command, so that only the login deadline applies.</param>
    public bool IsExceeded(long now, bool isWaitingForClient) =>
        (isWaitingForClient && IsDue(now)) || now >= client.Authentication.LoginDeadline;

    /// <summary>Returns true if the client's output has been at its soft limit for too long. Only the periodic sweep calls this.</summary>
    public bool HasOutlastedSoftLimit(long now)
    {
        var limit = client.OutputLimit;
        _atSoftLimitSince = limit.SoftBytes > 0 && client.PendingOutputBytes >= limit.SoftBytes ? _atSoftLimitSince ?? now : null;
        return now - _atSoftLimitSince > 1000L * limit.SoftSeconds;
    }

    /// <summary>Starts the wait for a new request.</summary>
    public void AwaitRequest(long now) => Set(now, Deadline.Never);

    /// <summary>Starts the wait for the rest of a request. It runs from the first byte, so a trickle of bytes does not extend it.</summary>
    public void AwaitRestOfRequest(long now, long position)
    {
        if (position != _partialRequest.Position)
            _partialRequest = (position, now);
        var configured = Deadline.OfTimeout(_partialRequest.Began, (long)settings.RequestDeadline.TotalMilliseconds);
        Set(now, Math.Min(configured, DeadlineIfUnauthenticated(_partialRequest.Began)));
    }

    /// <summary>Starts the wait for the client to read replies, or restarts it after the client has read or sent something.</summary>
    public void AwaitSend(long now) => Set(now, DeadlineIfUnauthenticated(client.Memory.LastProgressAt));

    private long DeadlineIfUnauthenticated(long began) =>
        client.User is null ? Deadline.After(began, settings.UnauthenticatedDeadline) : Deadline.Never;

    /// <summary>Sets a deadline, or that of the login if it is earlier, and restarts the idle time. Subscribers are never idle.</summary>
    private void Set(long now, long deadline)
    {
        Volatile.Write(ref _idleSince, client.IsSubscriberOrMonitor ? Deadline.Never : now);
        Volatile.Write(ref _deadline, Math.Min(deadline, client.Authentication.LoginDeadline));
    }
}
