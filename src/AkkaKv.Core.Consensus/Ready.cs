namespace AkkaKv.Core.Replication;

/// <summary>The component of a server that a message is addressed to.</summary>
internal enum Part : byte
{
    Replica = 1,
    Leader,

    /// <summary>Receives the messages from other gateways, and takes no part in the protocol.</summary>
    Gateway,
}

/// <summary>A message and its destination.</summary>
/// <param name="To">The server.</param>
/// <param name="Part">The component. A message to a leader that no longer exists may be dropped.</param>
/// <param name="Message">The message. Several destinations may share one object, which then needs to be encoded only once.</param>
internal readonly record struct Outgoing(ReplicaId To, Part Part, Message Message);

/// <summary>
/// The work that a replica or leader hands to its host. The host takes all of it, then calls <see cref="Clear"/>. <see cref="Send"/> need
/// not wait for <see cref="Persist"/>, because the replica holds back any message that depends on the disk until
/// <see cref="Follower.OnPersisted"/>.
/// </summary>
internal sealed class Ready
{
    /// <summary>The records to write, in this order and after all earlier ones. Their entries are valid until they are durable.</summary>
    public List<DurableRecord> Persist { get; } = [];

    /// <summary>
    /// The messages to send, in this order. The host calls <see cref="Message.Release"/> for each once it has been written to a stream or
    /// processed by its local recipient.
    /// </summary>
    public List<Outgoing> Send { get; } = [];

    /// <summary>Asynchronous operations. Each type names the method that receives its result.</summary>
    public List<Effect> Effects { get; } = [];

    /// <summary>The events to log.</summary>
    public List<Notice> Notices { get; } = [];

    public bool IsEmpty => Persist.Count == 0 && Send.Count == 0 && Effects.Count == 0 && Notices.Count == 0;

    /// <summary>Empties all lists after the host has taken their contents.</summary>
    public void Clear()
    {
        Persist.Clear();
        Send.Clear();
        Effects.Clear();
        Notices.Clear();
    }

    internal void ToReplica(ReplicaId to, Message message) => Add(new Outgoing(to, Part.Replica, message));

    internal void ToLeader(ReplicaId to, Message message) => Add(new Outgoing(to, Part.Leader, message));

    private void Add(Outgoing outgoing)
    {
        outgoing.Message.Retain();
        Send.Add(outgoing);
    }
}
