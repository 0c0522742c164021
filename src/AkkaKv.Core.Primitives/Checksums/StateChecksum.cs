namespace AkkaKv.Core.State;

/// <summary>
/// A running checksum of the results of all entries applied at feature level 3 or higher (rule R25). Replicas that have applied the same
/// entry must have the same value. Each value depends on the one before it, so a difference persists until the state is replaced.
/// </summary>
/// <remarks>
/// The calculation is part of the replicated state machine: servers of different builds compare their values. It covers nothing that may
/// differ between healthy replicas, such as heap sizes, page layout or usage clocks.
/// </remarks>
internal readonly record struct StateChecksum(ulong Value)
{
    /// <summary>Ends an entry.</summary>
    /// <param name="index">The entry's index.</param>
    /// <param name="keys">The number of keys after the entry.</param>
    public StateChecksum WithEntry(LogIndex index, long keys) => With((ulong)index.Value).With((ulong)keys);

    public override string ToString() => $"{Value:x16}";

    /// <summary>One step of SplitMix64. It is a bijection, so equal input never makes two different checksums equal again.</summary>
    public StateChecksum With(ulong input)
    {
        var bits = unchecked((Value ^ input) + 0x9E3779B97F4A7C15);
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return new StateChecksum(bits ^ (bits >> 31));
    }
}
