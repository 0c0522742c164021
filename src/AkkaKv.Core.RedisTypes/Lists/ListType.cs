using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Lists;

/// <summary>The list type, see <see cref="ListValue"/>.</summary>
internal sealed class ListType() : CollectionType(ItemType.List, "list", KeyEvents.List, ("list", Categories.List))
{
    /// <summary>The largest listpack of a list whose threshold is a number of elements.</summary>
    private const int CountedListPackBytesMax = 8192;

    public override bool HasOnlyElements => true;

    public override bool IsPositional => true;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => key.IsEmpty;

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings)
    {
        var (elements, size) = (((CollectionItem)item).Elements, settings[ClusterSetting.ListSize]);
        var fits = size >= 0
            ? elements.Count <= Math.Max(1, size) && elements.Bytes <= CountedListPackBytesMax
            : elements.Bytes <= 2048 << (int)Math.Min(-size, 5);
        return fits ? "listpack"u8 : "quicklist"u8;
    }

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) =>
        encoding is DumpType.List or DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.ListInListPacks;

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        var elements = ((CollectionItem)item).Elements;
        writer.WriteType(DumpType.List);
        writer.WriteNumber(elements.Count);
        for (var cursor = elements.First; cursor.IsFound && !x.Budget.WouldExceed(writer.Length); cursor.MoveNext())
            writer.WriteString(cursor.Value);
        return RdbVersion.Dump;
    }

    public override string? Check(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits) =>
        new DumpedElements(encoding, Code, content, limits).Check();

    public override DecodedCollection Decode(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits, long now)
    {
        var elements = new DumpedElements(encoding, Code, content, limits);
        var list = new TreeBuilder();
        while (elements.MoveNext())
        {
            if (elements.Name.Length > limits.ValueBytesMax) return new(Errors.TooLarge);
            list.TryAdd([], elements.Name, isOrdered: false);
        }

        return new(elements.Error, Work: 0, list.Complete());
    }

    public override void Export(Item item, long now, CommandWriter commands)
    {
        for (var element = ((CollectionItem)item).Elements.First; element.IsFound; element.MoveNext())
            commands.Batch("RPUSH"u8, item.Key, element.Value.Length).Add(element.Value);
    }
}
