using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Shards;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Executes one client's commands in order: validates each, asks the <see cref="CommandRouter"/> for its route, and follows it. The
/// processor has no socket and no thread. <see cref="Advance"/> works until it needs either, and returns a <see cref="ProcessorStep"/>. A
/// command has no effect until it completes or joins the write batch, so after any wait it simply starts over.
/// </summary>
/// <remarks>
/// One thread at a time owns the processor and its parts: the replica's after <see cref="ProcessorStep.Suspend"/>, because the replica may
/// run a read; a pool thread during <see cref="RunSlowWork"/>; and otherwise the event loop's.
/// </remarks>
internal sealed class CommandProcessor : IDisposable
{
    /// <summary>The bytes of replies at which they are sent before more commands are executed.</summary>
    public const int OutputBytesMax = 256 * 1024;

    /// <summary>The send threshold for unauthenticated clients, in bytes: enough for a few errors.</summary>
    private const int UnauthenticatedOutputBytesMax = 1024;

    /// <summary>A write batch of this many bytes is worth one more receive to see whether its pipeline continues.</summary>
    private const int PipelineBytesMin = 2 * 1024;

    private readonly GatewayContext _gateway;
    private readonly ILoopResources _loop;
    private readonly CommandContext _context;
    private readonly CommandRecorder _recorder;
    private readonly ReadExecutor _reads;
    private readonly WriteExecutor _writes;
    private readonly InvalidationBarrier _invalidations;
    private readonly CatchUpGate _catchUp;
    private readonly SlotGate _slots = new();
    private ReplyHold? _hold;
    private ForwardedChange? _forwarded;
    private Continuation _next;

    /// <summary>The route of the command that runs on the thread pool.</summary>
    private Route _route;

    /// <summary>The current command's progress: <see cref="RoutingFlags.Attempt"/> and <see cref="RoutingFlags.Escalated"/>.</summary>
    private RoutingFlags _progress;

    /// <summary>The number of upcoming requests whose keys have been prefetched.</summary>
    private int _prefetched;

    public CommandProcessor(GatewayContext gateway, ClientState client, ILoopResources loop)
    {
        (_gateway, Client, _loop) = (gateway, client, loop);
        Requests = new RequestCursor(gateway, client);
        Call = new ReplicaCall(gateway, client, loop);
        Pushes = new PushWriter(gateway.Channels, client);
        _context = new CommandContext(gateway, client, loop);
        _recorder = new CommandRecorder(gateway, client, Requests, loop);
        _reads = new ReadExecutor(_context, Requests);
        _writes = new WriteExecutor(_context, Call, _recorder);
        _invalidations = new InvalidationBarrier(gateway, client.Connection);
        _catchUp = new CatchUpGate(gateway);
    }

    /// <summary>What the processor does first when it next runs.</summary>
    private enum Continuation : byte
    {
        None,

        // On the loop's thread:
        Submit,
        AfterSubmission,
        AfterTrackedWrites,
        AfterReplicaRead,
        AfterCatchUp,
        AfterUserSync,
        AfterSlotSync,
        AfterPermit,
        AfterSlowRead,
        AfterForwarding,

        // On the thread pool:
        RunCommand,
        ReserveBuffer,
        WriteReplies,
    }

    public ClientState Client { get; }

    /// <summary>The input. After adding to it, call <see cref="OnReceived"/>.</summary>
    public RequestCursor Requests { get; }

    /// <summary>The output; see <see cref="CommandContext.Replies"/>.</summary>
    public ReplyWriter Replies => _context.Replies;

    public PushWriter Pushes { get; }

    /// <summary>The outstanding request to the replica.</summary>
    public ReplicaCall Call { get; }

    /// <summary>After <see cref="ProcessorStep.Wait"/>: why the command waits, and the latest time to advance again.</summary>
    public (WaitReason Reason, long Until) Wait { get; private set; }

    /// <inheritdoc cref="SlotGate.IsStalled"/>
    public bool IsSlotStalled => _slots.IsStalled;

    /// <summary>True once the server is stopping. No command waits any longer.</summary>
    public bool IsDraining { get; set; }

    /// <summary>
    /// True if more of a pipeline has probably arrived. A read under TLS ends with its record, so a short read does not prove otherwise.
    /// </summary>
    public bool ExpectsMoreInput => !Requests.Input.IsEmpty || Requests.Input.WasFilled || _writes.Bytes >= PipelineBytesMin;

    /// <inheritdoc cref="CommandRecorder.IdleTime"/>
    public TimeSpan IdleTime => _recorder.IdleTime;

    /// <summary>The memory of the writes that have no reply yet.</summary>
    public int PendingWriteBytes => _writes.HeldBytes;

    /// <summary>Starts a time slice. Must precede <see cref="Advance"/> whenever the client has yielded or waited.</summary>
    public void BeginTimeSlice()
    {
        _context.BeginTimeSlice();
        Client.Authentication.InvalidateIfChanged();
    }

    /// <inheritdoc cref="CommandRecorder.RestartClock"/>
    public void RestartClock() => _recorder.RestartClock();

    /// <inheritdoc cref="CommandRecorder.Flush"/>
    public void FlushStatistics() => _recorder.Flush();

    /// <inheritdoc cref="CommandContext.ReleaseReplies"/>
    public void ReleaseReplies() => _context.ReleaseReplies();

    /// <summary>Releases what other clients may need, before a wait of unknown length. The current command then starts over.</summary>
    public void ReleaseShared()
    {
        _reads.ReleasePermit();
        _writes.ReleaseBuffer();
    }

    /// <summary>Notes that input has arrived. It may have been sent after any change of users or keys that this server knows.</summary>
    public void OnReceived()
    {
        Client.Authentication.InvalidateIfChanged();
        _invalidations.Raise();
        _catchUp.OnReceived();
    }

    /// <summary>Completes <see cref="ProcessorStep.Gather"/> with the number of bytes received, which may be 0.</summary>
    public void OnGathered(int bytes)
    {
        _writes.CountGathered(bytes);
        if (bytes == 0)
            _next = Continuation.Submit;
    }

    /// <summary>Collects the keys of the upcoming reads in the loop's prefetcher.</summary>
    public void ScanAhead() => _prefetched = _loop.Lookahead.Scan(Requests.Input.Unread, _gateway.View.State, Client.Database);

    /// <summary>Appends queued push messages to the replies. Returns true if more remain.</summary>
    public bool WriteMessages()
    {
        if (Client.Messages is not { } messages)
            return false;
        if (Client.Subscriptions is { HasLostSlots: true } subscriptions)
            _gateway.ShardChannels.Unsubscribe(Client, subscriptions);
        Pushes.Write(Replies, OutputBytesMax);
        return messages.Count > 0;
    }

    /// <summary>Executes buffered requests until something is needed from the connection. Runs on the loop's thread.</summary>
    public ProcessorStep Advance()
    {
        var step = _next == Continuation.None ? ProcessorStep.Continue : Resume();
        while (step == ProcessorStep.Continue)
            step = ProcessRequest();
        _recorder.CountTime();
        return step;
    }

    /// <summary>Does the work that <see cref="ProcessorStep.RunOnThreadPool"/> stands for.</summary>
    public void RunSlowWork()
    {
        var work = _next;
        _next = Continuation.None;
        if (work == Continuation.ReserveBuffer)
            _writes.ReserveBuffer();
        else if (work == Continuation.WriteReplies)
            WriteReplies();
        else if (Run(_route, Requests.Command!, Requests.Arguments) == ReadOutcome.Done)
            CompleteRead(isTimed: true);
        else
            _next = Continuation.AfterSlowRead;
    }

    /// <summary>Releases the buffers and permits. No other thread may still be using them.</summary>
    public void Dispose()
    {
        _recorder.Flush();
        _reads.Dispose();
        _writes.Dispose();
        Requests.Dispose();
        _context.Dispose();
    }

    private ProcessorStep Resume()
    {
        var next = _next;
        _next = Continuation.None;
        if (Call.IsAbandoned)
            Client.Close();
        switch (next)
        {
            case Continuation.Submit:
                return Submit();
            case Continuation.AfterSubmission when Call.Status == ReplyStatus.SlotPaused:
                _writes.DeferAll();
                return ProcessorStep.Continue;
            case Continuation.AfterSubmission:
                _writes.ReleaseBuffer();
                if (_writes.HasSlowReplies)
                    return RunOnThreadPool(Continuation.WriteReplies);
                WriteReplies();
                return _next == Continuation.None ? ProcessorStep.Continue : Resume();
            case Continuation.AfterTrackedWrites:
                return AppendInvalidations();
            case Continuation.AfterReplicaRead or Continuation.AfterUserSync or Continuation.AfterSlotSync
                when Call.Status != ReplyStatus.Committed:
                if (Client.IsInTransaction)
                    Client.Transaction!.Abort(); // The command is missing from the transaction.
                return Fail(StatusErrors.For(Call.Status, _gateway.View));
            case Continuation.AfterReplicaRead or Continuation.AfterSlowRead:
                return Follow(_reads.Outcome, isTimed: true);
            case Continuation.AfterCatchUp:
                _catchUp.OnRead(Call.Status);
                return ProcessorStep.Continue;
            case Continuation.AfterUserSync:
                return RefreshUser();
            case Continuation.AfterSlotSync:
                return ProcessorStep.Continue;
            case Continuation.AfterForwarding:
                return _forwarded!.TryWriteReply() ? Complete(isTimed: true) : Reroute(RoutingFlags.Forwarded);
            default:
                _recorder.RestartClock(); // The wait for a permit is not part of the command's latency.
                return ProcessorStep.Continue;
        }
    }

    private ProcessorStep ProcessRequest()
    {
        if (Replies.Length >= (Client.User is null ? UnauthenticatedOutputBytesMax : OutputBytesMax))
            return ProcessorStep.Send;
        if (_writes.HasDeferred)
            return _writes.IsSlotPaused ? WaitForSlot() ?? RefuseDeferred() : Submit();
        if (Client.IsClosing)
            return SubmitOr(ProcessorStep.Close);
        if (_context.IsTimeSliceOver)
            return SubmitOr(ProcessorStep.Send);
        if (Requests.Command is null && ReadRequest() is { } step)
            return step;

        var command = Requests.Command!;
        var arguments = Requests.Arguments;
        return Delay(command, arguments) ?? Execute(command, arguments);
    }

    /// <summary>Makes the next request current. Returns null on success, otherwise the step to take.</summary>
    private ProcessorStep? ReadRequest()
    {
        Requests.Claim.Set(Requests.Input.ReservedBytes + (Client.Transaction?.Bytes ?? 0) + _writes.Bytes);
        switch (Requests.Read(isAuthenticated: Client.User is not null))
        {
            case RequestStatus.NeedMoreData:
                return _writes.MayGather && !IsDraining ? ProcessorStep.Gather : SubmitOr(ProcessorStep.Receive);
            case RequestStatus.Malformed when !_writes.IsEmpty:
                return Submit();
            case RequestStatus.Malformed:
                Replies.Error("ERR " + Requests.Error);
                Client.Close();
                return ProcessorStep.Close;
            case RequestStatus.Complete when Requests.Refusal is { } refusal:
                return _writes.IsEmpty ? RejectSkipped(refusal) : Submit();
        }

        if (Requests.Command is not { } command)
        {
            Requests.Consume();
            _context.CountCommand(); // Empty requests also use up the time slice.
            return ProcessorStep.Continue;
        }

        // A read that is followed by more input prefetches the keys of the next reads.
        if (_prefetched == 0 && Requests.Input.UnreadBytes > 2 * Requests.Bytes && command.Is(CommandFlags.ReadOnly) && _writes.IsEmpty)
        {
            ScanAhead();
            _loop.Lookahead.Fetch(_gateway.View.State);
        }

        _prefetched = Math.Max(0, _prefetched - 1);
        Client.LastCommand = command;
        return null;
    }

    /// <summary>Replies to a request that has a <see cref="RequestCursor.Refusal"/>.</summary>
    private ProcessorStep RejectSkipped(string error)
    {
        if (Client.IsInTransaction)
            Client.Transaction!.Abort();
        if (!Client.TakeReplySuppression())
            Replies.Error(error);
        Requests.Consume();
        return ProcessorStep.Continue;
    }

    /// <summary>Returns the step that must precede a command, whatever its route; null if there is none.</summary>
    private ProcessorStep? Delay(CommandSpec command, RequestArguments arguments)
    {
        if ((Client.Tracker is not null || command == CommandTable.Tracking) && _invalidations.IsRaised && _writes.IsEmpty
            && !Client.Blocking.IsBlocked)
        {
            if (!_invalidations.TryLower(_loop.Now))
                return WaitFor(WaitReason.Invalidations, _invalidations.WaitsUntil);
            WriteMessages();
            if (Pushes.BorrowedBytes > 0)
                return ProcessorStep.Send;
        }

        // A change of users that is in the log may already be in effect on other servers, so the client waits for it to be applied.
        if (Client.Authentication.IsStale)
        {
            if (!_gateway.View.State.AreUsersChanging)
                return RefreshUser();
            return Synchronize(Continuation.AfterUserSync);
        }

        if (Client.User is not null && _catchUp.Holds(command, arguments) && _catchUp.Error is null)
            return Synchronize(Continuation.AfterCatchUp);

        if (_gateway.Clients.CurrentPause is { } pause && !IsDraining && !Client.IsSentinel
            && pause.Delays(command, arguments, Client.Transaction, _loop.Now))
        {
            return _writes.IsEmpty ? WaitFor(WaitReason.Pause, pause.Until) : Submit();
        }

        return command.Is(CommandFlags.PubSub | CommandFlags.Script) || command == CommandTable.Exec ? AwaitEarlierMessages(command) : null;
    }

    /// <summary>Returns the step that keeps a command's messages behind the client's earlier ones; null if there is none.</summary>
    private ProcessorStep? AwaitEarlierMessages(CommandSpec command)
    {
        var publisher = Client.Publisher;
        if (_writes.HasScripts && publisher.Broadcasts(command))
            return Submit();
        if (publisher.Check(command, _loop.Now) is not { } until)
            return null;
        return _writes.IsEmpty ? WaitFor(WaitReason.Messages, until) : Submit();
    }

    private ProcessorStep RefreshUser()
    {
        if (!Client.Authentication.TryRefresh())
            Client.Close();
        return ProcessorStep.Continue;
    }

    private ProcessorStep Execute(CommandSpec command, RequestArguments arguments)
    {
        var logsDenial = _writes.IsEmpty || Client.IsInTransaction;
        var shard = _gateway.View.State.Shard;
        var error = _catchUp.Error is { } behind && _catchUp.Holds(command, arguments)
            ? behind
            : CommandValidator.Validate(_context, command, arguments, shard, Requests.IsInline, logsDenial);
        _recorder.BeginCommand(command);
        if (error is not null)
            return Reject(error);
        if (shard is ({ IsMoving: true } or { IsSuspended: true }) && HoldBack(shard, command, arguments) is { } step)
            return step;
        return command is LocalCommand { Compose: { } compose } && compose(_context, arguments) is { } composed
            ? Dispatch(composed.Operation, composed.Arguments)
            : Dispatch(command, arguments);
    }

    /// <summary>Returns the step that a command for a moving slot takes instead of its route; null if it may proceed.</summary>
    private ProcessorStep? HoldBack(ShardState shard, CommandSpec command, RequestArguments arguments)
    {
        if (shard.FindUnserved(CommandRouter.RoutedArgumentsOf(command), arguments) is not { } slot)
            return null;
        if (!_writes.IsEmpty)
            return Submit();
        var touchesNoData = Client.IsInTransaction || Client.Blocking.IsBlocked || command.Is(CommandFlags.PubSub);
        switch (_slots.Decide(shard, slot, touchesNoData))
        {
            case SlotVerdict.Synchronize:
                return Synchronize(Continuation.AfterSlotSync);
            case SlotVerdict.Wait:
                return WaitForSlot() ?? Reject(shard.IsSuspended ? StatusErrors.Suspended : StatusErrors.For(ReplyStatus.SlotPaused));
            case SlotVerdict.Redirect:
                return Reject(shard.MovedError(slot));
            default:
                return null;
        }
    }

    private ProcessorStep Reject(string error)
    {
        if (Client.IsInTransaction)
            return Follow(_writes.AbortTransaction(error), isRejected: true);
        if (!_writes.IsEmpty)
            return Submit();
        _context.BeginReply();
        Replies.Error(error);
        return Complete(isRejected: true);
    }

    /// <summary>Routes a valid request and follows the route.</summary>
    private ProcessorStep Dispatch(CommandSpec command, RequestArguments arguments)
    {
        var route = CommandRouter.Choose(command, arguments, GetRoutingFlags(command, arguments));
        switch (route.Kind)
        {
            case RouteKind.Multi:
                return Follow(_writes.OpenTransaction());
            case RouteKind.Queued:
                return Follow(_writes.Queue(command, arguments, Requests.Bytes, isSlow: route.Tier != ExecutionTier.Inline));
            case RouteKind.NotQueueable:
                return Follow(_writes.AbortTransaction("ERR Command not allowed inside a transaction"));
            case RouteKind.Forwarded when Client.IsInTransaction:
                return Follow(_writes.AbortTransaction(DefinitionForwarder.InTransactionError));
            case RouteKind.Exec when Client.Transaction!.Prepare(Client.User!, Client.ActiveTracker) is { } refusal:
                return Follow(_writes.AddReply(refusal));
            case RouteKind.Exec when route.Tier == ExecutionTier.Log:
                return Follow(_writes.AddTransaction());
            case RouteKind.Write when Client.Blocking.IsBlocked:
                _context.BeginReply();
                return _writes.AddAttempt((Operation)command, arguments) is { } error ? Fail(error) : Submit();
        }

        if (route.Tier == ExecutionTier.Log)
            return Follow(_writes.Add((Operation)command, arguments, Requests.Bytes));
        if (!_writes.IsEmpty)
            return Submit(); // Replies follow request order, and a read must see the preceding writes.

        _context.BeginReply();
        if (route.Kind == RouteKind.Blocking)
            return Block((Operation)command, arguments);
        if (route.Kind == RouteKind.Forwarded)
            return Forward((Operation)command, arguments);
        if (Client.ActiveTracker is { } tracker && command is Operation read)
            _gateway.TrackedKeys!.Track(tracker, read, arguments);
        if (route.Kind == RouteKind.LocalAfterWait && _context.Condition.Check(_context, (LocalCommand)command, arguments) is { } until
            && !IsDraining)
        {
            return WaitFor(WaitReason.Command, until);
        }

        if (route.Tier == ExecutionTier.Inline)
            return Follow(Run(route, command, arguments), isTimed: false);

        // A client that keeps waiting for changes may read an older end of the change log, because later changes wake it.
        if (route.Kind == RouteKind.ChangeLogRead && !Client.Blocking.MayRetry && !_reads.TryResolve())
            return Follow(ReadOutcome.NeedsReplica, isTimed: false);
        _route = route;
        return _reads.TryAdmit() ? RunOnThreadPool(Continuation.RunCommand) : Suspend(Continuation.AfterPermit);
    }

    private RoutingFlags GetRoutingFlags(CommandSpec command, RequestArguments arguments)
    {
        var flags = _progress;
        if (Client.Transaction is { IsOpen: true } transaction)
        {
            flags |= RoutingFlags.InTransaction | (transaction.OnlyReads ? RoutingFlags.TransactionOnlyReads : 0);
            if (command == CommandTable.Exec && transaction.Count > ReadSet.InlineKeysMax)
                flags |= RoutingFlags.Slow;
            if (_reads.IsLarge || transaction.Count > Limits.CommandsPerRequestMax)
                flags |= RoutingFlags.Large;
        }

        if (!_writes.IsEmpty)
            flags |= RoutingFlags.HasPendingWrites;
        if (Client.User is not { IsUnrestricted: true })
            flags |= RoutingFlags.RestrictedUser;
        if (Client.ActiveTracker is not null || _gateway.Runtime.NotifiesMisses)
            flags |= RoutingFlags.ObservesReads;
        if (Client.Blocking.IsBlocked)
            flags |= RoutingFlags.Blocked;
        if (command is LocalCommand { IsSlow: { } isSlow } && isSlow(_context, arguments))
            flags |= RoutingFlags.Slow;
        if (DefinitionChanges.IsChange(command, arguments) && _gateway.View.State.Shard is not null)
            flags |= RoutingFlags.ChangesDeployment;
        return flags;
    }

    /// <summary>Runs a local command or a read on the calling thread.</summary>
    private ReadOutcome Run(Route route, CommandSpec command, RequestArguments arguments)
    {
        if (route.Kind is not (RouteKind.Local or RouteKind.LocalAfterWait))
            return _reads.Read(route);
        ((LocalCommand)command).Run(_context, arguments);
        return ReadOutcome.Done;
    }

    private ProcessorStep Block(Operation operation, RequestArguments arguments)
    {
        var blocking = Client.Blocking;
        if (!blocking.IsBlocked)
        {
            var settings = _gateway.Settings;
            var error = operation.Validate(arguments, settings.KeyBytesMax, settings.ValueBytesMax, _gateway.View.State.Rules);
            if (arguments.Count > Limits.CollectionArgumentsMax && (error ?? blocking.AdmitLong(Requests)) is { } refusal)
                return Fail(refusal);
            if (error is not null)
                return Reroute(RoutingFlags.Attempt);
            if (Replies.Length > 0)
                return ProcessorStep.Send; // A client that does not read its replies must not hold up a wait queue.
            if (((IBlockingCommand)operation).HasRelativeIds(arguments) && !_reads.TryResolve())
                return Follow(ReadOutcome.NeedsReplica, isTimed: false);
            blocking.Block(operation, Requests.Arguments, Client.Database, _loop.Now);
        }

        switch (blocking.Next(Requests.Arguments, _loop.Now, mayWait: !IsDraining))
        {
            case BlockingAction.Wait:
                _slots.EndCommand();
                return WaitFor(WaitReason.Command, blocking.RecheckAt);
            case BlockingAction.Attempt:
                return Reroute(RoutingFlags.Attempt);
            case BlockingAction.LastAttempt:
                _reads.IsResolved = false;
                return Reroute(RoutingFlags.Attempt);
            case BlockingAction.GiveUp when blocking.Error is { } unblocked:
                return Fail(unblocked);
            default:
                Replies.NullArray();
                return Complete();
        }
    }

    private ProcessorStep Forward(Operation operation, RequestArguments arguments)
    {
        if ((_forwarded ??= new ForwardedChange(_context)).Validate(operation, arguments) is { } error)
            return Fail(error);

        // Shard 0 trusts this server's permission check, which must not rest on the users that a new shard had before it joined.
        if (!Client.Authentication.IsCurrent)
            return RefreshUser();
        _forwarded.Start(operation, arguments);
        return Suspend(Continuation.AfterForwarding);
    }

    private ProcessorStep Reroute(RoutingFlags progress)
    {
        _progress |= progress;
        return Dispatch(Requests.Command!, Requests.Arguments);
    }

    /// <param name="isTimed">True if the read has left the loop's thread, so that its latency is worth measuring on its own.</param>
    private ProcessorStep Follow(ReadOutcome outcome, bool isTimed) => outcome switch
    {
        ReadOutcome.Done => CompleteRead(isTimed),
        ReadOutcome.Escalate => Reroute(RoutingFlags.Escalated),
        ReadOutcome.NeedsReplica when _reads.IsKeyRead || _reads.TryAdmit() =>
            ReadOnReplica(Continuation.AfterReplicaRead, _reads.Scope, _reads.OnReplica),
        ReadOutcome.NeedsReplica => Suspend(Continuation.AfterPermit),
        ReadOutcome.SlotPaused => WaitForSlot() ?? Fail(StatusErrors.For(ReplyStatus.SlotPaused)),
        _ => ProcessorStep.Continue,
    };

    private ProcessorStep Follow(WriteOutcome outcome, bool isRejected = false)
    {
        switch (outcome)
        {
            case WriteOutcome.BatchFull:
                return Submit();
            case WriteOutcome.NeedsBuffer:
                return RunOnThreadPool(Continuation.ReserveBuffer);
            default:
                _recorder.CountBatched(Requests.Command!);
                return EndCommand(isRejected);
        }
    }

    private ProcessorStep SubmitOr(ProcessorStep step) => _writes.IsEmpty ? step : Submit();

    private ProcessorStep Submit()
    {
        _recorder.CountTime();
        if (!_writes.TrySubmit())
            return ProcessorStep.Continue;
        Client.Blocking.OnAttemptSubmitted();
        return Suspend(Continuation.AfterSubmission);
    }

    /// <summary>Returns null if the client must not wait any longer.</summary>
    private ProcessorStep? WaitForSlot() =>
        !IsDraining && _slots.NextCheck(_gateway.View.State.Shard, _loop.Now, _gateway.Settings.RequestTimeout) is { } until
            ? WaitFor(WaitReason.Slot, until)
            : null;

    private ProcessorStep RefuseDeferred()
    {
        Call.Refuse(ReplyStatus.SlotPaused);
        WriteReplies();
        return ProcessorStep.Continue;
    }

    /// <summary>Adds the invalidations that a tracking client's writes have caused to their replies, before those can be sent.</summary>
    private ProcessorStep AppendInvalidations()
    {
        _hold ??= new ReplyHold(_gateway.Clients, _gateway.TrackedKeys!, Client);
        if (!_hold.TryRelease(Client.Tracker!, Call.InvalidationMark, _loop.Now))
        {
            (_next, Wait) = (Continuation.AfterTrackedWrites, (WaitReason.Invalidations, _hold.Until));
            return ProcessorStep.Hold;
        }

        if (Client.IsResp3)
            Pushes.WriteInvalidations(Replies, OutputBytesMax);
        return ProcessorStep.Continue;
    }

    private void WriteReplies()
    {
        _slots.EndCommand();
        if (!Client.Blocking.IsBlocked)
            _writes.WriteReplies();
        else if (_writes.TryWriteAttemptReply())
            Complete();
        else
            _progress = RoutingFlags.None;
        _invalidations.Raise();
        if (Client.Tracker is not null && Call.Status == ReplyStatus.Committed && !Client.Blocking.IsBlocked)
            _next = Continuation.AfterTrackedWrites;
    }

    /// <summary>Waits until the replica has applied every committed entry. Pending writes go first, and the command starts over.</summary>
    private ProcessorStep Synchronize(Continuation next)
    {
        if (!_writes.IsEmpty)
            return Submit();
        _context.BeginReply();
        return ReadOnReplica(next, (ReadScope.WholeStore, default), null);
    }

    private ProcessorStep ReadOnReplica(Continuation next, (ReadScope Scope, ReadOnlyMemory<byte> Key) target, Action<KeyValueState>? read)
    {
        _recorder.CountTime(); // The request belongs to the replica's thread from here on.
        Call.Read(target.Scope, target.Key, read);
        return Suspend(next);
    }

    private ProcessorStep Suspend(Continuation next)
    {
        _next = next;
        return ProcessorStep.Suspend;
    }

    private ProcessorStep RunOnThreadPool(Continuation work)
    {
        _next = work;
        return ProcessorStep.RunOnThreadPool;
    }

    private ProcessorStep WaitFor(WaitReason reason, long until)
    {
        Wait = (reason, until);
        ReleaseShared();
        return ProcessorStep.Wait;
    }

    private ProcessorStep Fail(string error)
    {
        _context.DiscardReply();
        Replies.Error(error);
        return Complete(isTimed: true);
    }

    /// <summary>Completes a read or local command, unless it is an attempt that found nothing, or a PUBLISH that found no room.</summary>
    private ProcessorStep CompleteRead(bool isTimed)
    {
        var startsOver = Client.Blocking.MayRetry
            ? BlockingState.IsEmptyReply(_context.Reply)
            : PubSubCommands.IsPublish(Requests.Command!) && Client.Publisher.MustRetry(_context.Reply, _context.Now);
        if (!startsOver)
            return Complete(isTimed: isTimed);
        _context.DiscardReply();
        _progress = RoutingFlags.None;
        return ProcessorStep.Continue;
    }

    /// <summary>Completes a command whose reply is written: limits its size, counts it, and removes it if it is suppressed.</summary>
    private ProcessorStep Complete(bool isRejected = false, bool isTimed = false)
    {
        var command = Requests.Command!;
        _context.CountCommand();
        _reads.NotifyMisses();
        if (command is LocalCommand ? _context.IsLocalReplyTooLarge : _context.IsReplyTooLarge)
        {
            _context.DiscardReply();
            Replies.Error(command is LocalCommand ? StatusErrors.LocalReplyTooLarge : StatusErrors.ReplyTooLarge);
        }

        _recorder.CountReply(command, _context.Reply, isRejected, _reads.Keys);
        if (Client.TakeReplySuppression() && !PubSubCommands.IsConfirmation(command, _context.Reply))
            _context.DiscardReply();
        if (isTimed || _gateway.SlowLog.TimesEachCommand)
            _recorder.CountTime();
        return EndCommand(isRejected);
    }

    /// <summary>Resets the state of a command that has its reply or has joined the write batch, and consumes its request.</summary>
    private ProcessorStep EndCommand(bool isRejected)
    {
        var command = Requests.Command!;
        if (_gateway.Monitors.IsActive && !isRejected && !Client.IsSentinel)
            _gateway.Monitors.Publish(Client, command, Requests.Arguments);
        Client.EndCommand(command);
        _context.Condition.End();
        _slots.EndCommand();
        _reads.EndCommand();
        _writes.ReleaseBuffer();
        _progress = RoutingFlags.None;
        Requests.Consume();
        return ProcessorStep.Continue;
    }
}
