namespace AkkaKv.Core;

/// <summary>The rows of the <see cref="HeapTable"/>: everything that keeps memory in proportion to what clients send.</summary>
internal enum HeapShare
{
    /// <summary>Keys, values, search indexes, scripts and users. Beyond it, commands that create data fail or wait for eviction.</summary>
    Data,

    /// <summary>The one command that is being applied, and data above its limit. Beyond it, the command is rolled back.</summary>
    Command,

    /// <summary>Requests, replies, reads in progress, and all else that is kept for clients. Beyond it, clients are evicted.</summary>
    Clients,

    /// <summary>Old versions of keys that snapshots, backups and slow reads still need. Beyond it, such a reader fails.</summary>
    OldVersions,

    /// <summary>Log entries in memory. Beyond it, they are read from disk or sent again later.</summary>
    Log,

    /// <summary>The backlogs and scratch space of search indexes. Beyond it, writes wait for indexing.</summary>
    Indexing,
}
