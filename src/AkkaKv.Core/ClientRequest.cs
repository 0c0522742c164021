namespace AkkaKv.Core;

/// <summary>
/// One submission of one session: <paramref name="count"/> write commands, encoded back to back by <c>OperationWriter</c>. These
/// very bytes are forwarded, logged, replicated and applied. Its commands take effect in their order with no other command
/// between them. Two submissions that are under way together may take effect in either order: a session that owes its
/// client an order sends the next one when the previous one is answered.
/// </summary>
/// <param name="commands">The encoded commands; nobody writes to this memory before the answer.</param>
/// <param name="count">How many commands there are, 1 or more.</param>
/// <param name="sink">Receives the one answer.</param>
public sealed class ClientRequest(ReadOnlyMemory<byte> commands, int count, IClientReplySink sink)
{
    public ReadOnlyMemory<byte> Commands { get; } = commands;

    public int Count { get; } = count;

    public IClientReplySink Sink { get; } = sink;

    /// <summary>The one before <see cref="ClientReply.WasExpensive"/>, and this one is likely to.</summary>
    public bool IsLowPriority { get; init; }

    /// <summary>
    /// The memory of <see cref="Commands"/> and <c>RequestCodec.HeaderBytes</c> in front of it, for a request too long to be copied on
    /// the replica's thread; or empty. The replica writes the header there once, and sets this to empty: the bytes may be in a log then.
    /// </summary>
    public Memory<byte> Frame { get; set; }
}
