using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core;

/// <summary>The outcome of a write request, which determines what the client may assume.</summary>
internal enum ReplyStatus : byte
{
    /// <summary>
    /// Durable on a majority and applied exactly once; the results are available. The write survives the failure of any minority.
    /// </summary>
    Committed = 1,

    /// <summary>Never executed: this server is still recovering or catching up.</summary>
    Loading,

    /// <summary>Never executed: no leader was found within the request timeout.</summary>
    TryAgain,

    /// <summary>Never executed: fewer than a majority of servers can be reached.</summary>
    NoReplicas,

    /// <summary>Unknown: the outcome could not be learned within the request timeout. It may take effect, at most once.</summary>
    Uncertain,

    /// <summary>Never executed: a queue is full. The client may retry after a short delay.</summary>
    Busy,

    /// <summary>Never executed: disk space is exhausted. Reads are still served.</summary>
    DiskFull,

    /// <summary>Never executed: the memory limit is reached. Commands that need no memory, such as deletions, are still executed.</summary>
    OutOfMemory,

    /// <summary>Never executed: withdrawn by <see cref="KillScripts"/> or <see cref="IClientReplySink.IsWithdrawn"/>.</summary>
    Killed,

    /// <summary>Never executed: this server's state differs from the majority's (rule R25). Another server can execute it.</summary>
    Diverged,

    /// <summary>Never executed: the first command's slot is changing its owner (rule S1). It may be submitted again afterwards.</summary>
    SlotPaused,

    /// <summary>Never executed: the request needs memory, and eviction has not made room for it in time (rule R23).</summary>
    EvictionStalled,
}

/// <summary>The reply to one <see cref="ClientRequest"/>.</summary>
/// <param name="Status">The outcome.</param>
/// <param name="Results">
/// For <see cref="ReplyStatus.Committed"/>, one RESP3 reply per executed command, in order; otherwise empty. Commands without a reply
/// exceeded the entry's budget, were not executed, and may be submitted again. The memory is immutable and stays valid.
/// </param>
/// <param name="Times">The timings of the entry; null unless commands are traced.</param>
/// <param name="WasExpensive">
/// True if the request took much work to apply. The session's next request then yields to those of other clients.
/// </param>
internal readonly record struct ClientReply(
    ReplyStatus Status, ReadOnlyMemory<byte> Results, EntryTimes? Times = null, bool WasExpensive = false)
{
    /// <summary>The reply to a request that was logged, but none of whose commands has run. The client must submit it again.</summary>
    public static ClientReply NotStarted => new(ReplyStatus.Committed, Results: default);

    public bool IsNotStarted => Status == ReplyStatus.Committed && RequestResults.ProgressOf(Results.Span) == RequestProgress.NotStarted;
}

/// <summary>Receives the reply to a write request.</summary>
internal interface IClientReplySink
{
    /// <summary>Called exactly once, on the replica's thread. It must be fast and must not throw.</summary>
    void OnReply(ClientReply reply);

    /// <summary>The observer of the reads made by the request's scripts and transactions; null if there is none.</summary>
    IReadObserver? Observer => null;

    /// <summary>True if the client has gone, and the request must not wait for its turn any longer. It must be fast.</summary>
    bool IsWithdrawn => false;

    /// <summary>Called before the reply if the request has published messages in an entry. It must be fast and must not throw.</summary>
    void OnPublished(LogIndex index)
    {
    }
}

/// <summary>Observes the reads made by a client's scripts and transactions. It must be fast and must not throw.</summary>
internal interface IReadObserver
{
    /// <summary>Called before a command reads the keys in its arguments.</summary>
    void OnRead(Operation operation, RequestArguments arguments);
}
