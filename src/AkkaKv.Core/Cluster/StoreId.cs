namespace AkkaKv.Core;

/// <summary>
/// Identifies the promises and entries on one disk. It is drawn at random when a store is created and never reused, so a replica that lost
/// its disk cannot be mistaken for the one that made the promises (rule R12).
/// </summary>
public readonly record struct StoreId(Guid Value)
{
    /// <summary>The value for an ordinal that never had a store.</summary>
    public static StoreId None => default;

    public override string ToString() => Value.ToString("N");
}

/// <summary>Identifies a cluster permanently. The first leader draws it at random during bootstrap (rule R15).</summary>
public readonly record struct ClusterId(Guid Value)
{
    /// <summary>The value for an uninitialized store.</summary>
    public static ClusterId None => default;

    public override string ToString() => Value.ToString("N");
}
