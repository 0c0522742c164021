using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A Redis hash. Like a key, a field expires with the first entry whose timestamp reaches its expiry (rule R14). Expired fields are hidden
/// immediately and removed incrementally, however many expire at once.
/// </summary>
/// <param name="Elements">The fields and values, including expired fields that have not been removed yet.</param>
/// <param name="Times">The expiries of the fields that have one.</param>
/// <param name="Timestamp">The time at which expiry is evaluated.</param>
internal readonly record struct HashValue(Tree Elements, ScoreIndex Times, long Timestamp) : ICollectionValue<HashValue>
{
    public static ItemType Type => ItemType.Hash;

    /// <summary>The most trees that hold a field: one for its value, and two for an expiry.</summary>
    public const int TreesMax = 3;

    public int Trees => Times.IsEmpty ? 1 : TreesMax;

    public NameMap Fields => new(Elements);

    public long Count => Elements.Count - ExpiredCount;

    public bool IsEmpty => Elements.IsEmpty || (!Times.IsEmpty && Count == 0);

    public ICollectionIndex? Index => Times.IsEmpty ? null : new FieldExpiryIndex(Times, Elements.Count);

    private long ExpiredCount => Times.IsEmpty ? 0 : Times.From((ulong)Timestamp + 1).Index;

    public static HashValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        index is FieldExpiryIndex times
            ? new HashValue(elements, times.Times, Math.Max(timestamp, times.Timestamp))
            : new HashValue(elements, default, timestamp);

    /// <summary>Returns the cursor of a field. It has no element if the field is absent or expired.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> field) => IsExpired(field) ? default : Fields.Find(field);

    /// <summary>Returns the indexes in <see cref="Elements"/> of the unexpired fields; null if no field has expired.</summary>
    public long[]? FindLiveIndexes()
    {
        if (ExpiredCount == 0) return null;
        var (indexes, found) = (new long[Count], 0);
        for (var fields = EnumerateFields(); fields.IsFound; fields.MoveNext()) indexes[found++] = fields.Index;
        return indexes;
    }

    /// <summary>Returns a cursor at the first unexpired field.</summary>
    public FieldCursor EnumerateFields() => new(this);

    /// <summary>Returns true if the cursor is at an unexpired field.</summary>
    public bool IsLive(in TreeCursor cursor) => cursor.IsFound && !IsExpired(NameTree.At(cursor));

    /// <summary>
    /// Returns the expiry of a field in Unix milliseconds; <see cref="Item.NoExpiry"/> if the field has none or is absent.
    /// </summary>
    public long ExpiryOf(ReadOnlySpan<byte> field) => Times.TryGet(field, out var time) ? (long)time : Item.NoExpiry;

    /// <summary>Returns the hash with a field set, and its expiry replaced by <paramref name="expireAt"/>.</summary>
    /// <param name="keepsOrder">True if a small hash keeps its fields in insertion order. An expired field is then inserted anew.</param>
    public HashValue Put(
        ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAt = Item.NoExpiry, TreeWriter? writer = null,
        bool keepsOrder = false)
    {
        if (IsExpired(field)) return Remove(field).Put(field, value, expireAt, writer, keepsOrder);
        var hash = this with { Elements = Fields.Put(field, value, keepsOrder ? NameMap.SequencedFieldsMax : 0, writer) };
        return Times.IsEmpty && expireAt == Item.NoExpiry ? hash : hash.Expire(field, expireAt);
    }

    /// <summary>Returns the hash with several fields set, given as field-value pairs. Unexpired fields keep their expiries.</summary>
    /// <param name="keepsOrder">As for one field.</param>
    public HashValue Put(RequestArguments pairs, bool keepsOrder, TreeWriter? writer = null)
    {
        var hash = WithoutExpired(pairs);
        if (keepsOrder && hash.Fields.MayAppend(pairs.Count / 2, NameMap.SequencedFieldsMax))
            return hash with { Elements = hash.Fields.PutAll(pairs, NameMap.SequencedFieldsMax, writer) };

        using var edit = new TreeEdit(pairs.Count / 2);
        for (var i = 0; i < pairs.Count; i += 2) NameTree.Put(edit, pairs[i], pairs[i + 1]);
        return hash with { Elements = edit.ApplyTo(hash.Fields.ToHashed()) };
    }

    /// <summary>
    /// Returns the hash with the expiry of an existing field changed. <see cref="Item.NoExpiry"/> clears the expiry, and a past time
    /// removes the field.
    /// </summary>
    public HashValue Expire(ReadOnlySpan<byte> field, long expireAt) =>
        expireAt == Item.NoExpiry ? this with { Times = Times.Remove(field) }
        : expireAt <= Timestamp ? Remove(field)
        : this with { Times = Times.Put(field, (ulong)expireAt) };

    /// <summary>Returns the hash without a field, which must exist.</summary>
    public HashValue Remove(ReadOnlySpan<byte> field) => this with { Elements = Fields.Find(field).Remove(), Times = Times.Remove(field) };

    /// <summary>Returns the hash with the expiry of several existing fields changed.</summary>
    /// <param name="fields">The arguments, starting at the first field.</param>
    /// <param name="step">The distance between fields in the arguments.</param>
    /// <param name="expireAt">The new expiry of all the fields.</param>
    public HashValue Expire(RequestArguments fields, int step, long expireAt) =>
        expireAt == Item.NoExpiry ? this with { Times = Times.Remove(fields, step) }
        : expireAt <= Timestamp ? Remove(fields, step)
        : this with { Times = Times.Put(fields, step, (ulong)expireAt) };

    /// <summary>Returns the hash without the given fields. Absent fields are ignored.</summary>
    public HashValue Remove(RequestArguments fields, int step = 1, TreeWriter? writer = null) =>
        this with { Elements = Fields.Remove(fields, step, writer), Times = Times.Remove(fields, step) };

    /// <summary>Returns the hash with up to <paramref name="max"/> expired fields removed.</summary>
    public HashValue Sweep(int max, out int removed)
    {
        var hash = this;
        for (removed = 0; removed < max && !hash.Times.IsEmpty; removed++)
        {
            var soonest = hash.Times.Order.First;
            if (ScoreIndex.NumberAt(soonest) > (ulong)Timestamp) break;
            hash = hash.Remove(ScoreIndex.NameAt(soonest));
        }

        return hash;
    }

    private bool IsExpired(ReadOnlySpan<byte> field) => !Times.IsEmpty && ExpiryOf(field) <= Timestamp;

    /// <summary>Returns the hash without those fields of some field-value pairs that have expired.</summary>
    private HashValue WithoutExpired(RequestArguments pairs)
    {
        if (ExpiredCount == 0) return this;
        var areExpired = new bool[pairs.Count];
        for (var i = 0; i < pairs.Count; i += 2) areExpired[i] = IsExpired(pairs[i]);
        return Remove(pairs.Where(areExpired));
    }
}
