using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Delays one client's commands, whatever their route, until the users are current, earlier invalidations and messages are delivered,
/// and CLIENT PAUSE has ended. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class CommandGates(
    CommandContext context, WriteExecutor writes, ProcessorWaits waits, AccessGate access, PushWriter pushes, ClientRegistry clients,
    ClientMemory clientMemory, ShardChannelMonitor shardChannels, TrackedKeys trackedKeys)
{
    private readonly ClientState _client = context.Client;
    private readonly InvalidationBarrier _invalidations = new(trackedKeys, context.Client.Connection, context.Timer);
    private ReplyHold? _hold;

    /// <summary>Notes that input has arrived. It may have been sent after any change of users or keys that this server knows.</summary>
    public void OnReceived()
    {
        access.OnReceived();
        _invalidations.Raise();
    }

    /// <summary>Notes that writes have their replies. The next command may depend on their changes.</summary>
    public void OnWritten() => _invalidations.Raise();

    /// <summary>Returns the step that must precede a command, whatever its route; null if there is none.</summary>
    public ProcessorStep? Delay(CommandSpec command, RequestArguments arguments)
    {
        if (access.Delay(command, arguments) is { } step)
            return step;

        if ((_client.Tracker is not null || command == CommandTable.Tracking) && _invalidations.IsRaised && writes.IsEmpty
            && !_client.Blocking.IsBlocked)
        {
            if (_invalidations.Check(context.Now) is { } until)
                return waits.WaitFor(WaitReason.Invalidations, until);
            WriteMessages();
            if (pushes.BorrowedBytes > 0)
                return ProcessorStep.Send;
        }

        if (clients.CurrentPause is { } pause && !waits.IsDraining && !_client.IsSentinel
            && pause.Delays(command, arguments, _client.Transaction, context.Now))
        {
            return waits.WaitFor(WaitReason.Pause, pause.Until);
        }

        return command.Is(CommandFlags.PubSub | CommandFlags.Script) || command == CommandTable.Exec ? AwaitEarlierMessages(command) : null;
    }

    /// <summary>Adds the invalidations that a tracking client's writes have caused to their replies, before those can be sent.</summary>
    /// <param name="mark">See <see cref="ReplicaCall.InvalidationMark"/>.</param>
    /// <param name="retry">Repeats this call after a wait.</param>
    public ProcessorStep AppendInvalidations(long mark, Continuation retry)
    {
        _hold ??= new ReplyHold(clients, trackedKeys, _client, context.Timer);
        if (_hold.Check(_client.Tracker!, mark, context.Now) is { } until)
            return waits.Hold(WaitReason.Invalidations, until, retry);

        if (_client.IsResp3)
            pushes.WriteInvalidations(context.Replies, CommandProcessor.OutputBytesMax);
        return ProcessorStep.Continue;
    }

    /// <summary>Appends queued push messages to the replies. Returns true if more remain.</summary>
    public bool WriteMessages()
    {
        if (_client.Messages is not { } messages || !MayReceiveMessages())
            return false;
        if (_client.Subscriptions is { HasLostSlots: true } subscriptions)
            shardChannels.Unsubscribe(_client, subscriptions);

        // Each subscriber copies the messages that it is about to send, so thousands of them must take few at a time.
        pushes.Write(context.Replies, clientMemory.IsShort ? ClientMemory.ShortBytesMax : CommandProcessor.OutputBytesMax);
        return messages.Count > 0;
    }

    /// <summary>
    /// Returns false while the client's login rests on users that may be outdated. The <see cref="AccessSweeper"/> signals the client when
    /// they are current.
    /// </summary>
    private bool MayReceiveMessages()
    {
        if (_client.TryRefreshUser(_client.Authentication.CanBeConfirmed))
            return !_client.Authentication.IsProvisional || _client.IsSentinel;
        _client.StopMessages();
        _client.Connection.Signal(ClientSignals.Abort);
        return false;
    }

    /// <summary>Returns the step that keeps a command's messages behind the client's earlier ones; null if there is none.</summary>
    private ProcessorStep? AwaitEarlierMessages(CommandSpec command)
    {
        var publisher = context.Publisher;
        if (writes.Batch.HasScripts && publisher.Broadcasts(command))
            return waits.Submit();
        return publisher.Check(command, context.Now) is { } until ? waits.WaitFor(WaitReason.Messages, until) : null;
    }
}
