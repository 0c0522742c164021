using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>The hash type, see <see cref="HashValue"/>.</summary>
internal sealed class HashType() : NameTreeType(ItemType.Hash, "hash", KeyEvents.Hash, ("hash", Categories.Hash))
{
    public override bool HasOnlyElements => true;

    public override AuxiliaryFormat Auxiliary { get; } = new FieldExpiryFormat();

    public override int SequencedMax => NameMap.SequencedFieldsMax;

    public override void Edit(in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        base.Edit(edit, ref elements, ref index, writer);
        if (index is FieldExpiryIndex { Times: var times })
            index = new HashValue(elements, edit.Kind == EditKind.Put ? times : times.Remove(NameTree.In(edit.Key)), Timestamp: 0).Index;
    }

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings)
    {
        var hash = (CollectionItem)item;
        if (!FitsListPack(hash.Elements, settings[ClusterSetting.HashEntries], settings[ClusterSetting.HashValueBytes], hasValues: true))
            return "hashtable"u8;
        return hash.Index is null ? "listpack"u8 : "listpackex"u8;
    }

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) => encoding switch
    {
        DumpType.Hash or DumpType.HashInZipList or DumpType.HashInListPack => true,
        DumpType.HashAndTimes => RdbVersion.IsValkey(version),
        DumpType.TimesAndHash or DumpType.TimesAndHashInListPack => !RdbVersion.IsValkey(version),
        _ => encoding.IsCompactHash() && !RdbVersion.IsValkey(version),
    };

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        var hash = ((CollectionItem)item).ValueAt<HashValue>(x.ExpiryTime);
        var first = hash.Times.IsEmpty ? default : hash.Times.From((ulong)hash.Timestamp + 1);
        var hasTimes = first.IsFound;
        var earliest = hasTimes ? (long)ScoreIndex.NumberAt(first) : 0;
        writer.WriteType(hasTimes ? DumpType.TimesAndHash : DumpType.Hash);
        if (hasTimes) writer.WriteInt64(earliest);
        writer.WriteNumber(hash.Count);
        for (var fields = hash.EnumerateFields(); fields.IsFound && !x.Budget.WouldExceed(writer.Length); fields.MoveNext())
        {
            var field = NameTree.At(fields.Field);
            if (hasTimes) writer.WriteNumber(hash.ExpiryOf(field) is < Item.NoExpiry and var time ? time - earliest + 1 : 0);
            writer.WriteString(field);
            writer.WriteString(fields.Field.Value);
        }

        return hasTimes ? RdbVersion.FieldExpiry : RdbVersion.Dump;
    }

    public override void Export(Item item, long now, CommandWriter commands)
    {
        var hash = ((CollectionItem)item).ValueAt<HashValue>(now);
        for (var fields = hash.EnumerateFields(); fields.IsFound; fields.MoveNext())
        {
            var field = fields.Field;
            commands.Batch("HSET"u8, item.Key, field.Key.Length + field.Value.Length).Add(NameTree.At(field)).Add(field.Value);
        }

        commands.End();
        for (var expiry = hash.Times.Order.First; expiry.IsFound; expiry.MoveNext())
        {
            var expireAt = (long)ScoreIndex.NumberAt(expiry);
            if (expireAt > hash.Timestamp)
                commands.Add("HPEXPIREAT"u8).Add(item.Key).Add(expireAt).Add("FIELDS"u8).Add(1).Add(ScoreIndex.NameAt(expiry)).End();
        }
    }
}
