using System.ComponentModel;

namespace AkkaKv.Core;

/// <summary>
/// Identifies a replica by its ordinal. The first servers of a cluster have their zero-based position in the configured list, and a later
/// one gets a free ordinal. A server keeps its ordinal; the storage behind an ordinal is identified by its <see cref="StoreId"/>.
/// </summary>
public readonly record struct ReplicaId([property: EditorBrowsable(EditorBrowsableState.Never)] byte Slot) : IComparable<ReplicaId>
{
    /// <summary>The replica's position in its roster, from 0 to 31. <c>Slot</c> is its former name.</summary>
    public byte Ordinal
    {
        get => Slot;
        init => Slot = value;
    }

    public int CompareTo(ReplicaId other) => Ordinal.CompareTo(other.Ordinal);

    public static bool operator <(ReplicaId left, ReplicaId right) => left.Ordinal < right.Ordinal;

    public static bool operator >(ReplicaId left, ReplicaId right) => left.Ordinal > right.Ordinal;

    public static bool operator <=(ReplicaId left, ReplicaId right) => left.Ordinal <= right.Ordinal;

    public static bool operator >=(ReplicaId left, ReplicaId right) => left.Ordinal >= right.Ordinal;

    public override string ToString() => $"r{Ordinal}";
}
