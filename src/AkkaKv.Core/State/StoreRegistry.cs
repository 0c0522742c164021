using System.Collections.Immutable;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>
/// The store id of each replica slot according to the log (rule R12, hazard H33). It is part of the replicated state, is the payload of a
/// barrier entry, and is immutable. Encoding: count u8, then slot u8 and store id (16 bytes, big-endian) for each slot in ascending order;
/// then the roster, if the servers have ever changed.
/// </summary>
public sealed class StoreRegistry
{
    private const int ItemBytes = 1 + 16;

    private readonly ImmutableArray<StoreId> _bySlot;

    private StoreRegistry(ImmutableArray<StoreId> bySlot, Roster? roster) => (_bySlot, Roster) = (bySlot, roster);

    /// <summary>The registry without any store.</summary>
    public static StoreRegistry Empty { get; } = new([.. new StoreId[Limits.ReplicasMax]], roster: null);

    /// <summary>The roster; null while the cluster has the servers with which it was configured.</summary>
    internal Roster? Roster { get; }

    /// <summary>Returns the store of a slot; <see cref="StoreId.None"/> if none is registered.</summary>
    public StoreId this[ReplicaId replica] => replica.Slot < _bySlot.Length ? _bySlot[replica.Slot] : StoreId.None;

    /// <summary>Returns a copy with the store of one slot replaced.</summary>
    public StoreRegistry With(ReplicaId replica, StoreId store) => new(_bySlot.SetItem(replica.Slot, store), Roster);

    /// <summary>Returns a copy with another roster.</summary>
    internal StoreRegistry With(Roster roster) => new(_bySlot, roster);

    public byte[] Encode()
    {
        var known = _bySlot.Count(static store => store != StoreId.None);
        var bytes = new byte[1 + (known * ItemBytes)];
        bytes[0] = (byte)known;
        var rest = bytes.AsSpan(1);
        for (var slot = 0; slot < _bySlot.Length; slot++)
        {
            if (_bySlot[slot] == StoreId.None) continue;
            rest[0] = (byte)slot;
            _bySlot[slot].Value.TryWriteBytes(rest[1..], bigEndian: true, out _);
            rest = rest[ItemBytes..];
        }

        return Roster is null ? bytes : [.. bytes, .. RosterCodec.Encode(Roster)];
    }

    /// <summary>Decodes the result of <see cref="Encode"/>. Returns false for any other bytes.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out StoreRegistry registry)
    {
        registry = Empty;
        if (bytes.IsEmpty || bytes.Length < 1 + (bytes[0] * ItemBytes)) return false;
        var end = 1 + (bytes[0] * ItemBytes);
        var roster = end < bytes.Length ? RosterCodec.Decode(bytes[end..]) : null;
        if (end < bytes.Length && roster is null) return false;
        var stores = new StoreId[Limits.ReplicasMax];
        var previous = -1;
        for (var rest = bytes[1..end]; !rest.IsEmpty; rest = rest[ItemBytes..])
        {
            int slot = rest[0];
            var store = new StoreId(new Guid(rest[1..ItemBytes], bigEndian: true));
            if (slot <= previous || slot >= stores.Length || store == StoreId.None) return false;
            stores[slot] = store;
            previous = slot;
        }

        registry = new StoreRegistry([.. stores], roster);
        return true;
    }
}
