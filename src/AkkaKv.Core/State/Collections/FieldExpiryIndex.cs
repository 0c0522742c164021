namespace AkkaKv.Core.State.Collections;

/// <summary>When fields of a hash expire, in Unix milliseconds. Only hashes that have such fields have this.</summary>
internal sealed class FieldExpiryIndex : ICollectionIndex
{
    /// <param name="times">One or more.</param>
    /// <param name="fields">How many fields the hash has, with those that do not expire.</param>
    /// <param name="timestamp">What a reader sees of the hash: fields whose time is over by then are not there.</param>
    public FieldExpiryIndex(ScoreIndex times, long fields, long timestamp = 0)
    {
        Times = times;
        Timestamp = timestamp;
        Soonest = (long)ScoreIndex.NumberAt(times.Order.First);
        EndsAt = times.Count < fields ? Item.NoExpiry : (long)ScoreIndex.NumberAt(times.Order.At(fields - 1));
    }

    public ScoreIndex Times { get; }

    public Tree AuxiliaryElements => Times.Members;

    public long MemoryBytes => HeapSize.FieldTimes + (2 * HeapSize.OfTree(Times.Members.Bytes));

    public long Timestamp { get; }

    public long Soonest { get; }

    /// <summary>What a snapshot says of the fields of a hash; false if they are not the fields, or no times.</summary>
    public static bool TryRestore(Tree fields, Tree times, out ICollectionIndex? index)
    {
        index = null;
        for (var cursor = times.First; cursor.IsFound; cursor.MoveNext())
        {
            if (cursor.Value.Length != sizeof(long) || !fields.Find(cursor.Key).IsFound) return false;
        }

        index = new FieldExpiryIndex(ScoreIndex.Of(times), fields.Count);
        return true;
    }

    /// <summary>When no field is left; <see cref="Item.NoExpiry"/> if some have no time.</summary>
    public long EndsAt { get; }
}
