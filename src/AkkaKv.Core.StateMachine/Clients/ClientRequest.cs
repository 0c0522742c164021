namespace AkkaKv.Core;

/// <summary>
/// A batch of write commands from one client session, encoded consecutively by <c>OperationWriter</c>. The same bytes are forwarded,
/// logged, replicated and applied. The commands take effect in order, with no other command between them. Two requests in flight may take
/// effect in either order, so a session that needs ordering waits for one reply before it sends the next request.
/// </summary>
/// <param name="commands">The encoded commands. The memory must not change until the reply arrives.</param>
/// <param name="count">The number of commands, at least 1.</param>
/// <param name="sink">Receives the reply.</param>
internal sealed class ClientRequest(ReadOnlyMemory<byte> commands, int count, IClientReplySink sink)
{
    public ReadOnlyMemory<byte> Commands { get; } = commands;

    public int Count { get; } = count;

    public IClientReplySink Sink { get; } = sink;

    /// <summary>
    /// True if the request yields to others, because the session's previous one was expensive (<see cref="ClientReply.WasExpensive"/>).
    /// </summary>
    public bool IsLowPriority { get; init; }
}
