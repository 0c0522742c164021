using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Commands that create the keys of <see cref="DataTypeTests"/> where the syntax lines of a type are not enough.</summary>
internal static class TypeExamples
{
    /// <summary>Returns commands on the keys <c>key0</c> to <c>key3</c>; none for a type that needs no examples.</summary>
    /// <param name="isLarge">True if one value must have more than 2,000 elements.</param>
    public static List<string[]> Of(ItemType type, bool isLarge) => [.. LinesOf(type, isLarge).Select(static line => line.Split(' '))];

    private static string[] LinesOf(ItemType type, bool isLarge) => (type, isLarge) switch
    {
        (ItemType.Json, false) => ["JSON.SET key0 $ {\"a\":[1.5,null,\"b\"]}", "JSON.SET key1 $ {}"],
        (ItemType.Json, true) =>
        [
            $"JSON.SET key0 $ {{\"list\":[{string.Join(',', Enumerable.Range(0, 3000).Select(static i => $"{{\"n\":{i}}}"))}]}}",
            $"JSON.SET key1 $ [\"{new string('x', 300_000)}\",[{Numbers(9000).Replace(' ', ',')}]]",
        ],
        (ItemType.BloomFilter, false) => ["BF.RESERVE key0 0.01 2 EXPANSION 1", "BF.RESERVE key1 0.1 9 NONSCALING"],
        (ItemType.BloomFilter, true) => ["BF.RESERVE key0 0.01 3500000", $"BF.MADD key0 {Numbers(1000)}"],
        (ItemType.CuckooFilter, false) => ["CF.RESERVE key0 4 EXPANSION 2", "CF.RESERVE key1 9 BUCKETSIZE 3 EXPANSION 0"],
        (ItemType.CuckooFilter, true) => ["CF.RESERVE key0 5000000", $"CF.INSERT key0 ITEMS {Numbers(4000)}"],
        (ItemType.CountMinSketch, true) =>
            ["CMS.INITBYDIM key0 200001 6", "CMS.INITBYDIM key1 3 3", $"CMS.INCRBY key0 {Numbers(2000)}"],
        (ItemType.TopK, true) =>
            ["TOPK.RESERVE key0 2100 4000 2 0.9", .. Enumerable.Range(1, 3).Select(static i => $"TOPK.RESERVE key{i} 5"),
            .. Enumerable.Range(0, 21).Select(static i => $"TOPK.ADD key0 {Numbers(100, i * 100)}")],
        (ItemType.TDigest, false) => ["TDIGEST.CREATE key0 COMPRESSION 5"],
        (ItemType.TDigest, true) =>
            ["TDIGEST.CREATE key0 COMPRESSION 44000",
            .. Enumerable.Range(0, 65).Select(static i => $"TDIGEST.ADD key0 {Numbers(4000, i)}")],

        // An export normalizes and quantizes each vector again, which leaves these as they are.
        (ItemType.VectorSet, false) =>
        [
            "VADD key0 VALUES 2 0 -4 a SETATTR {}", "VADD key0 VALUES 2 0 0 b", "VADD key1 VALUES 4 1 -1 1 1 a BIN M 4",
            "VADD key2 REDUCE 2 VALUES 4 1 1 3 3 a NOQUANT",
        ],
        (ItemType.VectorSet, true) =>
        [
            .. Enumerable.Range(1, 2100).Select(static i => $"VADD key0 VALUES 2 0 {i} e{i} SETATTR {{\"n\":{i}}}"),
            $"VADD key1 VALUES 1 1 a SETATTR {new string('x', 300_000)}",
        ],
        (ItemType.Suggestions, false) =>
        [
            "FT.SUGADD key0 Zero 2 PAYLOAD a\0b", "FT.SUGADD key0 Zero -2 INCR", "FT.SUGADD key0 zero 1e300", "FT.SUGADD key1 a\0b -1e-44",
            $"FT.SUGADD key1 {new string('\u00FF', 255)} 0.1", $"FT.SUGADD key2 a 1 PAYLOAD {new string('x', 300_000)}",
        ],
        _ => [],
    };

    private static string Numbers(int count, int first = 1) => string.Join(' ', Enumerable.Range(first, count));
}
