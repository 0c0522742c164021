using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Ensures that subscribers on all servers receive one client's messages in the order in which it published them. Used by the thread that
/// owns the <see cref="CommandProcessor"/>.
/// </summary>
/// <remarks>
/// Messages take two paths. PUBLISH broadcasts its message directly to the other servers, whereas a script's messages are delivered when
/// each server applies the log entry. Either path can be the faster one, so a client waits when it changes paths:
/// <list type="bullet">
/// <item>A script waits until the other servers have acknowledged the client's earlier broadcasts.</item>
/// <item>
/// PUBLISH waits until this server has delivered the messages of the client's earlier scripts. It then broadcasts their log index, so
/// that the other servers deliver them first too.
/// </item>
/// </list>
/// After a timeout the command proceeds, and its messages may arrive out of order. So they may at a distant read replica.
/// </remarks>
internal sealed class PublisherOrder(
    GatewaySettings settings, Publications publications, Receipts receipts, ScriptMessages scriptMessages, ClientState client,
    WaitTimer timer)
{
    /// <summary>The <see cref="Publications.Position"/> after the client's last broadcast; 0 once no script has to wait for it.</summary>
    private long _broadcastEnd;

    /// <summary>The log index of the client's last script that published; null once it has been broadcast to the other servers.</summary>
    private LogIndex? _scriptEntry;

    /// <summary>Records that the client has broadcast a message.</summary>
    public void OnBroadcast() => _broadcastEnd = publications.Position;

    /// <summary>Records that the client has published through the log. Called on the replica's thread, while the client waits.</summary>
    public void OnPublished(LogIndex index) => _scriptEntry = index;

    /// <summary>Returns true if a command is about to broadcast messages.</summary>
    public bool Broadcasts(CommandSpec command) => client.Transaction is { IsOpen: true } transaction
        ? command == CommandTable.Exec && transaction.Broadcasts
        : PubSubCommands.IsPublish(command);

    /// <summary>Returns true if a command runs a script whose messages could arrive before the client's last broadcast.</summary>
    public bool MayOvertake(CommandSpec command) => _broadcastEnd > 0 && (client.Transaction is { IsOpen: true } transaction
        ? command == CommandTable.Exec && transaction.HasScripts
        : command is ScriptOperation { IsTriedOutside: false });

    /// <summary>
    /// Returns null if the command may proceed; otherwise when to check again. An acknowledgement or a delivery wakes the client earlier.
    /// </summary>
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
    /// Returns true if a PUBLISH outside a transaction was refused because the queue for the other servers is full, and must be repeated.
    /// <see cref="Check"/> reserves no space in that queue, so other clients may have filled it since. After request-timeout, the client
    /// gets the error.
    /// </summary>
    public bool MustRetry(ReadOnlySpan<byte> reply, long now) =>
        reply.StartsWith("-TRYAGAIN"u8)
        && timer.NextCheck(new CommandWait(WaitReason.BroadcastQueue, CommandWait.TimeoutOf(settings.RequestTimeout)), now) is not null;

    private bool HaveBroadcastsArrived(long now) => receipts.HasArrivedNearby(_broadcastEnd, client.Connection, now);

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
