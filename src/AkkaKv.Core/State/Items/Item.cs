namespace AkkaKv.Core.State;

/// <summary>
/// A key with its value, version and expiry. A new value that fits is written in place (<see cref="TryOverwrite"/>); other writes replace
/// the item. Items in a <see cref="PointInTimeView"/> never change. Any other reader outside the replica's thread must validate what it
/// read against the sequence counter of <see cref="KeyValueState"/>, and must call <see cref="Pin"/> to use the item after that. Items
/// without an expiry, the common case, have no field for one.
/// </summary>
public abstract class Item
{
    /// <summary>The expiry of an item that never expires. It compares later than any time.</summary>
    public const long NoExpiry = long.MaxValue;

    private const int LongValueBytes = 256 * 1024;

    private readonly uint _hash;
    private uint _usage;

    private protected Item(ulong hash, LogIndex version)
    {
        _hash = (uint)hash;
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
    /// The heap bytes of the item, including its key, value, table cell and expiry index entry. The estimate depends only on the contents,
    /// so all replicas agree. Memory shared by two items counts for both, because loading a snapshot would duplicate it.
    /// </summary>
    public abstract long MemoryBytes { get; }

    /// <summary>The most bytes that the item takes in a snapshot. A write in place does not change it.</summary>
    internal abstract long SnapshotBytes { get; }

    internal ulong Hash => _hash;

    /// <summary>The recency and frequency of access, for eviction. Any thread may update it; a concurrent update may be lost.</summary>
    internal Usage Usage
    {
        get => new(_usage);
        set => _usage = value.Bits;
    }

    /// <summary>The time at which the whole key is gone: its own expiry, or the expiry of its last hash field.</summary>
    private protected virtual long EndsAt => NoExpiry;

    /// <summary>The array that holds only the key, if the item has one. It is immutable, so items may share it.</summary>
    internal virtual byte[]? KeyArray => null;

    /// <summary>The array that holds only the value and spare capacity, if the item has one.</summary>
    internal virtual byte[]? ValueArray => null;

    /// <summary>
    /// The value as memory that outlives the call. It aliases <see cref="ValueArray"/> if there is one, and may then change unless the item
    /// is pinned.
    /// </summary>
    internal ReadOnlyMemory<byte> ValueMemory => ValueArray?.AsMemory(0, Value.Length) ?? Value.ToArray();

    /// <summary>False if the value is pinned or shared with another item, and so must not be modified in place.</summary>
    internal virtual bool OwnsValue => true;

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

    /// <summary>
    /// Returns a copy at a new address, or this item if copying would not reduce fragmentation. Called on the replica's thread between
    /// entries.
    /// </summary>
    internal abstract Item Relocate();

    /// <summary>
    /// Opens the value for overwriting in place, if the new length fits. The span still holds the old bytes. Called only on the replica's
    /// thread while an entry is applied.
    /// </summary>
    /// <param name="length">The length of the new value.</param>
    /// <param name="version">The index of the writing entry.</param>
    /// <param name="value">The span to write to.</param>
    internal abstract bool TryOverwrite(int length, LogIndex version, out Span<byte> value);

    /// <summary>Creates an item. The key and value are copied, unless the item can adopt the given arrays.</summary>
    /// <param name="key">The key.</param>
    /// <param name="keyArray">An immutable array that holds exactly the key, or null.</param>
    /// <param name="hash">The hash of the key.</param>
    /// <param name="value">The value.</param>
    /// <param name="valueArray">An unshared array that begins with the value, or null.</param>
    /// <param name="version">The index of the writing entry.</param>
    /// <param name="expireAt">The expiry in Unix milliseconds, or <see cref="NoExpiry"/>.</param>
    internal static Item Create(
        ReadOnlySpan<byte> key, byte[]? keyArray, ulong hash, ReadOnlySpan<byte> value, byte[]? valueArray, LogIndex version, long expireAt)
    {
        if (expireAt == NoExpiry && SmallItem.TryCreate(key, hash, value, version) is { } small) return small;
        keyArray ??= key.ToArray();
        valueArray ??= value.ToArray();
        return expireAt == NoExpiry
            ? new LargeItem(keyArray, hash, valueArray, value.Length, version)
            : new ExpiringItem(keyArray, hash, valueArray, value.Length, version, expireAt) { IsLock = LockValue.Matches(value) };
    }
}

/// <summary>A string item whose key and value are separate arrays.</summary>
/// <param name="length">The length of the value. The rest of its array is spare capacity.</param>
internal class LargeItem(byte[] key, ulong hash, byte[] value, int length, LogIndex version) : Item(hash, version)
{
    /// <summary>The maximum spare capacity after a value. An item has only two bytes left to store it.</summary>
    public const int SpareBytesMax = ushort.MaxValue;

    /// <summary>Larger arrays are on the large object heap, which reuses free space, so they are not relocated.</summary>
    private const int RelocatedBytesMax = 80_000;

    private readonly ushort _spare = checked((ushort)(value.Length - length));
    private bool _isShared;

    public sealed override ReadOnlySpan<byte> Key => key;

    public sealed override ReadOnlySpan<byte> Value => value.AsSpan(0, value.Length - _spare);

    public override long MemoryBytes =>
        HeapSize.TableCell + HeapSize.LargeItem + HeapSize.OfBytes(key.Length) + HeapSize.OfBytes(Value.Length);

    internal sealed override long SnapshotBytes => (long)SnapshotFormat.ItemHeaderBytes + key.Length + Value.Length;

    internal sealed override byte[] KeyArray => key;

    internal sealed override byte[] ValueArray => value;

    internal sealed override bool OwnsValue
    {
        get
        {
            // Pairs with the fence in Pin. The writer has already made the sequence counter odd, so either it sees the flag, or the pinning
            // reader sees the changed counter and discards the item.
            Interlocked.MemoryBarrier();
            return !Volatile.Read(ref _isShared);
        }
    }

    public sealed override Item Pin()
    {
        if (Volatile.Read(ref _isShared)) return this;
        Volatile.Write(ref _isShared, true);
        Interlocked.MemoryBarrier();
        return this;
    }

    internal sealed override Item Relocate() =>
        value.Length > RelocatedBytesMax || !OwnsValue ? this : Copy(key.ToArray(), Value.ToArray());

    private protected virtual LargeItem Copy(byte[] newKey, byte[] newValue) => new(newKey, Hash, newValue, newValue.Length, Version);

    internal sealed override bool TryOverwrite(int length, LogIndex version, out Span<byte> bytes)
    {
        bytes = value.AsSpan(0, value.Length - _spare);
        if (length != bytes.Length || !OwnsValue) return false;
        Version = version;
        return true;
    }
}

/// <summary>A string item with an expiry. Only the writer uses its position in the <see cref="ExpiryIndex"/>.</summary>
internal sealed class ExpiringItem(byte[] key, ulong hash, byte[] value, int length, LogIndex version, long expireAt)
    : LargeItem(key, hash, value, length, version), IExpiring
{
    public override long ExpireAt => expireAt;

    private protected override long EndsAt => expireAt;

    public override long MemoryBytes => base.MemoryBytes + HeapSize.Expiry;

    public int HeapIndex { get; set; } = -1;

    /// <summary>
    /// Whether the item was created with a <see cref="LockValue"/>. A write in place does not update this, so replicas may disagree, and no
    /// applied command may depend on it.
    /// </summary>
    public required bool IsLock { get; init; }

    private protected override LargeItem Copy(byte[] newKey, byte[] newValue) =>
        new ExpiringItem(newKey, Hash, newValue, newValue.Length, Version, expireAt) { IsLock = IsLock };
}
