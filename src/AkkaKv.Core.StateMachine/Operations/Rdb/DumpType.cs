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

    /// <summary>A value of a Redis module: the id of its type, then tagged fields.</summary>
    Module = 7,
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

    /// <summary>A compact hash of Redis 8.10: the names of its fields, then a listpack with its template's id and the values.</summary>
    NamesAndValuesInListPack = 29,

    /// <summary>The same with a string for each value, and no id.</summary>
    NamesAndValues = 31,

    /// <summary>The source code of a function library.</summary>
    Library = 245,
}

/// <summary>Maps RDB types to the packing of their elements.</summary>
internal static class DumpTypes
{
    public static bool IsCompactHash(this DumpType type) => type is DumpType.NamesAndValuesInListPack or DumpType.NamesAndValues;

    /// <summary>Returns how the elements are packed, or null if each is a separate string.</summary>
    public static Packing? PackingOf(this DumpType type) => type switch
    {
        DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.HashInZipList or DumpType.SortedSetInZipList => Packing.ZipList,
        DumpType.ListInListPacks or DumpType.SetInListPack or DumpType.HashInListPack or DumpType.SortedSetInListPack
            or DumpType.TimesAndHashInListPack or DumpType.NamesAndValuesInListPack => Packing.ListPack,
        DumpType.SetInIntSet => Packing.IntSet,
        _ => null,
    };
}
