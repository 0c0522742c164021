namespace AkkaKv.Core.Access;

/// <summary>The ACL categories of commands, with Redis's names and order. Most are derived from the specification of a command.</summary>
[Flags]
internal enum Categories
{
    None = 0,
    Keyspace = 1 << 0,
    Read = 1 << 1,
    Write = 1 << 2,
    Set = 1 << 3,
    SortedSet = 1 << 4,
    List = 1 << 5,
    Hash = 1 << 6,
    String = 1 << 7,
    Bitmap = 1 << 8,
    HyperLogLog = 1 << 9,
    Geo = 1 << 10,
    Stream = 1 << 11,
    PubSub = 1 << 12,
    Admin = 1 << 13,
    Fast = 1 << 14,
    Slow = 1 << 15,
    Blocking = 1 << 16,
    Dangerous = 1 << 17,
    Connection = 1 << 18,
    Transaction = 1 << 19,
    Scripting = 1 << 20,
    Json = 1 << 21,
    Bloom = 1 << 22,
    Cuckoo = 1 << 23,
    Cms = 1 << 24,
    TopK = 1 << 25,
    TDigest = 1 << 26,
    Search = 1 << 27,
    All = -1,
}
