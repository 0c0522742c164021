namespace AkkaKv.Core.Replication;

/// <summary>The kind of a <see cref="DurableRecord"/>.</summary>
internal enum DurableRecordKind : byte
{
    /// <summary>Appends one entry to the log.</summary>
    Append = 1,

    /// <summary>Removes the entry at <see cref="DurableRecord.From"/> and all later ones.</summary>
    Truncate,

    /// <summary>Promises to reject leaders older than <see cref="DurableRecord.Promised"/>.</summary>
    Promise,

    /// <summary>Assigns the storage to a cluster: as an uninitialized nominee (the first phase of bootstrap), or as a voter.</summary>
    Identity,

    /// <summary>Empties the log, which continues after the installed snapshot at <see cref="DurableRecord.Base"/>.</summary>
    Restart,
}

/// <summary>
/// One change to a replica's durable state. Storage writes records in order into one log, and reports a ticket when that record and all
/// earlier ones are durable. Recovery returns a prefix of the records, never a subset with gaps.
/// </summary>
internal readonly record struct DurableRecord
{
    public required DurableRecordKind Kind { get; init; }

    /// <summary>The record's sequence number. Tickets are consecutive and start at 1 in each incarnation.</summary>
    public required long Ticket { get; init; }

    /// <summary>For Append: the entry, whose index follows the last one.</summary>
    public Entry? Entry { get; init; }

    /// <summary>For Truncate: the first index to remove.</summary>
    public LogIndex From { get; init; }

    /// <summary>For Promise: the epoch, which is later than all earlier promises.</summary>
    public Epoch Promised { get; init; }

    /// <summary>For Identity: whether the storage votes from now on.</summary>
    public StoreMode Mode { get; init; }

    /// <summary>For Identity: the storage's cluster.</summary>
    public ClusterId ClusterId { get; init; }

    /// <summary>For Restart: the last position that the snapshot covers.</summary>
    public LogPosition Base { get; init; }
}
