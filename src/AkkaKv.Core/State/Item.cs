namespace AkkaKv.Core.State;

/// <summary>
/// What a key holds, the key included. A value whose length fits is written in place (<see cref="TryOverwrite"/>), other writes replace the
/// whole item. What a capture took does not change; whoever else reads on another thread than the replica's reads under the sequence of
/// <see cref="KeyValueState"/>, which tells him to forget what he read meanwhile, or keeps the item first (<see cref="Pin"/>).
/// Items without an expiry, by far the most, do not pay for one.
/// </summary>
public abstract class Item
{
    /// <summary>The expiry of an item that has none: later than every time.</summary>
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

    /// <summary>That of a string; no other type has one.</summary>
    public abstract ReadOnlySpan<byte> Value { get; }

    public virtual ItemType Type => ItemType.String;

    /// <summary>Elements of a collection; 1 for a string.</summary>
    public virtual long ElementCount => 1;

    /// <summary>
    /// Replies refer to its value instead of copying it. A shorter one is copied sooner than its next write has to find another place.
    /// </summary>
    internal bool IsLong => Value.Length > LongValueBytes;

    /// <summary>Index of the entry that wrote it: an item that changed in any way has another one.</summary>
    public LogIndex Version { get; private protected set; }

    /// <summary>Unix milliseconds; <see cref="NoExpiry"/> for none. Over when an entry has a stamp that reaches it (rule R14).</summary>
    public virtual long ExpireAt => NoExpiry;

    /// <summary>True if the key is absent after an entry with this stamp.</summary>
    public bool IsExpired(long timestamp) => EndsAt <= timestamp;

    /// <summary>When something of it is over: that of the key, or of a field of a hash. Unix milliseconds.</summary>
    public virtual long DueAt => ExpireAt;

    /// <summary>
    /// Bytes that it takes on the heap with its key, its value, its slot in the table and its place among the expiries. They follow from
    /// what it holds alone, so all replicas agree: what two items share counts for both, as a snapshot would part them.
    /// </summary>
    public abstract long MemoryBytes { get; }

    internal ulong Hash => _hash;

    /// <summary>When and how often it was used. Any thread may count a use; of two at the same moment one may be lost.</summary>
    internal Usage Usage
    {
        get => new(_usage);
        set => _usage = value.Bits;
    }

    /// <summary>When all of it is over.</summary>
    private protected virtual long EndsAt => NoExpiry;

    /// <summary>The key in an array of its own, if it has one; nobody writes to it, so other items may share it.</summary>
    internal virtual byte[]? KeyArray => null;

    /// <summary>The array that begins with the value and holds nothing else, if there is one.</summary>
    internal virtual byte[]? ValueArray => null;

    /// <summary>The value beyond this call, where it lies if it has an array: that changes unless the item is kept.</summary>
    internal ReadOnlyMemory<byte> ValueMemory => ValueArray?.AsMemory(0, Value.Length) ?? Value.ToArray();

    /// <summary>False when somebody else may look at its value as long as he likes, so that it must not change.</summary>
    internal virtual bool OwnsValue => true;

    /// <summary>True if something of it ends after an entry with one stamp, and by one with a later stamp.</summary>
    internal virtual bool ChangesBetween(long timestamp, long later) => EndsAt > timestamp && EndsAt <= later;

    /// <summary>What is there of it after an entry with this stamp; null when nothing is.</summary>
    internal virtual Item? AsOf(long timestamp) => IsExpired(timestamp) ? null : this;

    /// <summary>
    /// An item with this key and value that never changes. On another thread than the replica's it counts only if the sequence did not move
    /// from before this item was found until after this call.
    /// </summary>
    public abstract Item Pin();

    /// <summary>The same in another place of memory; itself if that gains nothing. Between two entries, on the replica's thread.</summary>
    internal abstract Item Relocate();

    /// <summary>
    /// Makes room in place for another value, if it can: the bytes of the old one are still there. The replica's thread only, within the
    /// application of an entry.
    /// </summary>
    /// <param name="length">Of the other value.</param>
    /// <param name="version">Index of the entry that writes it.</param>
    /// <param name="value">Where to write it.</param>
    internal abstract bool TryOverwrite(int length, LogIndex version, out Span<byte> value);

    /// <summary>An item that owns its bytes: they are copied, except from an array that it may have.</summary>
    /// <param name="key">The key.</param>
    /// <param name="keyArray">An array that holds just the key and never changes, if there is one.</param>
    /// <param name="hash">Of the key.</param>
    /// <param name="value">The value.</param>
    /// <param name="valueArray">An array that begins with the value and that nobody else has, if there is one.</param>
    /// <param name="version">Index of the entry that writes it.</param>
    /// <param name="expireAt">Unix milliseconds, or <see cref="NoExpiry"/>.</param>
    internal static Item Create(
        ReadOnlySpan<byte> key, byte[]? keyArray, ulong hash, ReadOnlySpan<byte> value, byte[]? valueArray, LogIndex version, long expireAt)
    {
        if (expireAt == NoExpiry && SmallItem.TryCreate(key, hash, value, version) is { } small) return small;
        keyArray ??= key.ToArray();
        valueArray ??= value.ToArray();
        return expireAt == NoExpiry
            ? new LargeItem(keyArray, hash, valueArray, value.Length, version)
            : new ExpiringItem(keyArray, hash, valueArray, value.Length, version, expireAt);
    }
}

/// <summary>An item whose key and value are arrays.</summary>
/// <param name="length">Of the value, with which its array begins.</param>
internal class LargeItem(byte[] key, ulong hash, byte[] value, int length, LogIndex version) : Item(hash, version)
{
    /// <summary>Room behind a value into which it may grow: two bytes are what an item has left to count it.</summary>
    public const int SpareBytesMax = ushort.MaxValue;

    /// <summary>Larger arrays have a heap of their own, where what is free is used again.</summary>
    private const int RelocatedBytesMax = 80_000;

    private readonly ushort _spare = checked((ushort)(value.Length - length));
    private bool _isShared;

    public sealed override ReadOnlySpan<byte> Key => key;

    public sealed override ReadOnlySpan<byte> Value => value.AsSpan(0, value.Length - _spare);

    public override long MemoryBytes => HeapSize.Slot + HeapSize.LargeItem + HeapSize.OfBytes(key.Length) + HeapSize.OfBytes(Value.Length);

    internal sealed override byte[] KeyArray => key;

    internal sealed override byte[] ValueArray => value;

    internal sealed override bool OwnsValue
    {
        get
        {
            // Either the writer sees that a reader keeps the item, or the reader sees that the sequence has moved.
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

/// <summary>An item with an expiry, and its place in the <see cref="ExpiryIndex"/>, which belongs to the writer alone.</summary>
internal sealed class ExpiringItem(byte[] key, ulong hash, byte[] value, int length, LogIndex version, long expireAt)
    : LargeItem(key, hash, value, length, version), IExpiring
{
    public override long ExpireAt => expireAt;

    private protected override long EndsAt => expireAt;

    public override long MemoryBytes => base.MemoryBytes + HeapSize.Expiry;

    public int HeapIndex { get; set; } = -1;

    private protected override LargeItem Copy(byte[] newKey, byte[] newValue) =>
        new ExpiringItem(newKey, Hash, newValue, newValue.Length, Version, expireAt);
}
