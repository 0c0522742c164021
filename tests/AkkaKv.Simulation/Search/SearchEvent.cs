namespace AkkaKv.Simulation.Search;

/// <summary>The situations that the search workload counts, so that a test can require each of them.</summary>
internal enum SearchEvent
{
    /// <summary>A query outside the log returned documents.</summary>
    QueryOutsideLog,

    /// <summary>Such a query finished after its server had changed the documents.</summary>
    QueryOvertaken,

    /// <summary>Such a query began while an expired key was still stored.</summary>
    QueryOverExpiredKey,

    /// <summary>Such a query began while an expired field was still stored.</summary>
    QueryOverExpiredField,

    /// <summary>A query had to wait for its index.</summary>
    QueryWaited,

    /// <summary>A KNN query ran while the graph had another version of the vectors.</summary>
    QueryOfOtherGraph,

    /// <summary>Both subqueries of an FT.HYBRID found the same document.</summary>
    HybridQuery,

    QueryInScript,

    QueryInTransaction,

    /// <summary>A read-only transaction outside the log returned documents.</summary>
    QueryInPinnedTransaction,

    /// <summary>A query in the log was refused, because the build was too long for it.</summary>
    QueryInLogRefused,

    /// <summary>A query in the log was refused, because the index exceeded the ceiling.</summary>
    QueryInLogTooLarge,

    /// <summary>INDEXSTATE recorded that the leader's server had discarded an index.</summary>
    IndexLost,

    /// <summary>INDEXSETTLED cleared the debt.</summary>
    DebtSettled,

    /// <summary>A script or transaction wrote, queried and was rolled back for good.</summary>
    Rollback,

    /// <summary>A replica's step ended with a backlog.</summary>
    Backlog,

    /// <summary>A replica's step ended with a published index that hides removed documents.</summary>
    HiddenDocuments,

    /// <summary>A replica's step ended in the middle of a build.</summary>
    PartialBuild,

    /// <summary>An entry went off the replica's thread with a backlog.</summary>
    OffThreadEntry,

    /// <summary>A document was read off the replica's thread, between entries.</summary>
    OffThreadStep,

    /// <summary>INDEXSTATE ended a build.</summary>
    IndexBuilt,

    /// <summary>A running replica replaced its state with a snapshot that has an index.</summary>
    SnapshotInstalled,

    /// <summary>A replica's step ended while a build had kept some documents of a saved index.</summary>
    SavedDocumentsKept,

    /// <summary>A replica's step ended while a build was removing the changed documents of a saved index.</summary>
    SavedDocumentsSwept,

    /// <summary>A damaged file of an index was deleted.</summary>
    SavedIndexDamaged,
}
