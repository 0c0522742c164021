namespace AkkaKv.Core;

/// <summary>
/// Identifies a replica by its slot. The first servers of a cluster have their zero-based position in the configured list, and a later one
/// gets a free slot. A server keeps its slot; the disk behind a slot is identified by its <see cref="StoreId"/>.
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
