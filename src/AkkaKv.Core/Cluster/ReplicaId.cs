namespace AkkaKv.Core;

/// <summary>
/// Identifies a replica by its slot, the zero-based position of its server in the configured list. Slots are static; the disk behind a slot
/// is identified by its <see cref="StoreId"/>.
/// </summary>
public readonly record struct ReplicaId(byte Slot) : IComparable<ReplicaId>
{
    public int CompareTo(ReplicaId other) => Slot.CompareTo(other.Slot);

    public static bool operator <(ReplicaId left, ReplicaId right) => left.Slot < right.Slot;

    public static bool operator >(ReplicaId left, ReplicaId right) => left.Slot > right.Slot;

    public static bool operator <=(ReplicaId left, ReplicaId right) => left.Slot <= right.Slot;

    public static bool operator >=(ReplicaId left, ReplicaId right) => left.Slot >= right.Slot;

    public override string ToString() => $"r{Slot}";
}
