namespace AkkaKv.Core;

/// <summary>What a server's disk has room for. Each includes what is below it.</summary>
public enum DiskSpace : byte
{
    /// <summary>Not even for what frees room: what is to be written waits.</summary>
    None,

    /// <summary>For promises, deletions, and the snapshot after which the log before it can go. Not for more data.</summary>
    Short,

    /// <summary>For data, but for little more: time for a snapshot.</summary>
    Low,

    /// <summary>For everything.</summary>
    Enough,
}
