namespace AkkaKv.Core.Replication;

/// <summary>How reads become linearizable.</summary>
public enum ReadMode : byte
{
    /// <summary>From local memory under a lease (rule R7), otherwise with a read index from the leader (rule R8).</summary>
    Lease = 1,

    /// <summary>Always with a read index from the leader, which needs no assumption about clocks. No lease is granted.</summary>
    ReadIndex,
}
