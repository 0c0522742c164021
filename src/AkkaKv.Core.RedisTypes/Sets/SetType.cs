using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>The set type, see <see cref="SetValue"/>.</summary>
internal sealed class SetType() : NameTreeType(ItemType.Set, "set", KeyEvents.Set, ("set", Categories.Set))
{
    public override int SequencedMax => NameMap.SequencedMembersMax;

    public override bool HasOnlyElements => true;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => base.IsElement(key, value) && value.IsEmpty;

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings)
    {
        var members = ((CollectionItem)item).Elements;
        return members.Count <= settings[ClusterSetting.IntSetEntries] && AreIntegers(members) ? "intset"u8
            : FitsListPack(members, settings[ClusterSetting.SetEntries], settings[ClusterSetting.SetValueBytes]) ? "listpack"u8
            : "hashtable"u8;
    }

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) =>
        encoding is DumpType.Set or DumpType.SetInIntSet or DumpType.SetInListPack;

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        var members = ((CollectionItem)item).Elements;
        writer.WriteType(DumpType.Set);
        writer.WriteNumber(members.Count);
        for (var member = members.First; member.IsFound && !x.Budget.WouldExceed(writer.Length); member.MoveNext())
            writer.WriteString(NameTree.At(member));
        return RdbVersion.Dump;
    }

    public override void Export(Item item, long now, CommandWriter commands)
    {
        for (var member = ((CollectionItem)item).Elements.First; member.IsFound; member.MoveNext())
            commands.Batch("SADD"u8, item.Key, member.Key.Length).Add(NameTree.At(member));
    }

    private static bool AreIntegers(Tree members)
    {
        var member = members.First;
        for (var i = 0; i < InspectedMax && member.IsFound; i++, member.MoveNext())
        {
            if (!RespNumber.TryParse(NameTree.At(member), out _)) return false;
        }

        return true;
    }
}
