using System.Numerics;

namespace AkkaKv.Core;

/// <summary>A set of replicas, with one bit for each ordinal.</summary>
internal readonly record struct ReplicaSet(uint Bits)
{
    public static ReplicaSet Empty => default;

    public int Count => BitOperations.PopCount(Bits);

    public bool IsEmpty => Bits == 0;

    public static ReplicaSet Of(IEnumerable<ReplicaId> replicas) => replicas.Aggregate(Empty, static (set, replica) => set.With(replica));

    public static ReplicaSet operator |(ReplicaSet left, ReplicaSet right) => new(left.Bits | right.Bits);

    public static ReplicaSet operator &(ReplicaSet left, ReplicaSet right) => new(left.Bits & right.Bits);

    public static ReplicaSet operator -(ReplicaSet left, ReplicaSet right) => new(left.Bits & ~right.Bits);

    public ReplicaSet With(ReplicaId replica) => new(Bits | (1u << replica.Ordinal));

    public ReplicaSet Without(ReplicaId replica) => new(Bits & ~(1u << replica.Ordinal));

    public bool Contains(ReplicaId replica) => (Bits & (1u << replica.Ordinal)) != 0;

    public bool Contains(ReplicaSet subset) => (subset - this).IsEmpty;

    /// <summary>Returns the number of replicas in the set whose ordinal is lower.</summary>
    public int CountBefore(ReplicaId replica) => BitOperations.PopCount(Bits & ((1u << replica.Ordinal) - 1));

    /// <summary>Enumerates the replicas, sorted by ordinal, without allocating.</summary>
    public Enumerator GetEnumerator() => new(Bits);

    public override string ToString() => $"{{{string.Join(' ', Enumerable.Range(0, Limits.ReplicasMax).Where(IsSet))}}}";

    private bool IsSet(int ordinal) => Contains(new ReplicaId((byte)ordinal));

    public struct Enumerator(uint rest)
    {
        public ReplicaId Current { get; private set; }

        public bool MoveNext()
        {
            if (rest == 0) return false;
            Current = new ReplicaId((byte)BitOperations.TrailingZeroCount(rest));
            rest &= rest - 1;
            return true;
        }
    }
}
