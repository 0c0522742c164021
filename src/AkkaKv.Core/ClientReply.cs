using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core;

/// <summary>What became of a submission, and so what a client may conclude.</summary>
public enum ReplyStatus : byte
{
    /// <summary>On disk at a majority and applied, exactly once; the results are there. Survives any minority of failures.</summary>
    Committed = 1,

    /// <summary>Never executed: this server is still recovering or catching up.</summary>
    Loading,

    /// <summary>Never executed: no leader was found within the request timeout.</summary>
    TryAgain,

    /// <summary>Never executed: fewer than a majority of servers can be reached.</summary>
    NoReplicas,

    /// <summary>Unknown: the outcome could not be learned within the request timeout. It may take effect, at most once.</summary>
    Uncertain,

    /// <summary>Never executed: a queue is full; a client may retry a little later.</summary>
    Busy,

    /// <summary>Never executed: the disks have no room. Reads go on.</summary>
    DiskFull,

    /// <summary>Never executed: the data takes all the memory that it may. What needs none, such as a deletion, is executed.</summary>
    OutOfMemory,

    /// <summary>Never executed: there was a script among the commands, and somebody had it withdrawn.</summary>
    Killed,

    /// <summary>Never executed: this server's state differs from the majority's (rule R25). Another server can execute it.</summary>
    Diverged,
}

/// <summary>The answer to one <see cref="ClientRequest"/>.</summary>
/// <param name="Status">What became of it.</param>
/// <param name="Results">
/// When <see cref="ReplyStatus.Committed"/>: one reply for each command that was executed, in order and in RESP3; otherwise
/// empty. The commands behind them asked for too much at once: they were not executed, and may be submitted anew. The memory is immutable
/// and stays valid for ever.
/// </param>
/// <param name="Times">Where the time went; null while nobody traces commands.</param>
/// <param name="WasExpensive">It made all servers work for long: the next request of this session gives way to those of others.</param>
public readonly record struct ClientReply(
    ReplyStatus Status, ReadOnlyMemory<byte> Results, EntryTimes? Times = null, bool WasExpensive = false);

/// <summary>Where the answer to a submission goes.</summary>
public interface IClientReplySink
{
    /// <summary>Called exactly once, on the replica's thread: it is quick and does not throw.</summary>
    void OnReply(ClientReply reply);

    /// <summary>Learns what the scripts and transactions of the submission read; null for nobody.</summary>
    IReadObserver? Observer => null;
}

/// <summary>Learns what is read by a client's scripts and transactions, each time before it is. It is quick and does not throw.</summary>
public interface IReadObserver
{
    /// <summary>What a command names is about to be read.</summary>
    void OnRead(Operation operation, RequestArguments arguments);
}
