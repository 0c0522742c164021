using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Sessions;

/// <summary>A client's connection, as commands and other clients see it. Callable from any thread.</summary>
internal interface IClientConnection
{
    /// <summary>True if the connection is closed or is being aborted.</summary>
    bool IsDisconnected { get; }

    ConnectionStatus Status { get; }

    /// <summary>The memory that the client's processor does not see: input that was read ahead, and replies that were set aside.</summary>
    long BacklogBytes { get; }

    /// <summary>Notifies the connection, which reacts later on its own thread.</summary>
    void Signal(ClientSignals signals);
}

/// <summary>The notifications that any thread may send to a connection.</summary>
[Flags]
internal enum ClientSignals
{
    None = 0,

    /// <summary>The connection may start to serve its client.</summary>
    Begin = 1 << 0,

    /// <summary>The replica has replied, a permit was granted, or the work on the thread pool is done.</summary>
    Resume = 1 << 1,

    /// <summary>The condition that the client waits for may have changed.</summary>
    Wake = 1 << 2,

    /// <summary>A push message is queued.</summary>
    Message = 1 << 3,

    /// <summary>The ACL users have changed, or a starting server has learned that its users are current.</summary>
    UsersChanged = 1 << 4,

    /// <summary>A deadline of the connection may have passed.</summary>
    DeadlineDue = 1 << 5,

    /// <summary>The server stops. Requests that have fully or partly arrived are completed, and then the connection closes.</summary>
    Drain = 1 << 6,

    /// <summary>The connection closes immediately.</summary>
    Abort = 1 << 7,
}

/// <summary>The metrics of a connection for CLIENT LIST and INFO. The connection keeps running, so they are not consistent.</summary>
/// <param name="Descriptor">The socket's file descriptor; -1 if there is none.</param>
/// <param name="Interest">The socket events that the connection waits for.</param>
/// <param name="InputBytes">The input that was received but not yet processed.</param>
/// <param name="InputCapacity">The size of the receive buffer.</param>
/// <param name="ParserBytes">The memory that indexes the arguments of an unusually long request.</param>
/// <param name="UnsentBytes">The replies that wait for the client to read.</param>
/// <param name="Borrowed">The message that is being sent from a buffer that other clients may share.</param>
/// <param name="AwaitsClient">True if the connection waits for the client to send or to read.</param>
/// <param name="LastReceivedAt">When input last arrived, in milliseconds of the loops' clock.</param>
internal readonly record struct ConnectionStatus(
    WaitReason Wait, long Descriptor, int Interest, long InputBytes, int InputCapacity, int ParserBytes, long UnsentBytes,
    ClientMessage? Borrowed, bool AwaitsClient, long BytesReceived, long BytesSent, long LastReceivedAt)
{
    public long BorrowedBytes => Borrowed?.Body.Length ?? 0;
}
