using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// A key with its value, version and expiry. Most keys are stored as bytes, and their item exists only while it is used. A long string is
/// overwritten in place, so a reader outside the replica's thread must validate what it read against the sequence counter of
/// <see cref="KeyValueState"/>, and must call <see cref="Pin"/> to use the item after that.
/// </summary>
public abstract class Item
{
    /// <summary>The expiry of an item that never expires. It compares later than any time.</summary>
    public const long NoExpiry = long.MaxValue;

    private const int LongValueBytes = 256 * 1024;

    private uint _hash;
    private int _expiryPosition;

    private protected Item(ulong hash, LogIndex version)
    {
        Hash = hash;
        Version = version;
    }

    public abstract ReadOnlySpan<byte> Key { get; }

    /// <summary>The value of a string; empty for other types.</summary>
    public abstract ReadOnlySpan<byte> Value { get; }

    public virtual ItemType Type => ItemType.String;

    /// <summary>The number of elements of a collection; 1 for a string.</summary>
    public virtual long ElementCount => 1;

    /// <summary>
    /// True if replies reference the value instead of copying it. Copying a shorter value is cheaper than forcing its next write to
    /// allocate.
    /// </summary>
    internal bool IsLong => Value.Length > LongValueBytes;

    /// <summary>The length of the <see cref="Value"/>, which is known without reading a cold one.</summary>
    internal virtual int StringLength => Value.Length;

    /// <summary>The index of the entry that last changed the item in any way.</summary>
    public LogIndex Version { get; private protected set; }

    /// <summary>
    /// The expiry in Unix milliseconds, or <see cref="NoExpiry"/>. The key expires with the first entry whose timestamp reaches it (rule
    /// R14).
    /// </summary>
    public virtual long ExpireAt => NoExpiry;

    /// <summary>Returns true if the key is absent after an entry with this timestamp.</summary>
    public bool IsExpired(long stamp) => EndsAt <= stamp;

    /// <summary>The earliest expiry of the key or of any of its hash fields, in Unix milliseconds.</summary>
    public virtual long DueAt => ExpireAt;

    /// <summary>
    /// The bytes of the item, including its key, value, table cell and expiry index entry. The estimate depends only on the contents, so
    /// all replicas agree. Memory shared by two items counts for both, because loading a snapshot would duplicate it.
    /// </summary>
    public abstract long MemoryBytes { get; }

    /// <summary><see cref="MemoryBytes"/> by the features of every level.</summary>
    internal abstract MemoryEstimate Memory { get; }

    /// <summary>The most bytes that the item takes in a snapshot.</summary>
    internal abstract long SnapshotBytes { get; }

    internal ulong Hash
    {
        get => _hash;
        private protected set => _hash = (uint)value;
    }

    /// <summary>Where the item is stored, or the record that it was copied from.</summary>
    internal ItemLocation Location { get; set; }

    /// <summary>The header of a record for the item; null if a record cannot represent its value.</summary>
    internal abstract RecordHeader? Header { get; }

    /// <summary>Recency and frequency of access, for eviction. A record's is a copy, see <see cref="SlabHeap.SetUsage"/>.</summary>
    internal Usage Usage { get; set; }

    /// <summary>The position of an object in the <see cref="ExpiryIndex"/>. Only the writer uses it.</summary>
    internal ref int ExpiryPosition => ref _expiryPosition;

    /// <summary>
    /// Whether the item has an expiry and a <see cref="LockValue"/>. Applied commands depend on it through the memory limits, and a load
    /// derives it from the value, so every write must keep it current.
    /// </summary>
    internal bool IsLock => Header is { IsLock: true };

    /// <summary>The time at which the whole key is gone: its own expiry, or the expiry of its last hash field.</summary>
    private protected virtual long EndsAt => ExpireAt;

    /// <summary>The array that holds only the key, if the item has one. It is immutable, so items may share it.</summary>
    internal virtual byte[]? KeyArray => null;

    /// <summary>The value as memory, which is valid and unchanged for as long as the item is.</summary>
    internal virtual ReadOnlyMemory<byte> ValueMemory => Value.ToArray();

    /// <summary>Returns true if both items stand for the same stored key, which has not been written in between.</summary>
    internal bool IsSameAs(Item? other) => other is not null && Location.Heap is not null && Location == other.Location;

    /// <summary>
    /// Returns true if the key or one of its fields expires after <paramref name="timestamp"/> and at or before <paramref name="later"/>.
    /// </summary>
    internal virtual bool ChangesBetween(long timestamp, long later) => EndsAt > timestamp && EndsAt <= later;

    /// <summary>Returns the item as visible after an entry with this timestamp; null if it has expired.</summary>
    internal virtual Item? AsOf(long timestamp) => IsExpired(timestamp) ? null : this;

    /// <summary>
    /// Returns an item with this key and value that never changes. Outside the replica's thread, the result is valid only if the sequence
    /// counter did not change from before the lookup until after this call.
    /// </summary>
    public abstract Item Pin();

    [Obsolete("Use Pin.")]
    public Item Keep() => Pin();

    /// <summary>Fills a new record that has the item's <see cref="Header"/>.</summary>
    internal virtual void CopyValueTo(in KeyRecord record) => Value.CopyTo(record.Value);
}
