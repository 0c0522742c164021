namespace AkkaKv.Core;

/// <summary>The level of free space on a server's disk. Each level allows everything that the lower ones allow.</summary>
public enum DiskRoom : byte
{
    /// <summary>No space even for writes that would free space. All writes wait.</summary>
    None,

    /// <summary>Space for promises, deletions and the snapshot that allows log compaction, but not for more data.</summary>
    Short,

    /// <summary>Space for data, but so little that a snapshot is due.</summary>
    Low,

    /// <summary>Space for all writes.</summary>
    Enough,
}
