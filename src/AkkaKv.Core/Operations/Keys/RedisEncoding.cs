using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using static AkkaKv.Core.State.ClusterSetting;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>Names the encoding that Redis would choose for a value under the cluster's thresholds, for OBJECT ENCODING.</summary>
internal static class RedisEncoding
{
    /// <summary>The most elements whose sizes are inspected, so that the command stays cheap under any threshold.</summary>
    public const int InspectedMax = 512;

    private const int EmbeddedStringBytesMax = 44;

    /// <summary>The largest listpack of a list whose threshold is a number of elements.</summary>
    private const int CountedListBytesMax = 8192;

    public static ReadOnlySpan<byte> Of(Item item, ClusterSettings settings)
    {
        if (item is not CollectionItem { Elements: var elements } collection)
            return RespNumber.TryParse(item.Value, out _) ? "int"u8 : item.Value.Length <= EmbeddedStringBytesMax ? "embstr"u8 : "raw"u8;

        return item.Type switch
        {
            ItemType.List => FitsList(elements, settings[ListSize]) ? "listpack"u8 : "quicklist"u8,
            ItemType.Hash when Fits(elements, settings[HashEntries], settings[HashValueBytes], hasValues: true) =>
                collection.Index is null ? "listpack"u8 : "listpackex"u8,
            ItemType.Set when elements.Count <= settings[IntSetEntries] && AreIntegers(elements) => "intset"u8,
            ItemType.Set when Fits(elements, settings[SetEntries], settings[SetValueBytes]) => "listpack"u8,
            ItemType.Hash or ItemType.Set => "hashtable"u8,
            ItemType.SortedSet when Fits(elements, settings[SortedSetEntries], settings[SortedSetValueBytes]) => "listpack"u8,
            ItemType.SortedSet => "skiplist"u8,
            _ => "stream"u8,
        };
    }

    private static bool FitsList(Tree elements, long size) => size >= 0
        ? elements.Count <= Math.Max(1, size) && elements.Bytes <= CountedListBytesMax
        : elements.Bytes <= 2048 << (int)Math.Min(-size, 5);

    private static bool Fits(Tree elements, long countMax, long bytesMax, bool hasValues = false)
    {
        if (elements.Count > countMax) return false;
        var cursor = elements.First;
        for (var i = 0; i < InspectedMax && cursor.IsFound; i++, cursor.MoveNext())
        {
            if (NameTree.At(cursor).Length > bytesMax || (hasValues && cursor.Value.Length > bytesMax)) return false;
        }

        return true;
    }

    private static bool AreIntegers(Tree members)
    {
        var cursor = members.First;
        for (var i = 0; i < InspectedMax && cursor.IsFound; i++, cursor.MoveNext())
        {
            if (!RespNumber.TryParse(NameTree.At(cursor), out _)) return false;
        }

        return true;
    }
}
