using AkkaKv.Core.DataTypes;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Decides whether a key can get another expiry without its value, which then stays where it is on disk (rule R38). The answer depends only
/// on what a stub knows, and is part of the replicated state machine.
/// </summary>
internal static class ExpiryChange
{
    /// <summary>Returns true if the sizes of the changed key follow from its present ones.</summary>
    /// <param name="hasExpiry">Whether the key has an expiry afterwards.</param>
    public static bool KeepsValue(Item item, bool hasExpiry)
    {
        if (item.Header is not { } header) return DataTypeTable.Of(item) is not CollectionType { ReservesMemory: true };

        // The expiry's own bytes must not change how the key is stored.
        var (persistent, expiring) = (header with { ExpireAt = Item.NoExpiry }, header with { ExpireAt = 0 });
        if (persistent.Fits != expiring.Fits || header.Version.Value > KeyRecord.VersionMax) return false;
        if (header.Type != ItemType.String) return true;

        // Only the value tells whether an expiry makes a short string a lock. It is loaded to remove the expiry too, so that the answer
        // before an entry holds for all of its commands.
        if (header.ValueLength <= LockValue.BytesMax) return hasExpiry && header.ExpireAt != Item.NoExpiry;
        return MemoryEstimate.Of(expiring).Bytes <= DataFileFormat.SeparateBytesMax;
    }
}
