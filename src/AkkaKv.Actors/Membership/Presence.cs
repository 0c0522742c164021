using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>The message that servers exchange until all are members of one cluster.</summary>
/// <param name="From">The sender.</param>
/// <param name="Members">The number of members that the sender can reach, including itself; 0 before it has joined.</param>
internal readonly record struct Presence(ReplicaId From, byte Members)
{
    /// <summary>Encodes the message as a byte array. Earlier releases require the third byte, a vote for the first member.</summary>
    public byte[] ToBytes() => [From.Ordinal, Members, From.Ordinal];

    /// <returns>Null if the bytes are malformed or the sender's ordinal is out of range.</returns>
    public static Presence? FromBytes(byte[] bytes, int servers) =>
        bytes is [var from, var members, _] && from < servers ? new Presence(new ReplicaId(from), members) : null;

    /// <summary>Returns whether the other sender must leave its cluster for this one's. The lower ordinal breaks a tie.</summary>
    public bool Outranks(Presence other) => Members > other.Members || (Members == other.Members && From < other.From);
}
