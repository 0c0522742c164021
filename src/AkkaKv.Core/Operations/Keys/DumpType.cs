using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>The first byte of a dump: what it holds and how that is written. Numbers that are missing were never in one.</summary>
public enum DumpType : byte
{
    String = 0,
    List = 1,
    Set = 2,

    /// <summary>The scores are texts.</summary>
    SortedSetOfTexts = 3,
    Hash = 4,
    SortedSet = 5,
    ListInZipList = 10,
    SetInIntSet = 11,
    SortedSetInZipList = 12,
    HashInZipList = 13,
    ListInZipLists = 14,

    /// <summary>That of Redis 5, which did not count what there had been.</summary>
    UncountedStream = 15,
    HashInListPack = 16,
    SortedSetInListPack = 17,
    ListInPieces = 18,
    Stream = 19,
    SetInListPack = 20,

    /// <summary>That of Redis 7.2, which says when consumers last got something.</summary>
    StreamWithActivity = 21,

    /// <summary>That of Valkey, where the times of fields stand behind their values.</summary>
    HashAndTimes = 22,

    /// <summary>That of Redis, where they stand in front of the fields, counted from the first of them.</summary>
    TimesAndHash = 24,
    TimesAndHashInListPack = 25,

    /// <summary>The stream of Redis 8.6, which ends with the records of idempotent producers.</summary>
    StreamWithProducers = 26,

    /// <summary>The stream of Redis 8.8, in which each group also lists the pending entries that XNACK released.</summary>
    StreamWithReleased = 27,

    /// <summary>The source of a library of functions.</summary>
    Library = 245,
}

/// <summary>What a type means.</summary>
public static class DumpTypes
{
    /// <summary>From this version on the format is Valkey's; Redis has given some types another meaning.</summary>
    internal const ushort FirstOfValkey = 80;

    /// <summary>The type of collection; null for what is none, or unknown.</summary>
    public static ItemType? CollectionOf(this DumpType type, ushort version) => type switch
    {
        DumpType.List or DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.ListInPieces => ItemType.List,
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

    /// <summary>How its elements are packed; null when each is a string of its own.</summary>
    public static Packing? PackingOf(this DumpType type) => type switch
    {
        DumpType.ListInZipList or DumpType.ListInZipLists or DumpType.HashInZipList or DumpType.SortedSetInZipList => Packing.ZipList,
        DumpType.ListInPieces or DumpType.SetInListPack or DumpType.HashInListPack or DumpType.SortedSetInListPack
            or DumpType.TimesAndHashInListPack => Packing.ListPack,
        DumpType.SetInIntSet => Packing.IntSet,
        _ => null,
    };
}
