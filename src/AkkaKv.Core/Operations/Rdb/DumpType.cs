using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// The RDB type byte that starts a DUMP payload and identifies the data type and its encoding. Unlisted values are not supported.
/// </summary>
internal enum DumpType : byte
{
    String = 0,
    List = 1,
    Set = 2,

    /// <summary>A sorted set whose scores are stored as text.</summary>
    SortedSetOfTexts = 3,
    Hash = 4,
    SortedSet = 5,
    ListInZipList = 10,
    SetInIntSet = 11,
    SortedSetInZipList = 12,
    HashInZipList = 13,
    ListInZipLists = 14,

    /// <summary>The stream of Redis 5, which has no entries-added counter.</summary>
    UncountedStream = 15,
    HashInListPack = 16,
    SortedSetInListPack = 17,
    ListInListPacks = 18,
    Stream = 19,
    SetInListPack = 20,

    /// <summary>The stream of Redis 7.2, which adds the active time of each consumer.</summary>
    StreamWithActivity = 21,

    /// <summary>Valkey's hash with field expiry. Each expiry time follows its value.</summary>
    HashAndTimes = 22,

    /// <summary>Redis's hash with field expiry. Each expiry time precedes its field and is relative to the earliest one.</summary>
    TimesAndHash = 24,
    TimesAndHashInListPack = 25,

    /// <summary>The stream of Redis 8.6, which ends with the records of idempotent producers.</summary>
    StreamWithProducers = 26,

    /// <summary>The stream of Redis 8.8, in which each group also lists the pending entries that XNACK released.</summary>
    StreamWithReleased = 27,

    /// <summary>The source code of a function library.</summary>
    Library = 245,
}

/// <summary>Maps RDB types to data types and encodings.</summary>
internal static class DumpTypes
{
    /// <summary>The first RDB version of Valkey's own format. Redis assigns other meanings to some of its type numbers.</summary>
    internal const ushort FirstOfValkey = 80;

    /// <summary>Returns the collection type, or null if the RDB type is unknown or not a collection.</summary>
    public static ItemType? CollectionOf(this DumpType type, ushort version) => type switch
    {
        DumpType.List or DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.ListInListPacks => ItemType.List,
        DumpType.Set or DumpType.SetInIntSet or DumpType.SetInListPack => ItemType.Set,
        DumpType.SortedSet or DumpType.SortedSetOfTexts => ItemType.SortedSet,
        DumpType.SortedSetInZipList or DumpType.SortedSetInListPack => ItemType.SortedSet,
        DumpType.Hash or DumpType.HashInZipList or DumpType.HashInListPack => ItemType.Hash,
        DumpType.UncountedStream or DumpType.Stream or DumpType.StreamWithActivity => ItemType.Stream,
        DumpType.StreamWithProducers or DumpType.StreamWithReleased when version < FirstOfValkey => ItemType.Stream,
        DumpType.HashAndTimes when version >= FirstOfValkey => ItemType.Hash,
        DumpType.TimesAndHash or DumpType.TimesAndHashInListPack when version < FirstOfValkey => ItemType.Hash,
        _ => null,
    };

    /// <summary>Returns how the elements are packed, or null if each is a separate string.</summary>
    public static Packing? PackingOf(this DumpType type) => type switch
    {
        DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.HashInZipList or DumpType.SortedSetInZipList => Packing.ZipList,
        DumpType.ListInListPacks or DumpType.SetInListPack or DumpType.HashInListPack or DumpType.SortedSetInListPack
            or DumpType.TimesAndHashInListPack => Packing.ListPack,
        DumpType.SetInIntSet => Packing.IntSet,
        _ => null,
    };
}
