using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Whether the disk has space for the next checkpoint, even after another batch of entries (rule R19).</summary>
internal enum CheckpointSpace
{
    Enough,

    /// <summary>Not yet, but the reserve is growing, or files are being cleaned or deleted. Applying waits.</summary>
    Growing,

    /// <summary>Only when backups and transfers let go of their files. Applying waits, and ends them.</summary>
    KeptByReaders,

    /// <summary>No, and waiting would gain nothing. Applying continues, because only deletions help.</summary>
    Exhausted,
}

/// <summary>The host's disk as an input of the <see cref="ApplyVerdict"/>. Like the clock, it is only read, and never blocks.</summary>
internal interface ICheckpointSpace
{
    /// <summary>Called on the replica's thread, between entries.</summary>
    CheckpointSpace Measure(KeyValueState state);
}
