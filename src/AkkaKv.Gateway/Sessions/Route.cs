namespace AkkaKv.Gateway.Sessions;

/// <summary>How and where a command is executed; see <see cref="CommandRouter"/>.</summary>
internal readonly record struct Route(RouteKind Kind, ExecutionTier Tier = ExecutionTier.Inline);

/// <summary>How a command is executed.</summary>
internal enum RouteKind : byte
{
    /// <summary>By the handler of a connection, server or pub/sub command.</summary>
    Local,

    /// <summary>By its handler, once a condition holds or a timeout expires, as for WAIT.</summary>
    LocalAfterWait,

    /// <summary>As a read of one key, which needs only that key to be current.</summary>
    KeyRead,

    /// <summary>As a read of any other number of keys. Includes read-only scripts.</summary>
    StoreRead,

    /// <summary>As a read of the change stream, which is served from the log on disk.</summary>
    ChangeLogRead,

    /// <summary>As a command that may change data.</summary>
    Write,

    /// <summary>At shard 0, as a change of the users, functions, scripts or indexes of a deployment.</summary>
    Forwarded,

    /// <summary>The client blocks until a key has data. Each attempt is routed again, with <see cref="RoutingFlags.Attempt"/>.</summary>
    Blocking,

    Watch,

    Multi,

    /// <summary>The command is queued until EXEC. The tier is where a local command then runs, while the reply is written.</summary>
    Queued,

    /// <summary>The command is not allowed inside a transaction, and aborts it.</summary>
    NotQueueable,

    Exec,
}

/// <summary>Where a command is executed. A command that exceeds the budget of one tier has no effect and moves up.</summary>
internal enum ExecutionTier : byte
{
    /// <summary>On the event loop's thread, which all clients of the loop wait for.</summary>
    Inline,

    ThreadPool,

    /// <summary>In the replicated log. The core itself resubmits a command that exceeds the budget of an ordinary entry.</summary>
    Log,
}

/// <summary>Everything about a client that affects the route of its current command.</summary>
[Flags]
internal enum RoutingFlags
{
    None = 0,

    /// <summary>The client has sent MULTI.</summary>
    InTransaction = 1 << 0,

    /// <summary>The open transaction contains nothing but reads.</summary>
    TransactionOnlyReads = 1 << 1,

    /// <summary>Earlier commands of the pipeline are in the write batch and have no reply yet. A read may join them.</summary>
    HasPendingWrites = 1 << 2,

    /// <summary>The user lacks some permission. The commands of its scripts are checked only in the log.</summary>
    RestrictedUser = 1 << 3,

    /// <summary>Reads are tracked for client-side caching, or notify misses. Reads in the log do neither.</summary>
    ObservesReads = 1 << 4,

    /// <summary>The command is slow because of the current state, such as the number of clients or of queued commands.</summary>
    Slow = 1 << 5,

    /// <summary>The client is blocked in this command.</summary>
    Blocked = 1 << 6,

    /// <summary>A blocking command is to be executed once, without blocking.</summary>
    Attempt = 1 << 7,

    /// <summary>The command has exceeded the budget of an inline read.</summary>
    Escalated = 1 << 8,

    /// <summary>The transaction has exceeded the budget of an ordinary read, or is certain to, and cannot be pinned.</summary>
    Large = 1 << 9,

    /// <summary>The command changes the users, functions, scripts or indexes, and the store is a shard.</summary>
    ChangesDeployment = 1 << 10,

    /// <summary>The command has been sent to shard 0, and is now to be executed in the client's own shard.</summary>
    Forwarded = 1 << 11,

    /// <summary>Set only with <see cref="ChangesDeployment"/>: the client's shard lacks memory or disk space.</summary>
    FullShard = 1 << 12,
}
