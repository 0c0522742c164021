namespace AkkaKv.Core.State;

/// <summary>A string whose key and value are arrays of their own: one that is too long for a record, or the copy of a record.</summary>
/// <param name="key">An immutable array.</param>
/// <param name="value">An array that begins with the value. The rest is spare capacity, and is zero.</param>
/// <param name="length">The length of the value.</param>
internal sealed class StringItem(byte[] key, ulong hash, byte[] value, int length, LogIndex version, long expireAt) : Item(hash, version)
{
    private readonly bool _isLock = RecordHeader.OfString(key.Length, value.AsSpan(0, length), version, expireAt).IsLock;
    private bool _isShared;

    /// <summary>Creates an item that belongs to no table, with a copy of the key and the value.</summary>
    public StringItem(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
        : this(key.ToArray(), hash: 0, value.ToArray(), value.Length, version, expireAt)
    {
    }

    public override ReadOnlySpan<byte> Key => key;

    public override ReadOnlySpan<byte> Value => value.AsSpan(0, length);

    public override long ExpireAt => expireAt;

    public override long MemoryBytes => Memory.Bytes;

    /// <summary>The array that holds only the value and spare capacity.</summary>
    public byte[] ValueArray => value;

    /// <summary>False if the value is pinned or shared with another item, and so must not be modified in place.</summary>
    public bool OwnsValue
    {
        get
        {
            // Pairs with the fence in Pin. The writer has already made the sequence counter odd, so either it sees the flag, or the pinning
            // reader sees the changed counter and discards the item.
            Interlocked.MemoryBarrier();
            return !Volatile.Read(ref _isShared);
        }
    }

    internal override MemoryEstimate Memory => MemoryEstimate.Of(Header!.Value);

    internal override long SnapshotBytes => (long)SnapshotFormat.ItemHeaderBytes + key.Length + length;

    internal override RecordHeader? Header => new RecordHeader(ItemType.String, Version, expireAt, key.Length, length, IsLock: _isLock);

    internal override byte[] KeyArray => key;

    internal override ReadOnlyMemory<byte> ValueMemory => value.AsMemory(0, length);

    /// <summary>Opens the value for overwriting in place, unless it is pinned or has another length. The span has the old bytes.</summary>
    public bool TryOverwrite(int newLength, LogIndex newVersion, out Span<byte> bytes)
    {
        bytes = value.AsSpan(0, length);
        if (newLength != length || !OwnsValue) return false;
        Version = newVersion;
        return true;
    }

    public override Item Pin()
    {
        if (Volatile.Read(ref _isShared)) return this;
        Volatile.Write(ref _isShared, true);
        Interlocked.MemoryBarrier();
        return this;
    }
}
