using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The command that a <see cref="CommandProcessor"/> is working on: its progress over several attempts, which affects its route, and its
/// completion. Used by the thread that owns the processor.
/// </summary>
internal sealed class CurrentCommand(
    CommandContext context, RequestCursor requests, ReadExecutor reads, WriteExecutor writes, CommandRecorder recorder, ClientMeter meter,
    SlotGate slots, QueryExecutor queries, RuntimeSettings runtime, SlowLog slowLog, Monitors monitors)
{
    private readonly ClientState _client = context.Client;

    /// <summary>What the attempts so far have shown, such as <see cref="RoutingFlags.Escalated"/>.</summary>
    public RoutingFlags Progress { get; set; }

    public Route ChooseRoute(CommandSpec command, RequestArguments arguments) =>
        CommandRouter.Choose(command, arguments, GetRoutingFlags(command, arguments));

    public ProcessorStep Fail(string error)
    {
        context.DiscardReply();
        context.Replies.Error(error);
        return Complete(isTimed: true);
    }

    /// <summary>Fails a command because the replica has not served a read that it needs.</summary>
    public ProcessorStep FailRead(ReplyStatus status)
    {
        if (_client.IsInTransaction)
            _client.Transaction!.Abort(); // The command is missing from the transaction.
        return Fail(StatusErrors.For(status, context.View));
    }

    /// <summary>
    /// Completes a read or local command. A blocked command that found no data starts over instead, as does a PUBLISH that was refused
    /// because its queue is full. SYNC does so after each chunk of its file.
    /// </summary>
    public ProcessorStep CompleteRead(bool isTimed)
    {
        if (_client.RdbTransfer is not null)
        {
            context.CountCommand();
            return ProcessorStep.Continue;
        }

        queries.CompleteReply();
        var startsOver = _client.Blocking.MayRetry
            ? BlockingState.IsEmptyReply(context.Reply)
            : PubSubCommands.IsPublish(requests.Command!) && context.Publisher.MustRetry(context.Reply, context.Now);
        if (!startsOver)
            return Complete(isTimed: isTimed);
        context.DiscardReply();
        Progress = RoutingFlags.None;
        return ProcessorStep.Continue;
    }

    /// <summary>Completes a command whose reply is written: limits its size, counts it, and removes it if it is suppressed.</summary>
    public ProcessorStep Complete(bool isRejected = false, bool isTimed = false)
    {
        var command = requests.Command!;
        context.CountCommand();
        reads.NotifyMisses();
        var isLocal = command is LocalCommand && command != CommandTable.Exec;
        if (isLocal ? !context.TryHoldLocalReply() : context.IsReplyTooLarge)
        {
            context.DiscardReply();
            context.Replies.Error(isLocal ? StatusErrors.LocalReplyTooLarge : StatusErrors.ReplyTooLarge);
        }

        recorder.CountReply(command, context.Reply, isRejected, reads.Keys);
        if (_client.TakeReplySuppression() && !PubSubCommands.IsConfirmation(command, context.Reply))
            context.DiscardReply();
        if (isTimed || slowLog.TimesEachCommand)
            recorder.CountTime();
        return End(isRejected);
    }

    /// <summary>Resets the state of a command that has its reply or has joined the write batch, and consumes its request.</summary>
    public ProcessorStep End(bool isRejected)
    {
        var command = requests.Command!;
        if (monitors.IsActive && !isRejected && !_client.IsSentinel && !requests.IsBufferTaken)
            monitors.Publish(_client, command, requests.Arguments);
        _client.EndCommand(command);
        context.EndCommand();
        slots.EndCommand();
        reads.EndCommand();
        writes.ReleaseBuffer();
        Progress = RoutingFlags.None;
        requests.Consume();
        if (_client.Transaction is not { IsOpen: true, IsDiscarded: false })
            meter.EndReservation();
        return ProcessorStep.Continue;
    }

    /// <summary>Such a read stays out of the log, where every server would load the value, and none could reply with an error.</summary>
    private bool ReadsColdValue(CommandSpec command, RequestArguments arguments) =>
        command.Is(CommandFlags.ReadOnly) && context.View.State is { HasColdValues: true } state
        && command is Operation { Keys.First: > 0 and var first } operation && first < arguments.Count
        && !operation.IgnoresValues(arguments) && state.Peek(arguments[first], _client.Database, ItemAccess.View) is ColdItem;

    private RoutingFlags GetRoutingFlags(CommandSpec command, RequestArguments arguments)
    {
        var flags = Progress;
        if (_client.Transaction is { IsOpen: true } transaction)
        {
            flags |= RoutingFlags.InTransaction | (transaction.OnlyReads ? RoutingFlags.TransactionOnlyReads : 0);
            if (command == CommandTable.Exec && transaction.Count > ReadSet.InlineKeysMax)
                flags |= RoutingFlags.Slow;
            if ((reads.IsLarge && !transaction.CanBePinned) || transaction.Count > Limits.CommandsPerRequestMax)
                flags |= RoutingFlags.Large;
        }

        if (!writes.IsEmpty && !ReadsColdValue(command, arguments))
            flags |= RoutingFlags.HasPendingWrites;
        if (_client.User is not { IsUnrestricted: true })
            flags |= RoutingFlags.RestrictedUser;
        if (_client.ActiveTracker is not null || runtime.NotifiesMisses)
            flags |= RoutingFlags.ObservesReads;
        if (_client.Blocking.IsBlocked)
            flags |= RoutingFlags.Blocked;
        if (command is LocalCommand { IsSlow: { } isSlow } && isSlow(context, arguments))
            flags |= RoutingFlags.Slow;
        if (context.View.State.Shard is not null && DefinitionChanges.IsChange(command, arguments))
            flags |= RoutingFlags.ChangesDeployment | (context.View.Status.Shortage is null ? 0 : RoutingFlags.FullShard);
        return flags;
    }
}
