using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>The message that servers exchange until all are members of one cluster.</summary>
/// <param name="From">The sender.</param>
/// <param name="Members">The number of members that the sender can reach, including itself; 0 before it has joined.</param>
/// <param name="Founder">The sender's vote for the server that bootstraps the cluster.</param>
internal readonly record struct Presence(ReplicaId From, byte Members, ReplicaId Founder)
{
    /// <summary>Encodes the message as a byte array, which Akka.NET sends unchanged.</summary>
    public byte[] ToBytes() => [From.Slot, Members, Founder.Slot];

    /// <returns>Null if the bytes are malformed or the sender's slot is out of range.</returns>
    public static Presence? FromBytes(byte[] bytes, int servers) =>
        bytes is [var from, var members, var founder] && from < servers
            ? new Presence(new ReplicaId(from), members, new ReplicaId(founder))
            : null;
}
