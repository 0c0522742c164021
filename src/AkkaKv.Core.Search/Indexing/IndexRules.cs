namespace AkkaKv.Core.Search;

/// <summary>
/// The rules that make a query equal to a scan of the data (rule R34). The simulation switches them off one at a time, to prove that it
/// detects the violation. The product always uses <see cref="Default"/>.
/// </summary>
internal sealed record IndexRules
{
    public static IndexRules Default { get; } = new();

    /// <summary>The changes of a rollback are indexed like writes.</summary>
    public bool FollowsRollbacks { get; init; } = true;

    /// <summary>No version is published while the index has a backlog.</summary>
    public bool PublishesOnlyCurrent { get; init; } = true;

    /// <summary>No version is published while a document waits to be read on another thread.</summary>
    public bool AwaitsLongDocuments { get; init; } = true;

    /// <summary>A query in the log goes by the ceiling in the log, and not by the room of the server that applies it.</summary>
    public bool UsesLoggedCeiling { get; init; } = true;

    /// <summary>A query in the log pays the <see cref="IndexDebt"/> also on a server that has no backlog.</summary>
    public bool PaysLoggedDebt { get; init; } = true;

    /// <summary>A query in the log first purges the hidden documents, of which servers have different ones left.</summary>
    public bool PurgesForLog { get; init; } = true;

    /// <summary>A query outside the log leaves out the keys and fields that have expired.</summary>
    public bool HidesExpired { get; init; } = true;

    /// <summary>A shard's part of a query leaves out the documents of the slots that it does not name (rule S8).</summary>
    public bool HidesOtherSlots { get; init; } = true;

    /// <summary>A query outside the log returns documents as they were when it began.</summary>
    public bool ReadsSuperseded { get; init; } = true;
}
