using System.Collections.Immutable;

namespace AkkaKv.Core.State;

/// <summary>
/// The storage id of each replica according to the log (rule R12, hazard H33). It is part of the replicated state, is the payload of
/// a barrier entry, and is immutable. Encoding: count u8, then ordinal u8 and storage id (16 bytes, big-endian) for each ordinal in
/// ascending order; then the roster, if the servers have ever changed.
/// </summary>
public sealed class StoreRegistry
{
    private const int ItemBytes = 1 + 16;

    private readonly ImmutableArray<StoreId> _byOrdinal;

    private StoreRegistry(ImmutableArray<StoreId> byOrdinal, Roster? roster) => (_byOrdinal, Roster) = (byOrdinal, roster);

    /// <summary>The registry without any storage.</summary>
    public static StoreRegistry Empty { get; } = new([.. new StoreId[Limits.ReplicasMax]], roster: null);

    /// <summary>The roster; null while the cluster has the servers with which it was configured.</summary>
    internal Roster? Roster { get; }

    /// <summary>Returns the storage of an ordinal; <see cref="StoreId.None"/> if none is registered.</summary>
    public StoreId this[ReplicaId replica] => replica.Ordinal < _byOrdinal.Length ? _byOrdinal[replica.Ordinal] : StoreId.None;

    /// <summary>Returns a copy with the storage of one ordinal replaced.</summary>
    public StoreRegistry With(ReplicaId replica, StoreId store) => new(_byOrdinal.SetItem(replica.Ordinal, store), Roster);

    /// <summary>Returns a copy with another roster.</summary>
    internal StoreRegistry With(Roster roster) => new(_byOrdinal, roster);

    public byte[] Encode()
    {
        var known = _byOrdinal.Count(static storage => storage != StoreId.None);
        var bytes = new byte[1 + (known * ItemBytes)];
        bytes[0] = (byte)known;
        var rest = bytes.AsSpan(1);
        for (var ordinal = 0; ordinal < _byOrdinal.Length; ordinal++)
        {
            if (_byOrdinal[ordinal] == StoreId.None) continue;
            rest[0] = (byte)ordinal;
            _byOrdinal[ordinal].Value.TryWriteBytes(rest[1..], bigEndian: true, out _);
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
        var ids = new StoreId[Limits.ReplicasMax];
        var previous = -1;
        for (var rest = bytes[1..end]; !rest.IsEmpty; rest = rest[ItemBytes..])
        {
            int ordinal = rest[0];
            var storage = new StoreId(new Guid(rest[1..ItemBytes], bigEndian: true));
            if (ordinal <= previous || ordinal >= ids.Length || storage == StoreId.None) return false;
            ids[ordinal] = storage;
            previous = ordinal;
        }

        registry = new StoreRegistry([.. ids], roster);
        return true;
    }
}
