using System.Buffers.Binary;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Transfer;

/// <summary>Writes the commands that turn one pinned version of a key into another. Nothing in either version may have expired.</summary>
internal sealed class ItemPatcher(CommandWriter writer)
{
    /// <summary>Marks a position in the middle of a list, because commands can only insert and remove by value there.</summary>
    private readonly byte[] _placeholder = Guid.NewGuid().ToByteArray();

    /// <summary>Returns the command that replies with the length of a value; null for a type that is never patched.</summary>
    public static string? LengthCommandOf(ItemType type) => type switch
    {
        ItemType.String => "STRLEN",
        ItemType.List => "LLEN",
        ItemType.Set => "SCARD",
        ItemType.SortedSet => "ZCARD",
        ItemType.Hash => "HLEN",
        ItemType.Stream => "XLEN",
        _ => null,
    };

    /// <summary>Returns false, and writes nothing, if the key must be sent whole.</summary>
    public bool TryWrite(Item old, Item item)
    {
        if (LengthCommandOf(item.Type) is null || ItemDiff.Between(old, item) is not { Edits: var edits })
            return false;
        if (item is not CollectionItem collection)
            WriteString(item, edits);
        else if (item.Type == ItemType.List)
            WriteList(collection, old.ElementCount, [.. edits]);
        else if (item.Type != ItemType.Stream)
            WriteMembers((CollectionItem)old, collection, edits.ToLookup(static edit => edit.Kind));
        else if (!new StreamExporter(writer, item.Key.ToArray(), StreamOf(item)).TryWriteChanges(StreamOf(old)))
            return false;

        if (item.ExpireAt != Item.NoExpiry)
            writer.Add("PEXPIREAT"u8).Add(item.Key).Add(item.ExpireAt).End();
        else if (old.ExpireAt != Item.NoExpiry)
            writer.Add("PERSIST"u8).Add(item.Key).End();
        return true;

        static StreamValue StreamOf(Item version) => ((CollectionItem)version).ValueAt<StreamValue>(0);
    }

    private void WriteString(Item item, IEnumerable<PatchEdit> edits)
    {
        foreach (var edit in edits)
        {
            if (edit.Kind == EditKind.Overwrite)
                writer.Add("SETRANGE"u8).Add(item.Key).Add(edit.Position).Add(edit.Value.Span).End();
            else if (edit.Count > 0)
                writer.Add("SETRANGE"u8).Add(item.Key).Add(item.Value.Length - 1).Add(item.Value[^1..]).End();
        }
    }

    private void WriteMembers(CollectionItem old, CollectionItem item, ILookup<EditKind, PatchEdit> edits)
    {
        var isHash = item.Type == ItemType.Hash;
        foreach (var (_, _, _, key, value) in edits[EditKind.Put])
        {
            writer.Batch(isHash ? "HSET"u8 : item.Type == ItemType.Set ? "SADD"u8 : "ZADD"u8, item.Key, key.Length + value.Length);
            if (item.Type == ItemType.SortedSet)
                writer.Add(value.IsEmpty ? 1 : SortedSetValue.ScoreOf(BinaryPrimitives.ReadUInt64BigEndian(value.Span)));
            writer.Add(NameTree.In(key.Span));
            if (isHash)
                writer.Add(value.Span);
        }

        writer.End();
        foreach (var key in edits[EditKind.Remove].Select(static edit => edit.Key))
        {
            writer.Batch(isHash ? "HDEL"u8 : item.Type == ItemType.Set ? "SREM"u8 : "ZREM"u8, item.Key, key.Length);
            writer.Add(NameTree.In(key.Span));
        }

        writer.End();
        if (isHash)
            WriteFieldExpiries(old, item, edits[EditKind.Put]);
    }

    /// <summary>HSET has removed the expiries of the fields that it has written.</summary>
    private void WriteFieldExpiries(CollectionItem old, CollectionItem item, IEnumerable<PatchEdit> written)
    {
        var (before, hash) = (old.ValueAt<HashValue>(0), item.ValueAt<HashValue>(0));
        var changed = TreeDiff.FindChanges(before.Times.Members, hash.Times.Members).Select(static change => change.Key);
        foreach (var key in changed.Concat(written.Select(static edit => edit.Key)))
        {
            var field = NameTree.In(key.Span);
            if (hash.ExpiryOf(field) is < Item.NoExpiry and var time)
                writer.Add("HPEXPIREAT"u8).Add(item.Key).Add(time).Add("FIELDS"u8).Add(1).Add(field).End();
            else if (before.ExpiryOf(field) != Item.NoExpiry)
                writer.Add("HPERSIST"u8).Add(item.Key).Add("FIELDS"u8).Add(1).Add(field).End();
        }
    }

    private void WriteList(CollectionItem list, long length, List<PatchEdit> edits)
    {
        for (var next = 0; next < edits.Count;)
        {
            var (first, edit) = (next, edits[next++]);
            if (edit.Kind == EditKind.RemoveRange)
            {
                RemoveElements(list.Key, edit.Position, edit.Count, length);
                length -= edit.Count;
            }
            else if (edit.Kind == EditKind.Insert)
            {
                while (next < edits.Count && edits[next].Kind == EditKind.Insert && edits[next].Position == edit.Position + next - first)
                    next++;
                InsertElements(list, edit.Position, [.. edits[first..next].Select(static insertion => insertion.Value)], length);
                length += next - first;
            }
        }
    }

    private void RemoveElements(ReadOnlySpan<byte> key, long position, long count, long length)
    {
        if (position == 0 || position + count == length)
        {
            writer.Add("LTRIM"u8).Add(key).Add(position == 0 ? count : 0).Add(position == 0 ? -1 : position - 1).End();
            return;
        }

        for (var i = 0; i < count; i++)
            writer.Add("LSET"u8).Add(key).Add(position + i).Add(_placeholder).End();
        writer.Add("LREM"u8).Add(key).Add(position < length / 2 ? count : -count).Add(_placeholder).End();
    }

    private void InsertElements(CollectionItem list, long position, List<ReadOnlyMemory<byte>> values, long length)
    {
        if (position < length)
            values.Reverse();
        if (position == 0 || position == length)
        {
            foreach (var value in values)
                writer.Batch(position == length ? "RPUSH"u8 : "LPUSH"u8, list.Key, value.Length).Add(value.Span);
            writer.End();
            return;
        }

        writer.Add("LSET"u8).Add(list.Key).Add(position - 1).Add(_placeholder).End();
        foreach (var value in values)
            writer.Add("LINSERT"u8).Add(list.Key).Add("AFTER"u8).Add(_placeholder).Add(value.Span).End();
        writer.Add("LSET"u8).Add(list.Key).Add(position - 1).Add(list.Elements.At(position - 1).Value).End();
    }
}
