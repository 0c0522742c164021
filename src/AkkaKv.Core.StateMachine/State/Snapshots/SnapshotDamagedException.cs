namespace AkkaKv.Core.State;

/// <summary>The bytes are not a snapshot, or the snapshot is truncated or corrupt. Nothing of it has been installed.</summary>
internal sealed class SnapshotDamagedException : Exception
{
    public SnapshotDamagedException()
    {
    }

    public SnapshotDamagedException(string message)
        : base(message)
    {
    }

    public SnapshotDamagedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <param name="offset">The offset of the invalid block or field from the start of the snapshot.</param>
    /// <param name="reason">A description of the damage.</param>
    public SnapshotDamagedException(long offset, string reason)
        : base($"Damaged snapshot: {reason}, at byte {offset}.") => (Offset, Reason) = (offset, reason);

    /// <summary>The description of the damage, without its offset.</summary>
    public string Reason { get => field ?? Message; }

    /// <summary>The byte offset of the damage from the start of the snapshot.</summary>
    public long Offset { get; }
}
