namespace AkkaKv.Core;

/// <summary>
/// The bounds of the core, together so that they can be compared. Sizes of keys and values are settings with these as
/// defaults and ceilings; everything here holds for bytes that peers send as well.
/// </summary>
public static class Limits
{
    /// <summary>Servers of one cluster: 3, 5 or 7; 1 for a lone server.</summary>
    public const int ReplicasMax = 7;

    /// <summary>Databases that a client can choose from.</summary>
    public const int DatabasesMax = 16;

    /// <summary>Longest key, in bytes, unless the settings say less.</summary>
    public const int KeyBytesMax = 64 * 1024;

    /// <summary>Longest value, in bytes, unless the settings say otherwise.</summary>
    public const int ValueBytesDefault = 8 * 1024 * 1024;

    /// <summary>Longest value that can be configured.</summary>
    public const int ValueBytesMax = 64 * 1024 * 1024;

    /// <summary>Payload to which an open entry grows from several requests. One larger request may travel alone.</summary>
    public const int EntryBytesTarget = 1024 * 1024;

    /// <summary>
    /// A request that is longer travels alone, and gives way to shorter ones: disks and network have to do with it for longer than with all
    /// that others ask for.
    /// </summary>
    public const int ShortRequestBytesMax = EntryBytesTarget / 4;

    /// <summary>Bytes of entries that may be uncommitted when one with a long request begins: so others never wait for several.</summary>
    public const int BytesBeforeLongRequestMax = 2 * 1024 * 1024;

    /// <summary>
    /// Bytes that the commands of one entry may make, in values and results, before the rest of them is left for a later entry. A few bytes
    /// of a command can ask for megabytes: without this bound, a request of 5 KB took more memory than any server has, and took it again at
    /// every start. So much takes a few milliseconds, and then others have their turn. Who uses it up gives way to them the next time, too.
    /// </summary>
    public const int EntryWorkBytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// What a look at one element counts for in that bound: it takes some 10 ns, like so many bytes of a new value. Looking at much costs
    /// others their time, too, and is asked for with as few bytes.
    /// </summary>
    public const int ElementWorkBytes = 32;

    /// <summary>So many bytes of a string, looked at in a row, take as long as one element of a collection.</summary>
    public const int ElementBytes = 64;

    /// <summary>
    /// Elements that one command may look at: some 20 ms, or strings of 128 MiB. Whoever multiplies (many long strings, two long texts)
    /// is refused beyond that, because the first command of an entry always runs.
    /// </summary>
    public const int CommandElementsMax = 2 * 1024 * 1024;

    /// <summary>
    /// The bound of an entry for one transaction, which cannot be cut in two; also the most bytes that it may have. Beyond that nothing of
    /// it is executed. So much takes some 50 ms.
    /// </summary>
    public const int TransactionWorkBytesMax = 32 * 1024 * 1024;

    /// <summary>
    /// What an element of a collection that is written counts for in that bound: a page is copied, and the nodes above it. How much that is
    /// differs between replicas, what it counts for must not.
    /// </summary>
    public const int ElementWriteBytes = 1024;

    /// <summary>Expired fields of a hash that one entry removes, some milliseconds' work.</summary>
    public const int FieldsPerSweep = 1024;

    /// <summary>
    /// Entries of streams that one command delivers to a consumer, or claims for him: some 50 ms. Their bytes are bounded by
    /// <see cref="EntryWorkBytesMax"/>.
    /// </summary>
    public const int DeliveriesMax = 10_000;

    /// <summary>Longest script: several times as long as those of large libraries, and compiled in some milliseconds.</summary>
    public const int ScriptBytesMax = 256 * 1024;

    /// <summary>Scripts that SCRIPT LOAD has the servers know; the same for libraries of functions.</summary>
    public const int ScriptsMax = 10_000;

    /// <summary>Bytes of them.</summary>
    public const int ScriptsBytesMax = 32 * 1024 * 1024;

    /// <summary>Scripts of EVAL that are remembered.</summary>
    public const int RecentScriptsMax = 1000;

    /// <summary>Bytes of them.</summary>
    public const int RecentScriptsBytesMax = 4 * 1024 * 1024;

    /// <summary>Bytes of results that are remembered of one session, unless a single one is larger.</summary>
    public const int SessionResultBytesMax = 32 * 1024 * 1024;

    /// <summary>The largest payload any entry may have: one command with the largest key and value, and room for its frame.</summary>
    public const int EntryBytesMax = ValueBytesMax + KeyBytesMax + (1024 * 1024);

    /// <summary>Write commands of one request: what one read from a pipelining client can bring.</summary>
    public const int CommandsPerRequestMax = 64 * 1024;

    /// <summary>
    /// Arguments of one command that changes a collection: a microsecond or two each, so that others wait for some 50 ms at most. Clients
    /// that load more do it in several commands.
    /// </summary>
    public const int CollectionArgumentsMax = 32 * 1024;

    /// <summary>Elements of a list that RESTORE takes, some 50 ms' work; members and fields count for several.</summary>
    public const int RestoredElementsMax = 1024 * 1024;

    /// <summary>
    /// The same for commands that write many keys, at half a microsecond for each argument or less.
    /// </summary>
    public const int KeyArgumentsMax = 128 * 1024;

    /// <summary>Arguments of one command, the most that clients may send: memory is taken for the place of each.</summary>
    public const int ArgumentsMax = 1024 * 1024;

    /// <summary>Bytes of entries that one message carries, unless a single entry is larger.</summary>
    public const int MessageBytesTarget = 1024 * 1024;

    /// <summary>Bytes of one piece of a snapshot on its way to another replica: small, so that heartbeats get between.</summary>
    public const int SnapshotChunkBytes = 64 * 1024;

    /// <summary>Pieces of a snapshot that may be under way before one is acknowledged: 1 MiB.</summary>
    public const int SnapshotChunksInFlightMax = 16;

    /// <summary>
    /// Bytes of entries under way to one replica before one is acknowledged; a larger message travels alone. More would keep
    /// heartbeats, which share the way, waiting for longer than a lease lasts.
    /// </summary>
    public const int EntryBytesInFlightMax = 4 * 1024 * 1024;

    /// <summary>
    /// Bytes of requests under way to the leader from one server before one is answered; a larger request travels alone. The rest
    /// waits where it arrived.
    /// </summary>
    public const int ForwardedBytesInFlightMax = 4 * 1024 * 1024;

    /// <summary>
    /// The least that network and disk are taken to carry, in bytes a second: for so much longer is an answer waited for before
    /// something large is sent again.
    /// </summary>
    public const int SlowestBytesPerSecond = 16 * 1024 * 1024;

    /// <summary>Recent entries that stay in memory for followers that are a little behind; older ones are read from disk.</summary>
    public const int LogTailBytes = 32 * 1024 * 1024;

    /// <summary>Bytes of client requests waiting in one server before it answers Busy, unless a single one is larger.</summary>
    public const int PendingRequestBytesMax = 64 * 1024 * 1024;

    /// <summary>So much more for short ones, or whoever writes long values could have all others refused.</summary>
    public const int ShortRequestsReserveBytes = 8 * 1024 * 1024;

    /// <summary>Client requests waiting in one server before it answers Busy: several for each of 10,000 clients.</summary>
    public const int PendingRequestsMax = 64 * 1024;

    /// <summary>Reads waiting in one server before it answers Busy.</summary>
    public const int PendingReadsMax = 64 * 1024;

    /// <summary>Bytes of forwarded requests a leader holds that are not in an entry yet, before it refuses more.</summary>
    public const int LeaderQueueBytesMax = 128 * 1024 * 1024;

    /// <summary>
    /// Expired keys that one round proposes to remove, if they fit in <see cref="EntryBytesTarget"/>: a millisecond or two of work. Nobody
    /// waits for it but the memory that they take.
    /// </summary>
    public const int ExpiriesPerRound = 4096;
}
