using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Keeps one client's messages in order on all servers, although those of its scripts travel in the log and those of PUBLISH are broadcast.
/// A script waits until the other servers have received the client's earlier broadcasts. PUBLISH waits until this server has delivered the
/// messages of the client's earlier scripts, and tells the other servers to do the same. A client that uses only one of the two waits for
/// neither. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class PublisherOrder(
    GatewaySettings settings, Publications publications, Receipts receipts, ScriptMessages scriptMessages, ClientState client,
    WaitTimer timer)
{
    /// <summary>The <see cref="Publications.Position"/> after the client's last broadcast; 0 once that has arrived.</summary>
    private long _broadcastEnd;

    /// <summary>The entry with the client's last script message; null once a later broadcast cannot overtake it.</summary>
    private LogIndex? _scriptEntry;

    /// <summary>Records that the client has broadcast a message.</summary>
    public void OnBroadcast() => _broadcastEnd = publications.Position;

    /// <summary>Records that the client has published through the log. Called on the replica's thread, while the client waits.</summary>
    public void OnPublished(LogIndex index) => _scriptEntry = index;

    /// <summary>Returns true if a command is about to broadcast messages.</summary>
    public bool Broadcasts(CommandSpec command) => client.Transaction is { IsOpen: true } transaction
        ? command == CommandTable.Exec && transaction.Broadcasts
        : PubSubCommands.IsPublish(command);

    /// <summary>Returns true if a command is about to run a script that could overtake an earlier broadcast.</summary>
    public bool MayOvertake(CommandSpec command) => _broadcastEnd > 0 && (client.Transaction is { IsOpen: true } transaction
        ? command == CommandTable.Exec && transaction.HasScripts
        : command is ScriptOperation { IsTriedOutside: false });

    /// <summary>Returns when to check again, or null if the command may proceed. The client is woken as soon as that may be so.</summary>
    public long? Check(CommandSpec command, long now)
    {
        var broadcasts = Broadcasts(command);
        var isReady = (!MayOvertake(command) || HaveBroadcastsArrived(now)) && (!broadcasts || MayBroadcast(now));
        if (!isReady)
        {
            var timeout = CommandWait.TimeoutOf(2 * settings.PeerMessageWait);
            if (timer.NextCheck(CommandWait.Polling(WaitReason.Messages, timeout, Receipts.RetryMilliseconds), now) is { } until)
                return until;
        }

        timer.Stop(WaitReason.Messages);
        if (MayOvertake(command))
            _broadcastEnd = 0;
        if (broadcasts && _scriptEntry is { } index)
            Announce(index);
        return null;
    }

    /// <summary>
    /// Returns true if a PUBLISH outside a transaction must wait again instead of giving this reply. All waiting clients pass
    /// <see cref="Check"/> together, so others may have taken the room.
    /// </summary>
    public bool MustRetry(ReadOnlySpan<byte> reply, long now) =>
        reply.StartsWith("-TRYAGAIN"u8)
        && timer.NextCheck(new CommandWait(WaitReason.BroadcastQueue, CommandWait.TimeoutOf(settings.RequestTimeout)), now) is not null;

    private bool HaveBroadcastsArrived(long now) => receipts.HasArrived(_broadcastEnd, client.Connection, now);

    private bool MayBroadcast(long now) =>
        (_scriptEntry is not { } index || scriptMessages.IsDelivered(index, client.Connection))
        && receipts.HasRoom(client.Connection, now);

    private void Announce(LogIndex index)
    {
        Span<byte> content = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(content, index.Value);
        publications.TryAdd(PublicationKind.AfterEntry, default, content);
        _scriptEntry = null;
    }
}
