using System.Buffers.Binary;
using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>The sorted set type, which also holds geospatial indexes. See <see cref="SortedSetValue"/>.</summary>
internal sealed class SortedSetType() : NameTreeType(
    ItemType.SortedSet, "zset", KeyEvents.SortedSet, ("sorted-set", Categories.SortedSet), ("geo", Categories.Geo))
{
    public override string Noun => "sorted set";

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        base.IsElement(key, value) && SortedSetValue.IsScore(value);

    public override bool TryRestoreIndex(Tree elements, Tree auxiliary, bool buildsIndex, out ICollectionIndex? index)
    {
        index = null;
        for (var member = elements.First; member.IsFound; member.MoveNext())
        {
            if (!SortedSetValue.IsScore(member.Value)) return false;
        }

        if (buildsIndex) index = new SortedSetValue(ScoreIndex.Of(elements)).Index;
        return true;
    }

    /// <summary>
    /// Adds members in place. They arrive in hash order, so a batch edit would copy one page of the score index for nearly every member.
    /// </summary>
    public override void Add(ReadOnlySpan<byte> fragment, int count, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        var scores = SortedSetValue.Of(elements, index, timestamp: 0).ScoreIndex;
        while (Page.TryTake(ref fragment, out var key, out var score))
            scores = scores.Put(NameTree.In(key), BinaryPrimitives.ReadUInt64BigEndian(score), writer);
        var set = new SortedSetValue(scores);
        (elements, index) = (set.Elements, set.Index);
    }

    public override void Edit(in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        var scores = SortedSetValue.Of(elements, index, timestamp: 0).ScoreIndex;
        var member = NameTree.In(edit.Key);
        var set = new SortedSetValue(edit.Kind == EditKind.Put
            ? scores.Put(member, BinaryPrimitives.ReadUInt64BigEndian(edit.Value), writer)
            : scores.Remove(member, writer));
        (elements, index) = (set.Elements, set.Index);
    }

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings)
    {
        var (countMax, bytesMax) = (settings[ClusterSetting.SortedSetEntries], settings[ClusterSetting.SortedSetValueBytes]);
        return FitsListPack(((CollectionItem)item).Elements, countMax, bytesMax) ? "listpack"u8 : "skiplist"u8;
    }

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) =>
        encoding is DumpType.SortedSet or DumpType.SortedSetOfTexts or DumpType.SortedSetInZipList or DumpType.SortedSetInListPack;

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        var members = ((CollectionItem)item).Elements;
        writer.WriteType(DumpType.SortedSet);
        writer.WriteNumber(members.Count);
        for (var member = members.First; member.IsFound && !x.Budget.WouldExceed(writer.Length); member.MoveNext())
        {
            writer.WriteString(NameTree.At(member));
            writer.WriteInt64(BitConverter.DoubleToInt64Bits(SortedSetValue.ScoreOfElement(member)));
        }

        return RdbVersion.BinaryScores;
    }

    public override void Export(Item item, long now, CommandWriter commands)
    {
        for (var member = ((CollectionItem)item).Elements.First; member.IsFound; member.MoveNext())
            commands.Batch("ZADD"u8, item.Key, member.Key.Length).Add(SortedSetValue.ScoreOfElement(member)).Add(NameTree.At(member));
    }
}
