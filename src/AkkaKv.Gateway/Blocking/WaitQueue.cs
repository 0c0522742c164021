using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Blocking;

/// <summary>The clients that compete for the same data of one key, in the order in which they blocked.</summary>
/// <param name="command">The command of the client that created the queue.</param>
/// <param name="rivals">See <see cref="IBlockingCommand.QueueNameIn"/>.</param>
internal sealed class WaitQueue(IBlockingCommand command, byte[] rivals) : LinkedList<WaitQueueEntry>
{
    public bool WakesAll => command.WakesAllClients;

    public bool IsFor(IBlockingCommand other, RequestArguments arguments) =>
        command.ReadyType == other.ReadyType && WakesAll == other.WakesAllClients && other.QueueNameIn(arguments).SequenceEqual(rivals);

    /// <summary>Wakes the first client after a write to the key, or all clients if they do not consume the data.</summary>
    /// <param name="type">The key's type after the write; null if it was deleted.</param>
    public void Wake(ItemType? type)
    {
        if (type != command.ReadyType && !command.FailsIfKeyIsRemoved)
            return;
        for (var entry = First; entry is not null; entry = WakesAll ? entry.Next : null)
            entry.Value.Wake();
    }

    public void WakeAll()
    {
        foreach (var entry in this)
            entry.Wake();
    }
}

/// <summary>A blocked client's entry in one wait queue.</summary>
/// <param name="KeyIndex">The index of the queue's key among the client's keys.</param>
internal readonly record struct WaitQueueEntry(BlockedClient Client, int KeyIndex)
{
    public void Wake() => Client.Wake(KeyIndex);
}
