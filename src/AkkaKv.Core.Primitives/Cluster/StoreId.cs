namespace AkkaKv.Core;

/// <summary>
/// Identifies one replica's storage, that is, the promises and entries on one disk. It is drawn at random when the storage is created and
/// never reused, so a replica that lost its disk cannot be mistaken for the one that made the promises (rule R12).
/// </summary>
public readonly record struct StoreId(Guid Value)
{
    /// <summary>The value for an ordinal that never had storage.</summary>
    public static StoreId None => default;

    public override string ToString() => Value.ToString("N");
}

/// <summary>Identifies a store and its cluster permanently. The first leader draws it at random during bootstrap (rule R15).</summary>
public readonly record struct ClusterId(Guid Value)
{
    /// <summary>The value for uninitialized storage.</summary>
    public static ClusterId None => default;

    public override string ToString() => Value.ToString("N");
}
