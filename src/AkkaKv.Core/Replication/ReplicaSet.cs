using System.Numerics;

namespace AkkaKv.Core.Replication;

/// <summary>A set of replicas, with one bit for each slot.</summary>
internal readonly record struct ReplicaSet(uint Bits)
{
    public static ReplicaSet Empty => default;

    public int Count => BitOperations.PopCount(Bits);

    public ReplicaSet With(ReplicaId replica) => new(Bits | (1u << replica.Slot));

    public bool Contains(ReplicaId replica) => (Bits & (1u << replica.Slot)) != 0;
}
