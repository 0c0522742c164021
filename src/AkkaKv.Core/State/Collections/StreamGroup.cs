using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// One of the groups of a stream: each entry goes to one of its consumers, for whom it is pending until he acknowledges it. It never
/// changes; what changes something makes another one, whose <see cref="Saved"/> is for the stream.
/// </summary>
/// <param name="All">All groups of the stream.</param>
/// <param name="Number">Its number among them.</param>
/// <param name="Last">The id of the last entry that was delivered.</param>
/// <param name="Read">How many entries were added up to that; -1 when it is not known.</param>
internal readonly record struct StreamGroup(Tree All, uint Number, StreamId Last, long Read)
{
    private const int RecordBytes = StreamId.Bytes + sizeof(long);

    /// <summary>Elements that can be copied in the time that it takes to remove one.</summary>
    private const int CopiesPerRemoval = 8;

    /// <summary>The groups by name. What belongs to one of them has the next number as its owner.</summary>
    private static readonly NameTable Names = new(0, RecordBytes);

    private uint Owner => Number + 1;

    private NameTable Consumers => new(Owner, StreamConsumer.RecordBytes);

    /// <summary>What is pending, by id.</summary>
    private TreeSection Pending => new(Owner, 2);

    /// <summary>The ids that are pending, by consumer.</summary>
    private TreeSection Owned => new(Owner, 3);

    public long PendingCount => Pending.CountIn(All);

    /// <summary>The first id that is pending; only when there is one.</summary>
    public StreamId FirstPending => StreamId.Read(TreeSection.KeyAt(PendingFrom(StreamId.Zero)));

    /// <summary>The last one.</summary>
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

    /// <summary>All groups of the stream as this one has made them.</summary>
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

    /// <summary>Names and groups, in the order of the names.</summary>
    public static IEnumerable<StreamGroup> In(Tree all)
    {
        for (var cursor = Names.First(all); Names.Has(cursor); cursor.MoveNext()) yield return Of(all, NameTable.NumberAt(cursor));
    }

    public static bool TryFind(Tree all, ReadOnlySpan<byte> name, out StreamGroup group)
    {
        var isFound = Names.TryFind(all, name, out var number);
        group = isFound ? Of(all, number) : default;
        return isFound;
    }

    /// <summary>The groups with another one, whose name is not among them.</summary>
    public static Tree Create(Tree all, ReadOnlySpan<byte> name, StreamId last, long read)
    {
        all = Names.Add(all, name, stackalloc byte[RecordBytes], out var number);
        return new StreamGroup(all, number, last, read).Saved;
    }

    public ReadOnlySpan<byte> Name() => Names.NameOf(All, Number);

    /// <summary>The groups without this one.</summary>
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

    /// <summary>How many entries are pending for a consumer.</summary>
    public long CountOf(uint consumer) => OwnedFrom(consumer + 1, StreamId.Zero).Index - OwnedFrom(consumer, StreamId.Zero).Index;

    /// <summary>With a consumer whose name is new.</summary>
    public StreamGroup AddConsumer(ReadOnlySpan<byte> name, long now, out StreamConsumer consumer)
    {
        var all = Consumers.Add(All, name, stackalloc byte[StreamConsumer.RecordBytes], out var number);
        consumer = new StreamConsumer(number, now, StreamConsumer.Never);
        return (this with { All = all }).Put(consumer);
    }

    /// <summary>With other times of a consumer who is there.</summary>
    public StreamGroup Put(in StreamConsumer consumer)
    {
        Span<byte> record = stackalloc byte[StreamConsumer.RecordBytes];
        consumer.Write(record);
        return this with { All = Consumers.Put(All, consumer.Number, record) };
    }

    /// <summary>How much work it is to remove a consumer, in elements looked at.</summary>
    public long WorkOfRemoval(uint consumer) => Math.Min(CopiesPerRemoval * CountOf(consumer), 2 * All.Count);

    /// <summary>Without a consumer, and without what is pending for him.</summary>
    public StreamGroup RemoveConsumer(uint consumer)
    {
        var all = All;
        if (CopiesPerRemoval * CountOf(consumer) <= 2 * all.Count)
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

    /// <summary>What is pending from an id on, for all consumers or for one, in the order of ids.</summary>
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

    /// <summary>With an entry that is pending for a consumer, and for nobody else.</summary>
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

    /// <summary>The same as a part of an edit of <see cref="All"/>.</summary>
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

    /// <summary>Without an entry that is pending.</summary>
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
