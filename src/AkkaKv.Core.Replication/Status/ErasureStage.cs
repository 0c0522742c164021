namespace AkkaKv.Core;

/// <summary>What the erasure of deleted values waits for, in this order. INFO reports the names.</summary>
internal enum ErasureStage
{
    None,

    /// <summary>A leader, and all servers that have replies recorded for retries.</summary>
    Servers,

    /// <summary>A new segment, a checkpoint, and the deletion of the older segments.</summary>
    Log,

    /// <summary>The cleaning and deletion of the data files that have dead items.</summary>
    DataFiles,

    /// <summary>The deletion of the saved search indexes.</summary>
    Indexes,
}
