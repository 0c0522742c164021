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
}

internal static class ItemTypes
{
    /// <summary>Returns the name that TYPE and SCAN use for the type.</summary>
    public static ReadOnlySpan<byte> Name(this ItemType type) => type switch
    {
        ItemType.List => "list"u8,
        ItemType.Set => "set"u8,
        ItemType.SortedSet => "zset"u8,
        ItemType.Hash => "hash"u8,
        ItemType.Stream => "stream"u8,
        _ => "string"u8,
    };
}
