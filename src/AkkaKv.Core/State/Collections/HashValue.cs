using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Fields and their values. A field may have a time at which it expires: it is gone when an entry has a stamp that reaches it, as a key is
/// (rule R14), and what is gone is removed later and a little at a time, however many fields end at once.
/// </summary>
/// <param name="Elements">The fields and their values, those included that are gone and still to be removed.</param>
/// <param name="Times">When fields expire; not all of them do.</param>
/// <param name="Timestamp">The time at which one looks.</param>
internal readonly record struct HashValue(Tree Elements, ScoreIndex Times, long Timestamp) : ICollectionValue<HashValue>
{
    public static ItemType Type => ItemType.Hash;

    public NameTree Fields => new(Elements);

    public long Count => Elements.Count - ExpiredCount;

    public bool IsEmpty => Elements.IsEmpty || (!Times.IsEmpty && Count == 0);

    public ICollectionIndex? Index => Times.IsEmpty ? null : new FieldExpiryIndex(Times, Elements.Count);

    private long ExpiredCount => Times.IsEmpty ? 0 : Times.From((ulong)Timestamp + 1).Index;

    public static HashValue Of(Tree elements, ICollectionIndex? index, long timestamp) =>
        index is FieldExpiryIndex times
            ? new HashValue(elements, times.Times, Math.Max(timestamp, times.Timestamp))
            : new HashValue(elements, default, timestamp);

    /// <summary>Where a field stands; a place without an element when it is not there.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> field)
    {
        var cursor = Fields.Find(field);
        return IsLive(cursor) ? cursor : default;
    }

    /// <summary>The places in <see cref="Elements"/> of the fields that are there; null when all of them are.</summary>
    public long[]? FindLiveIndexes()
    {
        if (ExpiredCount == 0) return null;
        var (indexes, found) = (new long[Count], 0);
        for (var fields = EnumerateFields(); fields.IsFound; fields.MoveNext()) indexes[found++] = fields.Index;
        return indexes;
    }

    /// <summary>Begins with the first field.</summary>
    public FieldCursor EnumerateFields() => new(this);

    /// <summary>True if a field stands at a place, and is not gone.</summary>
    public bool IsLive(in TreeCursor cursor) => cursor.IsFound && (Times.IsEmpty || ExpiryOf(NameTree.At(cursor)) > Timestamp);

    /// <summary>Unix milliseconds; <see cref="Item.NoExpiry"/> for a field that has no time, or is not there.</summary>
    public long ExpiryOf(ReadOnlySpan<byte> field) => Times.TryGet(field, out var time) ? (long)time : Item.NoExpiry;

    /// <summary>With a field, which loses the time that it had or gets another one.</summary>
    public HashValue Put(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAt = Item.NoExpiry, TreeWriter? writer = null) =>
        (this with { Elements = Fields.Put(field, value, writer).Tree }).Expire(field, expireAt);

    /// <summary>With fields, each with its value behind it. Those that are there keep their times.</summary>
    public HashValue Put(RequestArguments pairs)
    {
        using var edit = new TreeEdit(pairs.Count / 2);
        var areExpired = new bool[ExpiredCount == 0 ? 0 : pairs.Count];
        for (var i = 0; i < pairs.Count; i += 2)
        {
            NameTree.Put(edit, pairs[i], pairs[i + 1]);
            if (areExpired.Length > 0) areExpired[i] = ExpiryOf(pairs[i]) <= Timestamp;
        }

        var times = areExpired.Length > 0 ? Times.Remove(pairs.Where(areExpired), step: 1) : Times;
        return this with { Elements = edit.ApplyTo(Elements), Times = times };
    }

    /// <summary>With another time for a field that is there: none, a later one, or one that has passed, which removes it.</summary>
    public HashValue Expire(ReadOnlySpan<byte> field, long expireAt) =>
        expireAt == Item.NoExpiry ? this with { Times = Times.Remove(field) }
        : expireAt <= Timestamp ? Remove(field)
        : this with { Times = Times.Put(field, (ulong)expireAt) };

    /// <summary>Without a field that is there.</summary>
    public HashValue Remove(ReadOnlySpan<byte> field) => this with { Elements = Fields.Find(field).Remove(), Times = Times.Remove(field) };

    /// <summary>The same for many fields.</summary>
    /// <param name="fields">The first of them, and what stands behind it.</param>
    /// <param name="step">From one field to the next.</param>
    /// <param name="expireAt">Of all of them.</param>
    public HashValue Expire(RequestArguments fields, int step, long expireAt) =>
        expireAt == Item.NoExpiry ? this with { Times = Times.Remove(fields, step) }
        : expireAt <= Timestamp ? Remove(fields, step)
        : this with { Times = Times.Put(fields, step, (ulong)expireAt) };

    /// <summary>Without any of these fields, as far as they are there.</summary>
    public HashValue Remove(RequestArguments fields, int step = 1, TreeWriter? writer = null) =>
        this with { Elements = Fields.Remove(fields, step, writer).Tree, Times = Times.Remove(fields, step) };

    /// <summary>Without some of those that are gone.</summary>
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
}
