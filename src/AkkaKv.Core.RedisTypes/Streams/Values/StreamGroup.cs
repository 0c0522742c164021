using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// A consumer group of a stream. Each entry is delivered to one consumer and stays pending until it is acknowledged. The value is
/// immutable: a change returns a new group, and its <see cref="Saved"/> tree is then stored in the stream.
/// </summary>
/// <param name="All">The tree of all groups of the stream.</param>
/// <param name="Number">The number of this group in that tree.</param>
/// <param name="Last">The id of the last delivered entry.</param>
/// <param name="Read">The number of entries added up to that id; -1 if it is unknown.</param>
internal readonly record struct StreamGroup(Tree All, uint Number, StreamId Last, long Read)
{
    private const int RecordBytes = StreamId.Bytes + sizeof(long);

    /// <summary>The number of elements that can be copied in the time that one removal takes.</summary>
    private const int CopiesPerRemoval = 8;

    private const byte PendingKind = 2;

    /// <summary>The groups by name, under owner 0. The data of each group has the group's number plus one as its owner.</summary>
    private static readonly NameTable Names = new(0, RecordBytes);

    private uint Owner => Number + 1;

    private NameTable Consumers => new(Owner, StreamConsumer.RecordBytes);

    /// <summary>The pending entries, by id.</summary>
    private TreeSection Pending => new(Owner, PendingKind);

    /// <summary>The pending ids, by consumer.</summary>
    private TreeSection Owned => new(Owner, 3);

    public long PendingCount => Pending.CountIn(All);

    /// <summary>The lowest pending id. At least one entry must be pending.</summary>
    public StreamId FirstPending => StreamId.Read(TreeSection.KeyAt(PendingFrom(StreamId.Zero)));

    /// <summary>The highest pending id. At least one entry must be pending.</summary>
    public StreamId LastPending
    {
        get
        {
            var cursor = Owned.From(All, []);
            cursor.MovePrevious();
            return StreamId.Read(TreeSection.KeyAt(cursor));
        }
    }

    public long ConsumerCount => Consumers.CountIn(All);

    /// <summary>The tree of all groups, with the current <see cref="Last"/> and <see cref="Read"/> of this group written to it.</summary>
    public Tree Saved
    {
        get
        {
            Span<byte> record = stackalloc byte[RecordBytes];
            Last.Write(record);
            BinaryPrimitives.WriteInt64BigEndian(record[StreamId.Bytes..], Read);
            return Names.Put(All, Number, record);
        }
    }

    public static long CountIn(Tree all) => Names.CountIn(all);

    /// <summary>Enumerates the groups in the order of their names.</summary>
    public static IEnumerable<StreamGroup> In(Tree all)
    {
        for (var cursor = Names.First(all); Names.Has(cursor); cursor.MoveNext()) yield return Of(all, NameTable.NumberAt(cursor));
    }

    /// <summary>Lists the pending entries that differ between two versions of the tree, with the numbers of their groups.</summary>
    public static IEnumerable<(uint Group, StreamId Id)> FindChangedPending(Tree old, Tree current) =>
        from change in TreeDiff.FindChanges(old, current)
        let section = TreeSection.Of(change.Key.Span)
        where section is { Owner: > 0, Kind: PendingKind }
        select (section.Owner - 1, StreamId.Read(change.Key.Span[^StreamId.Bytes..]));

    public static bool TryFind(Tree all, ReadOnlySpan<byte> name, out StreamGroup group)
    {
        var isFound = Names.TryFind(all, name, out var number);
        group = isFound ? Of(all, number) : default;
        return isFound;
    }

    /// <summary>Returns the tree of groups with a new group, whose name must be unused.</summary>
    public static Tree Create(Tree all, ReadOnlySpan<byte> name, StreamId last, long read)
    {
        all = Names.Add(all, name, stackalloc byte[RecordBytes], out var number);
        return new StreamGroup(all, number, last, read).Saved;
    }

    public ReadOnlySpan<byte> Name() => Names.NameOf(All, Number);

    /// <summary>Returns the tree of groups without this group.</summary>
    public Tree Destroyed() => Names.Remove(TreeSection.RemoveOwner(All, Owner), Number);

    public bool TryFindConsumer(ReadOnlySpan<byte> name, out StreamConsumer consumer)
    {
        var isFound = Consumers.TryFind(All, name, out var number);
        consumer = isFound ? ConsumerOf(number) : default;
        return isFound;
    }

    public IEnumerable<StreamConsumer> ListConsumers()
    {
        for (var cursor = Consumers.First(All); Consumers.Has(cursor); cursor.MoveNext())
        {
            yield return ConsumerOf(NameTable.NumberAt(cursor));
        }
    }

    public ReadOnlySpan<byte> NameOf(uint consumer) => Consumers.NameOf(All, consumer);

    /// <summary>Returns the number of entries that are pending for a consumer.</summary>
    public long CountOf(uint consumer) => OwnedFrom(consumer + 1, StreamId.Zero).Index - OwnedFrom(consumer, StreamId.Zero).Index;

    /// <summary>Returns the group with a new consumer, whose name must be unused.</summary>
    public StreamGroup AddConsumer(ReadOnlySpan<byte> name, long now, out StreamConsumer consumer)
    {
        var all = Consumers.Add(All, name, stackalloc byte[StreamConsumer.RecordBytes], out var number);
        consumer = new StreamConsumer(number, now, StreamConsumer.Never);
        return (this with { All = all }).Put(consumer);
    }

    /// <summary>Returns the group with the times of an existing consumer updated.</summary>
    public StreamGroup Put(in StreamConsumer consumer)
    {
        Span<byte> record = stackalloc byte[StreamConsumer.RecordBytes];
        consumer.Write(record);
        return this with { All = Consumers.Put(All, consumer.Number, record) };
    }

    /// <summary>Returns the cost of removing a consumer, in element visits.</summary>
    public long WorkOfRemoval(uint consumer) => Math.Min(CopiesPerRemoval * CountOf(consumer), 2 * All.Count);

    /// <summary>Returns true if a consumer has so many of the entries that copying the rest is cheaper than removing each.</summary>
    public bool IsRebuiltByRemovalOf(uint consumer) => CopiesPerRemoval * CountOf(consumer) > 2 * All.Count;

    /// <summary>Returns the group without a consumer and its pending entries.</summary>
    public StreamGroup RemoveConsumer(uint consumer)
    {
        var all = All;
        if (!IsRebuiltByRemovalOf(consumer))
        {
            using var edit = new PendingEdit(this, CountOf(consumer));
            foreach (var (id, entry) in ListPending(StreamId.Zero, consumer)) edit.Remove(id, entry);
            all = edit.Apply().All;
        }
        else
        {
            var rest = new TreeBuilder();
            for (var cursor = all.First; cursor.IsFound; cursor.MoveNext())
            {
                var isOwned = Pending.Has(cursor) && PendingEntry.Read(cursor.Value).Consumer == consumer;
                if (!isOwned) rest.TryAdd(cursor.Key, cursor.Value, isOrdered: true);
            }

            all = rest.Complete();
        }

        var changed = this with { All = all };
        all = changed.OwnedFrom(consumer, StreamId.Zero).RemoveTo(changed.OwnedFrom(consumer + 1, StreamId.Zero));
        return this with { All = Consumers.Remove(all, consumer) };
    }

    public bool TryFindPending(StreamId id, out PendingEntry entry)
    {
        var cursor = Find(All, id);
        entry = cursor.IsFound ? PendingEntry.Read(cursor.Value) : default;
        return cursor.IsFound;
    }

    /// <summary>Enumerates the pending entries from an id on, in id order, for one consumer or for all.</summary>
    public IEnumerable<(StreamId Id, PendingEntry Entry)> ListPending(StreamId from, uint? consumer = null)
    {
        if (consumer is { } owner)
        {
            for (var cursor = OwnedFrom(owner, from); Owned.Has(cursor) && ConsumerAt(cursor) == owner; cursor.MoveNext())
            {
                var id = StreamId.Read(TreeSection.KeyAt(cursor)[sizeof(uint)..]);
                yield return (id, PendingEntry.Read(Find(All, id).Value));
            }

            yield break;
        }

        for (var cursor = PendingFrom(from); Pending.Has(cursor); cursor.MoveNext())
            yield return (StreamId.Read(TreeSection.KeyAt(cursor)), PendingEntry.Read(cursor.Value));
    }

    /// <summary>Returns the group with an entry pending for a consumer, replacing any previous owner.</summary>
    public StreamGroup Put(StreamId id, in PendingEntry entry)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        Span<byte> value = stackalloc byte[PendingEntry.Bytes];
        id.Write(key);
        entry.Write(value);
        var all = Pending.Put(All, key, value);
        var isPending = TryFindPending(id, out var before);
        if (isPending && before.Consumer == entry.Consumer) return this with { All = all };
        if (isPending) all = FindOwned(all, before.Consumer, id).Remove();
        return this with { All = Owned.Put(all, OwnedKey(entry.Consumer, id, stackalloc byte[OwnedKeyBytes]), []) };
    }

    /// <summary>Makes an entry pending for a consumer, as part of a batch edit of <see cref="All"/>.</summary>
    public void Put(TreeEdit edit, StreamId id, in PendingEntry entry)
    {
        Span<byte> key = stackalloc byte[OwnedKeyBytes];
        Span<byte> value = stackalloc byte[PendingEntry.Bytes];
        if (TryFindPending(id, out var before)) Owned.Remove(edit, OwnedKey(before.Consumer, id, key));
        Owned.Put(edit, OwnedKey(entry.Consumer, id, key), []);
        entry.Write(value);
        Pending.Put(edit, key[sizeof(uint)..], value);
    }

    public void Remove(TreeEdit edit, StreamId id, in PendingEntry entry)
    {
        Span<byte> key = stackalloc byte[OwnedKeyBytes];
        Owned.Remove(edit, OwnedKey(entry.Consumer, id, key));
        Pending.Remove(edit, key[sizeof(uint)..]);
    }

    /// <summary>Returns the group without a pending entry.</summary>
    public StreamGroup Remove(StreamId id, in PendingEntry entry) =>
        this with { All = Find(FindOwned(All, entry.Consumer, id).Remove(), id).Remove() };

    /// <summary>Removes the pending entries from <paramref name="first"/> up to, but excluding, <paramref name="end"/>.</summary>
    public StreamGroup RemovePending(StreamId first, StreamId end)
    {
        var group = this with { All = PendingFrom(first).RemoveTo(PendingFrom(end)) };
        foreach (var consumer in ListConsumers())
            group = group with { All = group.OwnedFrom(consumer.Number, first).RemoveTo(group.OwnedFrom(consumer.Number, end)) };
        return group;
    }

    private const int OwnedKeyBytes = sizeof(uint) + StreamId.Bytes;

    private static StreamGroup Of(Tree all, uint number)
    {
        var record = Names.RecordOf(all, number);
        return new StreamGroup(all, number, StreamId.Read(record), BinaryPrimitives.ReadInt64BigEndian(record[StreamId.Bytes..]));
    }

    private static uint ConsumerAt(in TreeCursor owned) => BinaryPrimitives.ReadUInt32BigEndian(TreeSection.KeyAt(owned));

    private static ReadOnlySpan<byte> OwnedKey(uint consumer, StreamId id, Span<byte> buffer)
    {
        BinaryPrimitives.WriteUInt32BigEndian(buffer, consumer);
        id.Write(buffer[sizeof(uint)..]);
        return buffer;
    }

    private StreamConsumer ConsumerOf(uint number) => StreamConsumer.Read(number, Consumers.RecordOf(All, number));

    private TreeCursor Find(Tree all, StreamId id)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return Pending.Find(all, key);
    }

    private TreeCursor PendingFrom(StreamId id)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        id.Write(key);
        return Pending.From(All, key);
    }

    private TreeCursor FindOwned(Tree all, uint consumer, StreamId id) =>
        Owned.Find(all, OwnedKey(consumer, id, stackalloc byte[OwnedKeyBytes]));

    private TreeCursor OwnedFrom(uint consumer, StreamId id) => Owned.From(All, OwnedKey(consumer, id, stackalloc byte[OwnedKeyBytes]));
}
