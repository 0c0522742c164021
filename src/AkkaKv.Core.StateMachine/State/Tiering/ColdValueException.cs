namespace AkkaKv.Core.State;

/// <summary>The value of a <see cref="ColdItem"/> cannot be read. Its key must not be taken for absent.</summary>
/// <param name="damage">What is wrong with the file; null if it has been deleted, because the item is no longer in the state.</param>
internal sealed class ColdValueException(ColdItem item, SnapshotDamagedException? damage)
    : Exception($"a value cannot be read from its data file: {damage?.Reason ?? "the data has been replaced"}", damage)
{
    public ColdItem Item => item;

    public bool IsDamage => InnerException is not null;

    /// <summary>The reply to a read.</summary>
    public string Error => IsDamage ? $"ERR {Message}" : $"TRYAGAIN {Message}";
}
