namespace AkkaKv.Gateway.Sessions;

/// <summary>Why a command waits. The <see cref="WaitTimer"/> times each reason separately.</summary>
internal enum WaitReason : byte
{
    None,

    /// <summary>The command blocks on keys, or on a condition such as that of WAIT.</summary>
    Command,

    /// <summary>CLIENT PAUSE delays the command.</summary>
    Pause,

    /// <summary>Invalidation messages must precede the reply.</summary>
    Invalidations,

    /// <summary>Earlier pub/sub messages must arrive first.</summary>
    Messages,

    /// <summary>The queue of messages for the other servers was full.</summary>
    BroadcastQueue,

    /// <summary>The command's slot is changing its owner.</summary>
    Slot,

    /// <summary>The command's search index is being built or updated.</summary>
    Index,

    /// <summary>The command writes vectors, and this server's graph of them is far behind.</summary>
    Graph,

    /// <summary>The query needs the results of all shards.</summary>
    Shards,

    /// <summary>The change that the command reads is being written to the local disk.</summary>
    Disk,

    /// <summary>Like <see cref="Disk"/>, for a blocked command, which keeps its own timeout.</summary>
    DiskWhileBlocked,

    /// <summary>The command waits for a reservation of the memory for clients.</summary>
    Memory,

    /// <summary>The read needs values that are only on disk.</summary>
    Values,
}
