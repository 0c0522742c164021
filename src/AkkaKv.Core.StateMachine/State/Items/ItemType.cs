namespace AkkaKv.Core.State;

/// <summary>The type of the value of a key.</summary>
public enum ItemType : byte
{
    String,
    List,
    Set,
    SortedSet,
    Hash,
    Stream,
    Json,
    BloomFilter,
    CuckooFilter,
    CountMinSketch,
    TopK,
    TDigest,
    VectorSet,
    Suggestions,
}
