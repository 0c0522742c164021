namespace AkkaKv.Core.State.Collections;

/// <summary>The expiry times of hash fields, in Unix milliseconds. Only a hash with expiring fields has this index.</summary>
internal sealed class FieldExpiryIndex : ICollectionIndex
{
    /// <param name="times">The expiries; at least one.</param>
    /// <param name="fields">The number of fields of the hash, including those without an expiry.</param>
    /// <param name="timestamp">The time of the read. Fields that have expired by then are hidden.</param>
    public FieldExpiryIndex(ScoreIndex times, long fields, long timestamp = 0)
    {
        Times = times;
        Timestamp = timestamp;
        Soonest = (long)ScoreIndex.NumberAt(times.Order.First);
        EndsAt = times.Count < fields ? Item.NoExpiry : (long)ScoreIndex.NumberAt(times.Order.At(fields - 1));
    }

    public ScoreIndex Times { get; }

    public Tree AuxiliaryElements => Times.Members;

    public long MemoryBytes => HeapSize.FieldTimes + (2 * Tree.HeapBytesOf(Times.Members.Bytes));

    public long Timestamp { get; }

    public long Soonest { get; }

    /// <summary>The time at which the last field expires; <see cref="Item.NoExpiry"/> if some field has no expiry.</summary>
    public long EndsAt { get; }
}
