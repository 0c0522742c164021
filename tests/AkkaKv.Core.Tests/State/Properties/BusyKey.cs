using System.Text.RegularExpressions;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Fills the key <see cref="Name"/> with a value of one type, and makes random small changes to it.</summary>
/// <param name="size">The number of elements that the key has at first.</param>
internal sealed partial class BusyKey(ItemType type, int size, TestRandom random)
{
    public const string Name = "{a}busy";

    private int _nextId;

    public static TheoryData<ItemType> Types => [.. DataTypeTable.All.Select(static type => type.Code)];

    /// <summary>In a template, <c>?</c> is a number below the size, <c>#</c> one below 4, and <c>@</c> the next unused one.</summary>
    private string[] Templates => type switch
    {
        ItemType.String => ["APPEND $ tail?", "SETBIT $ 1?## 1", "SETBIT $ ? 0", "SETRANGE $ ? ??????????", "BITFIELD $ INCRBY u8 ? 1"],
        ItemType.List =>
        [
            "LPUSH $ e? e@", "RPUSH $ e@ e?", "LPOP $ #", "RPOP $ #", "LSET $ ? e@", "LINSERT $ BEFORE e? e@", "LREM $ 0 e?",
            "LMOVE $ $ LEFT RIGHT", "LPUSH $ e# e# e#", "RPUSH $ e# e#", "LTRIM $ # -1",
        ],
        ItemType.Set => ["SADD $ e@", "SADD $ e? e? e@", "SREM $ e?", "SREM $ e? e?", "SPOP $ #"],
        ItemType.SortedSet => ["ZADD $ ? e@", "ZADD $ # e? -inf e?", "ZINCRBY $ 1.5 e?", "ZREM $ e?", "ZPOPMIN $", "ZREMRANGEBYRANK $ 5 7"],
        ItemType.Hash =>
        [
            "HSET $ e@ ?", "HSET $ e? ? e? ?", "HDEL $ e? e#", "HINCRBY $ e# 1", "HPEXPIRE $ 1? FIELDS 2 e? e#", "HPERSIST $ FIELDS 1 e#",
            "HSETEX $ PX 1# FIELDS 1 e@ ?",
        ],
        ItemType.Json =>
        [
            "JSON.ARRAPPEND $ .list @", "JSON.ARRINSERT $ .list 1# [@]", "JSON.DEL $ .list[?]", "JSON.SET $ .map.e? {\"n\":@}",
            "JSON.DEL $ .map.e?", "JSON.NUMINCRBY $ .list[?] 1",
        ],
        ItemType.BloomFilter => ["BF.ADD $ e@", "BF.MADD $ e? e@"],
        ItemType.CuckooFilter => ["CF.ADD $ e@", "CF.DEL $ e?"],
        ItemType.CountMinSketch => ["CMS.INCRBY $ e@ 1", "CMS.INCRBY $ e? ?"],
        ItemType.TopK => ["TOPK.ADD $ e@", "TOPK.INCRBY $ e? ?"],
        ItemType.TDigest => ["TDIGEST.ADD $ ?"],
        ItemType.VectorSet => ["VADD $ VALUES 2 ? # e@", "VADD $ VALUES 2 # ? e? SETATTR ?", "VSETATTR $ e? ?", "VREM $ e?"],
        ItemType.Suggestions => ["FT.SUGADD $ E@ 1?", "FT.SUGADD $ e? 1# INCR PAYLOAD ?", "FT.SUGDEL $ e?"],
        _ =>
        [
            "XADD $ @-1 f ?", $"XADD $ MAXLEN {size} @-1 f ?", "XDEL $ ?-1", "XGROUP CREATE $ g# 0", "XGROUP CREATE $ g# 0",
            "XREADGROUP GROUP g# c# COUNT 1# STREAMS $ >", "XREADGROUP GROUP g# c# COUNT 1 STREAMS $ >", "XACK $ g# #-1 1#-1",
            "XAUTOCLAIM $ g# c# 0 0 COUNT 3", "XGROUP CREATECONSUMER $ g# c#", "XGROUP DELCONSUMER $ g# c#", "XGROUP SETID $ g# ?",
            "XGROUP DESTROY $ g##", "XGROUP DESTROY $ g#",
        ],
    };

    /// <summary>The value has so many elements that a hundred changes leave most of them as they are.</summary>
    private string? Creation => type switch
    {
        ItemType.Json => $"JSON.SET $ . {{\"map\":{{\"long\":\"{new string('x', 4000)}\"}},\"list\":[\"{new string('x', 4000)}\"]}}",
        ItemType.BloomFilter => $"BF.RESERVE $ 0.25 {1200 * size} NONSCALING",
        ItemType.CuckooFilter => $"CF.RESERVE $ {400 * size}",
        ItemType.CountMinSketch => $"CMS.INITBYDIM $ {100 * size} 1",
        ItemType.TopK => $"TOPK.RESERVE $ 20 {50 * size} 1 0.9",
        ItemType.TDigest => $"TDIGEST.CREATE $ COMPRESSION {3 * size}",
        _ => null,
    };

    public void Fill(Func<string, string> run)
    {
        if (Creation is not null) Assert.Equal("OK", run(Expand(Creation)));
        var (command, element) = type switch
        {
            ItemType.String => ("APPEND $ ", "element-@"),
            ItemType.List => ("RPUSH $", " e@"),
            ItemType.Set => ("SADD $", " e@"),
            ItemType.SortedSet => ("ZADD $", " ? e@"),
            ItemType.Hash => ("HSET $", " e@ ?"),
            ItemType.Json => ("JSON.ARRAPPEND $ .list", " @"),
            ItemType.BloomFilter => ("BF.MADD $", " e@"),
            ItemType.CuckooFilter => ("CF.INSERT $ ITEMS", " e@"),
            ItemType.CountMinSketch => ("CMS.INCRBY $", " e@ 1"),
            ItemType.TopK => ("TOPK.ADD $", " e@"),
            ItemType.TDigest => ("TDIGEST.ADD $", " @ ? ? ? ? ? ? ? ? ?"),
            ItemType.VectorSet => ("VADD $", " VALUES 2 ? ? e@"),
            ItemType.Suggestions => ("FT.SUGADD $", " e@ 1?"),
            _ => ("XADD $", " @-1 f ?"),
        };
        var batch = type is ItemType.Stream or ItemType.VectorSet or ItemType.Suggestions ? 1 : 100;
        while (_nextId < size) Assert.NotEqual('-', run(Expand(command + string.Concat(Enumerable.Repeat(element, batch))))[0]);

        // Only the hashed form is patched, and one long name converts a value to it for good.
        var name = new string('n', 100);
        if (type == ItemType.Set) Assert.Equal(("1", "1"), (run($"SADD {Name} {name}"), run($"SREM {Name} {name}")));
        if (type == ItemType.Hash) Assert.Equal(("1", "1"), (run($"HSET {Name} {name} 1"), run($"HDEL {Name} {name}")));
    }

    /// <summary>Returns a command that usually changes the key. It may fail, for example for a group that does not exist.</summary>
    public string NextChange() => Expand(random.OneIn(20) ? random.Pick("PEXPIRE $ 99999999?", "PERSIST $") : random.Pick(Templates));

    [GeneratedRegex("[$?#@]")]
    private static partial Regex Placeholder();

    private string Expand(string template) => Placeholder().Replace(template, match => match.Value switch
    {
        "$" => Name,
        "?" => $"{random.Below(size)}",
        "#" => $"{random.Below(4)}",
        _ => $"{_nextId++}",
    });
}
