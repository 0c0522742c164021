using System.ComponentModel;

namespace AkkaKv.Core;

/// <summary>
/// Identifies the term of one leader instance, like a Raft term. Epochs are ordered by round, ordinal and nonce. Every instance draws a new
/// nonce, so two leaders never share an epoch even if they pick the same round.
/// </summary>
public readonly record struct Epoch(ulong Round, [property: EditorBrowsable(EditorBrowsableState.Never)] byte Slot, ulong Nonce)
    : IComparable<Epoch>
{
    /// <summary>The epoch before all others: the promise of empty storage, and the epoch of the position before the first entry.</summary>
    public static Epoch None => default;

    /// <summary>The ordinal of <see cref="Leader"/>. <c>Slot</c> is its former name.</summary>
    public byte Ordinal
    {
        get => Slot;
        init => Slot = value;
    }

    /// <summary>The replica on the server that runs the leader of this epoch.</summary>
    public ReplicaId Leader => new(Ordinal);

    public int CompareTo(Epoch other)
    {
        var byRound = Round.CompareTo(other.Round);
        if (byRound != 0) return byRound;
        var byOrdinal = Ordinal.CompareTo(other.Ordinal);
        return byOrdinal != 0 ? byOrdinal : Nonce.CompareTo(other.Nonce);
    }

    public static bool operator <(Epoch left, Epoch right) => left.CompareTo(right) < 0;

    public static bool operator >(Epoch left, Epoch right) => left.CompareTo(right) > 0;

    public static bool operator <=(Epoch left, Epoch right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Epoch left, Epoch right) => left.CompareTo(right) >= 0;

    public override string ToString() => this == None ? "e0" : $"e{Round}.{Ordinal}.{Nonce:x4}";
}
