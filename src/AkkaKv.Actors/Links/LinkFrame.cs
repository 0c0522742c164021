namespace AkkaKv.Actors;

/// <summary>The kinds of frames on a link. The numbers are part of the wire format.</summary>
internal enum LinkFrameKind : byte
{
    /// <summary>A request with one command for the log, as <c>OperationWriter</c> encodes it.</summary>
    Call = 1,

    /// <summary>A request with published messages.</summary>
    Publication = 2,

    /// <summary>A request for the receiver's encoded directory.</summary>
    Directory = 3,

    /// <summary>A request in RESP for the receiver's gateway, such as a command of a lock. Release 0.2.0 replies as unavailable.</summary>
    Command = 4,

    /// <summary>A request in RESP for the receiver's part of a search. Release 0.2.0 replies as unavailable.</summary>
    Query = 5,

    /// <summary>A query that is limited to little time and memory, and therefore does not queue behind others.</summary>
    QuickQuery = 6,

    /// <summary>The request was executed. For a call, a command or a query, the payload is its reply in RESP2.</summary>
    Done = 16,

    /// <summary>The request was not executed, and another server may be able to execute it.</summary>
    Unavailable = 17,

    /// <summary>The request may or may not take effect.</summary>
    Uncertain = 18,

    /// <summary>Sent periodically while requests are in progress, so that a slow call is not mistaken for a frozen server.</summary>
    Heartbeat = 19,
}

/// <summary>A request or a reply on a link.</summary>
internal readonly record struct LinkFrame(LinkFrameKind Kind, ReadOnlyMemory<byte> Payload = default);

/// <summary>Executes the requests of other shards on this server. Called on any thread.</summary>
internal interface ILinkHandler
{
    /// <summary>Waits until this server's state is current enough to admit a sender (rule R36). Returns false if it is not.</summary>
    ValueTask<bool> CatchUpAsync();

    /// <summary>Submits a command to this server's replica, and returns the reply frame. The bytes have not been validated.</summary>
    Task<LinkFrame> SubmitAsync(ReadOnlyMemory<byte> command);

    /// <summary>Executes a request in RESP as a client's, and returns the reply frame. The bytes have not been validated.</summary>
    Task<LinkFrame> ExecuteAsync(ReadOnlyMemory<byte> request);

    /// <summary>Like <see cref="ExecuteAsync"/>, for a query of either kind. It waits while many others run.</summary>
    Task<LinkFrame> QueryAsync(LinkFrame query);

    /// <summary>Delivers published messages to the subscribers of this shard. The bytes have not been validated.</summary>
    Task DeliverAsync(ReadOnlyMemory<byte> messages);
}
