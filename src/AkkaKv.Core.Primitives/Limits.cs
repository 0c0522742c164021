namespace AkkaKv.Core;

/// <summary>
/// The limits of the core, in one file so that they can be compared. Key and value sizes are settings, for which these are the defaults and
/// ceilings. All limits also apply to data received from peers.
/// </summary>
internal static class Limits
{
    /// <summary>The number of ordinals: one for each bit of a <c>ReplicaSet</c>.</summary>
    public const int ReplicasMax = 32;

    /// <summary>The number of databases that a client can select.</summary>
    public const int DatabasesMax = 16;

    /// <summary>The maximum key length in bytes. The settings may lower it.</summary>
    public const int KeyBytesMax = 64 * 1024;

    /// <summary>The default for the maximum value length below feature level 3, in bytes.</summary>
    public const int ValueBytesDefault = 8 * 1024 * 1024;

    /// <summary>The longest value that fits into one entry, and so the highest limit below feature level 3.</summary>
    public const int ValueBytesMax = 64 * 1024 * 1024;

    /// <summary>The longest value from feature level 3 on, where long commands are uploaded (rule R28). Redis has the same limit.</summary>
    public const int UploadedValueBytesMax = 512 * 1024 * 1024;

    /// <summary>The longest upload: one command with the largest key and value, plus framing.</summary>
    public const int UploadBytesMax = UploadedValueBytesMax + KeyBytesMax + (1024 * 1024);

    /// <summary>The payload size up to which requests are batched into one entry. A larger request gets its own entry.</summary>
    public const int EntryBytesTarget = 1024 * 1024;

    /// <summary>A longer request yields to shorter ones at its origin, because it occupies disks and network for longer.</summary>
    public const int ShortRequestBytesMax = EntryBytesTarget / 4;

    /// <summary>
    /// The bytes of values and replies that the commands of one entry may produce before the rest is deferred to a later entry. This takes
    /// a few milliseconds. A short command can produce megabytes, so without the limit a 5 KB request could exhaust the memory of every
    /// server, again on each replay. A session that exhausts the budget yields to others with its next request.
    /// </summary>
    public const int EntryWorkBytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// The budget charge for visiting one element, which takes about 10 ns, like writing this many bytes. Visits are charged because a
    /// short command can request many and delay other clients.
    /// </summary>
    public const int ElementWorkBytes = 32;

    /// <summary>The number of sequentially scanned string bytes that cost as much as visiting one collection element.</summary>
    public const int ElementBytes = 64;

    /// <summary>
    /// The number of elements that an ordinary command may visit: about 20 ms, or 128 MiB of strings. A command that needs more runs as a
    /// large one (rule R27), and is rejected below level 3.
    /// </summary>
    public const int CommandElementsMax = 2 * 1024 * 1024;

    /// <summary>
    /// The work limit and the maximum size of one transaction, which cannot be split across entries. A transaction that exceeds it has no
    /// effect. This much work takes about 50 ms.
    /// </summary>
    public const int TransactionWorkBytesMax = 32 * 1024 * 1024;

    /// <summary>The memory that an ordinary command may allocate for its result. A command that needs more runs as a large one.</summary>
    public const int OrdinaryMemoryBytesMax = 64 * 1024 * 1024;

    /// <summary>The highest memory limit of a large command (rule R27). Its reply must fit into one array.</summary>
    public const int CommandMemoryBytesMax = 1024 * 1024 * 1024;

    /// <summary>
    /// The budget charge for writing one collection element, which copies a page and the nodes above it. The actual cost differs between
    /// replicas, but the charge must not.
    /// </summary>
    public const int ElementWriteBytes = 1024;

    /// <summary>The number of expired hash fields that one entry removes, a few milliseconds of work.</summary>
    public const int FieldsPerSweep = 1024;

    /// <summary>The number of stream entries that an ordinary command delivers or claims, about 50 ms of work.</summary>
    public const int DeliveriesMax = 10_000;

    /// <summary>
    /// The part of <c>max-command-memory</c> that stands for one argument, or for one byte of a script that is compiled. It covers argument
    /// offsets, syntax trees and what the command creates from them.
    /// </summary>
    public const int MemoryPerToken = 256;

    /// <summary>
    /// The longest script of an ordinary command, which compiles in a few milliseconds. Below level 4 no script may be longer.
    /// </summary>
    public const int OrdinaryScriptBytesMax = 256 * 1024;

    /// <summary>The maximum number of scripts stored by SCRIPT LOAD, and also of function libraries, below level 4.</summary>
    public const int ScriptsMax = 10_000;

    /// <summary>The maximum total size of the scripts stored by SCRIPT LOAD, and also of function libraries, below level 4.</summary>
    public const int ScriptsBytesMax = 32 * 1024 * 1024;

    /// <summary>The maximum number of cached EVAL scripts.</summary>
    public const int RecentScriptsMax = 1000;

    /// <summary>The maximum total size of the cached EVAL scripts.</summary>
    public const int RecentScriptsBytesMax = 4 * 1024 * 1024;

    /// <summary>The bytes of results that one session retains for retries, unless a single result is larger.</summary>
    public const int SessionResultBytesMax = 32 * 1024 * 1024;

    /// <summary>The maximum payload of an entry: one command with the largest key and value, plus framing.</summary>
    public const int EntryBytesMax = ValueBytesMax + KeyBytesMax + (1024 * 1024);

    /// <summary>The maximum number of write commands in one request, enough for one socket read from a pipelining client.</summary>
    public const int CommandsPerRequestMax = 64 * 1024;

    /// <summary>
    /// The number of arguments of an ordinary command that modifies a collection. Each takes a microsecond or two, so other clients wait at
    /// most about 50 ms.
    /// </summary>
    public const int CollectionArgumentsMax = 32 * 1024;

    /// <summary>
    /// The number of list elements that an ordinary RESTORE decodes, about 50 ms of work. Members and fields count as several elements.
    /// </summary>
    public const int RestoredElementsMax = 1024 * 1024;

    /// <summary>The number of arguments of any other ordinary command, at up to half a microsecond each.</summary>
    public const int KeyArgumentsMax = 128 * 1024;

    /// <summary>The number of arguments that any command may have, whatever the settings. Below level 4 none may have more.</summary>
    public const int OrdinaryArgumentsMax = 1024 * 1024;

    /// <summary>The number of arguments that the highest <c>max-command-memory</c> allows.</summary>
    public const int ArgumentsMax = CommandMemoryBytesMax / MemoryPerToken;

    /// <summary>The bytes of entries in one message, unless a single entry is larger.</summary>
    public const int MessageBytesTarget = 1024 * 1024;

    /// <summary>The size of a snapshot chunk sent to another replica. It is small so that heartbeats are not delayed.</summary>
    public const int SnapshotChunkBytes = 64 * 1024;

    /// <summary>The maximum number of unacknowledged snapshot chunks, 1 MiB in total.</summary>
    public const int SnapshotChunksInFlightMax = 16;

    /// <summary>
    /// The maximum bytes of unacknowledged entries in flight to one replica; a larger message is sent alone. More would delay heartbeats,
    /// which share the connection, beyond the lease duration.
    /// </summary>
    public const int EntryBytesInFlightMax = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum bytes of unanswered requests in flight from one server to the leader; a larger request is sent alone. Further requests
    /// wait on the forwarding server.
    /// </summary>
    public const int ForwardedBytesInFlightMax = 4 * 1024 * 1024;

    /// <summary>
    /// The lowest assumed throughput of network and disk, in bytes per second. The retransmission timeout of a large message is extended
    /// accordingly.
    /// </summary>
    public const int SlowestBytesPerSecond = 16 * 1024 * 1024;

    /// <summary>The bytes of recent entries kept in memory for lagging followers. Older entries are read from disk.</summary>
    public const int LogTailBytes = 32 * 1024 * 1024;

    /// <summary>The highest <c>LogLimits.ReplicaTailBytes</c>.</summary>
    internal const int ReplicaTailBytes = LogTailBytes / 8;

    /// <summary>
    /// The amount by which <c>recover</c> raises the log index. The lost servers may have continued, and clients may have seen their
    /// indexes as versions and change-stream ids. At 10,000 entries a second they would need three years to get this far.
    /// </summary>
    public const long RecoveryIndexGap = 1_000_000_000_000;

    /// <summary>The bytes of queued short requests at which a server replies Busy.</summary>
    public const int PendingRequestBytesMax = 64 * 1024 * 1024;

    /// <summary>The number of queued client requests at which a server replies Busy: several for each of 10,000 clients.</summary>
    public const int PendingRequestsMax = 64 * 1024;

    /// <summary>The number of queued reads at which a server replies Busy.</summary>
    public const int PendingReadsMax = 64 * 1024;

    /// <summary>The bytes of forwarded requests, not yet in an entry, at which a leader rejects more.</summary>
    public const int LeaderQueueBytesMax = 128 * 1024 * 1024;

    /// <summary>
    /// The number of expired keys that one round proposes to remove, if they fit in <see cref="EntryBytesTarget"/>. This takes a
    /// millisecond or two. A backlog only delays freeing memory, because expired keys are already invisible.
    /// </summary>
    public const int ExpiriesPerRound = 4096;

    /// <summary>Returns the value size limit below feature level 3: the configured one if it fits into an entry, or the default.</summary>
    public static int ValueBytesWithoutUploads(int configured) => configured <= ValueBytesMax ? configured : ValueBytesDefault;
}
