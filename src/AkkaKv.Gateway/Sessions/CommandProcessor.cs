using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Shards;
using AkkaKv.Gateway.Statistics;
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

    private readonly RequestLimits _limits;
    private readonly ClientMemory _clientMemory;
    private readonly Channels _channels;
    private readonly DefinitionForwarder _definitions;
    private readonly ILoopResources _loop;
    private readonly CommandContext _context;
    private readonly ReadExecutor _reads;
    private readonly QueryExecutor _queries;
    private readonly SlotGate _slots;
    private readonly WriteExecutor _writes;
    private readonly CurrentCommand _current;
    private readonly AccessGate _access;
    private readonly CommandValidator _validator;
    private ForwardedChange? _forwarded;

    // Cached, so that ordinary reads and writes allocate no delegates.
    private Continuation? _submit;
    private Continuation? _afterReplicaRead;
    private Continuation? _afterTrackedWrites;
    private Action? _runOnThreadPool;

    /// <summary><see cref="ClientMemory.IsShort"/> as of the current step, so that a pipeline does not read it for each command.</summary>
    private bool _isMemoryShort;

    /// <summary>The route of the command that runs on the thread pool.</summary>
    private Route _route;

    /// <summary>Creates the parts of the processor, and gives each the services that it uses.</summary>
    public CommandProcessor(GatewayContext gateway, ClientState client, ILoopResources loop)
    {
        Client = client;
        _loop = loop;
        _limits = gateway.Limits;
        _clientMemory = gateway.ClientMemory;
        _channels = gateway.Channels;
        _definitions = gateway.Definitions;
        _context = new CommandContext(gateway, client, loop);
        Requests = new RequestCursor(
            gateway.View, gateway.Limits, gateway.Topology, gateway.ClientMemory, gateway.UsersMonitor, client, _context.Reservation);
        Call = new ReplicaCall(_context, gateway.KeyValue, gateway.ClientMemory, gateway.TrackedKeys);
        Pushes = new PushWriter(gateway.Channels, client);
        Recorder = new CommandRecorder(
            gateway.Settings, gateway.View, gateway.Statistics, gateway.SlowLog, gateway.Latency, client, Requests, loop);
        _queries = new QueryExecutor(_context, gateway.Search);
        _reads = new ReadExecutor(
            _context, Requests, gateway.Runtime, gateway.ClientMemory, gateway.Notifier, gateway.RecentLog, gateway.ExpensiveReads,
            gateway.LargeReads, _queries);
        var batch = new WriteBatch(
            gateway.View, gateway.Limits, gateway.ClientMemory, gateway.Scripts, Recorder.CountBatchedError, Recorder.CountBatchedLookup);
        _writes = new WriteExecutor(_context, Requests, batch, Call, Recorder, gateway.Topology, gateway.ClientMemory, gateway.Monitors);
        Meter = new ClientMeter(_context, Requests, _reads.Cold, _writes, Pushes);
        Waits = new ProcessorWaits(_context, Requests, _reads, _writes, Call, Recorder, Meter, gateway.ClientMemory, AfterSubmission);
        _slots = new SlotGate(_context.Timer);
        _current = new CurrentCommand(
            _context, Requests, _reads, _writes, Recorder, Meter, _slots, _queries, gateway.Runtime, gateway.SlowLog, gateway.Monitors);
        _access = new AccessGate(gateway.View, gateway.UsersMonitor, client, loop, Requests, Waits, Call, _current);
        _validator = new CommandValidator(_context, gateway.Topology, gateway.Denials);
        Gates = new CommandGates(
            _context, _writes, Waits, _access, Pushes, gateway.Clients, gateway.ClientMemory, gateway.ShardChannels, gateway.TrackedKeys);
    }

    public ClientState Client { get; }

    /// <summary>The input. After adding to it, call <see cref="CommandGates.OnReceived"/>.</summary>
    public RequestCursor Requests { get; }

    /// <summary>The output; see <see cref="CommandContext.Replies"/>.</summary>
    public ReplyWriter Replies => _context.Replies;

    public PushWriter Pushes { get; }

    /// <summary>The outstanding request to the replica.</summary>
    public ReplicaCall Call { get; }

    public ProcessorWaits Waits { get; }

    public CommandGates Gates { get; }

    public CommandRecorder Recorder { get; }

    /// <inheritdoc cref="SlotGate.IsStalled"/>
    public bool IsSlotStalled => _slots.IsStalled;

    /// <summary>
    /// True if more of a pipeline has probably arrived. A read under TLS ends with its record, so a short read does not prove otherwise.
    /// </summary>
    public bool ExpectsMoreInput => !Requests.Input.IsEmpty || Requests.Input.WasFilled || _writes.Batch.Bytes >= PipelineBytesMin;

    public ClientMeter Meter { get; }

    /// <summary>Starts a time slice. Must precede <see cref="Advance"/> whenever the client has yielded or waited.</summary>
    public void BeginTimeSlice()
    {
        _context.BeginTimeSlice();
        _access.OnTimeSlice();
    }

    /// <inheritdoc cref="CommandContext.ReleaseReplies"/>
    public void ReleaseReplies() => _context.ReleaseReplies();

    /// <inheritdoc cref="CommandContext.ReplaceReplies"/>
    public void ReplaceReplies(ReplyWriter empty) => _context.ReplaceReplies(empty);

    /// <summary>Completes <see cref="ProcessorStep.Gather"/> with the number of bytes received, which may be 0.</summary>
    public void OnGathered(int bytes)
    {
        _writes.Batch.CountGathered(bytes);
        if (bytes == 0)
            Waits.Next = _submit ??= Waits.Submit;
    }

    /// <summary>Executes buffered requests until something is needed from the connection. Runs on the loop's thread.</summary>
    public ProcessorStep Advance()
    {
        _isMemoryShort = _clientMemory.IsShort;
        var step = Resume();
        while (step == ProcessorStep.Continue)
            step = ProcessRequest();
        Recorder.CountTime();
        return step;
    }

    /// <summary>Does the work that <see cref="ProcessorStep.RunOnThreadPool"/> stands for.</summary>
    public void RunSlowWork() => Waits.TakeSlowWork().Invoke();

    /// <summary>Releases the buffers, their charge and the permits. No other thread may still be using them.</summary>
    public void Dispose()
    {
        Recorder.Flush();
        Client.RdbTransfer?.Cancel();
        _queries.Dispose();
        _reads.Dispose();
        _writes.Dispose();
        _writes.Batch.ForgetSubmitted();
        Requests.Dispose();
        _context.Dispose();
        _context.Reservation.End();
        Call.OnConnectionEnded(Client.Memory.ConnectionBytes + Meter.KeptBytes);
    }

    /// <summary>Runs the continuation of the wait that has just ended, if there is one.</summary>
    private ProcessorStep Resume()
    {
        if (Waits.TakeNext() is not { } next)
            return ProcessorStep.Continue;
        if (Call.IsAbandoned)
            Client.Close();
        return next();
    }

    private ProcessorStep ProcessRequest()
    {
        var outputBytesMax = _isMemoryShort ? ClientMemory.ShortBytesMax : OutputBytesMax;
        if (Replies.Length >= (Client.Authentication.IsKnown ? outputBytesMax : UnauthenticatedOutputBytesMax))
            return ProcessorStep.Send;
        if (_writes.Batch.HasDeferred)
            return _writes.IsSlotPaused ? WaitForSlot() ?? RefuseDeferred() : Waits.Submit();
        if (Client.IsClosing)
            return Waits.SubmitOr(ProcessorStep.Close);
        if (_context.IsTimeSliceOver)
            return Waits.SubmitOr(ProcessorStep.Send);
        if (Requests.Command is null && ReadRequest() is { } step)
            return step;

        var command = Requests.Command!;
        var arguments = Requests.Arguments;
        return Gates.Delay(command, arguments) ?? Execute(command, arguments);
    }

    /// <summary>Makes the next request current. Returns null on success, otherwise the step to take.</summary>
    private ProcessorStep? ReadRequest()
    {
        switch (Requests.Read(isAuthenticated: Client.User is not null))
        {
            case RequestStatus.NeedMoreData when Requests.NeedsMemory:
                return Waits.AwaitMemory();
            case RequestStatus.NeedMoreData:
                if (Requests.IsSkipping)
                    Meter.EndReservation();
                return _writes.Batch.MayGather && !Waits.IsDraining && !_isMemoryShort
                    ? ProcessorStep.Gather
                    : Waits.SubmitOr(ProcessorStep.Receive);
            case RequestStatus.Malformed when !_writes.IsEmpty:
                return Waits.Submit();
            case RequestStatus.Malformed:
                Replies.Error("ERR " + Requests.Error);
                Client.Close();
                return ProcessorStep.Close;
            case RequestStatus.Complete when Requests.Refusal is { } refusal:
                return _writes.IsEmpty ? RejectSkipped(refusal) : Waits.Submit();
        }

        if (Requests.Command is not { } command)
        {
            Requests.Consume();
            _context.CountCommand(); // Empty requests also use up the time slice.
            return ProcessorStep.Continue;
        }

        Requests.Prefetch(_loop, hasPendingWrites: !_writes.IsEmpty);
        Client.LastCommand = command;
        return null;
    }

    /// <summary>Replies to a request that has a <see cref="RequestCursor.Refusal"/>.</summary>
    private ProcessorStep RejectSkipped(string error)
    {
        if (Client.IsInTransaction)
            Client.Transaction!.Discard();
        if (!Client.TakeReplySuppression())
            Replies.Error(error);
        Requests.Consume();
        Meter.EndReservation();
        return ProcessorStep.Continue;
    }

    private ProcessorStep Execute(CommandSpec command, RequestArguments arguments)
    {
        var logsDenial = _writes.IsEmpty || Client.IsInTransaction;
        var shard = _context.View.State.Shard;
        var error = _access.Error ?? _validator.Validate(command, arguments, shard, Requests.IsInline, logsDenial);
        Recorder.BeginCommand(command);
        if (error is not null)
            return Reject(error);
        if (shard is ({ IsMoving: true } or { IsSuspended: true }) && HoldBack(shard, command, arguments) is { } step)
            return step;
        if (_queries.ThrottlesWrites && _queries.DelayWrite(command, arguments, Waits) is { } delay)
            return delay;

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
            return Waits.Submit();
        var touchesNoData = Client.IsInTransaction || Client.Blocking.IsBlocked || command.Is(CommandFlags.PubSub);
        switch (_slots.Decide(shard, slot, touchesNoData))
        {
            case SlotVerdict.Synchronize:
                return Waits.Synchronize(
                    () => Call.Status == ReplyStatus.Committed ? ProcessorStep.Continue : _current.FailRead(Call.Status));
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
            return Waits.Submit();
        _context.BeginReply();
        Replies.Error(error);
        return _current.Complete(isRejected: true);
    }

    /// <summary>Routes a valid request and follows the route.</summary>
    private ProcessorStep Dispatch(CommandSpec command, RequestArguments arguments)
    {
        var route = _current.ChooseRoute(command, arguments);
        switch (route.Kind)
        {
            case RouteKind.Multi:
                return Follow(_writes.OpenTransaction());
            case RouteKind.Queued:
                return Follow(_writes.Queue(command, arguments, Requests.Bytes, isSlow: route.Tier != ExecutionTier.Inline));
            case RouteKind.NotQueueable:
                return Follow(_writes.AbortTransaction("ERR Command not allowed inside a transaction"));
            case RouteKind.Forwarded when Client.IsInTransaction:
                return Follow(_writes.AbortTransaction(ForwardedChange.InTransactionError));
            case RouteKind.Exec when Client.Transaction!.Prepare(Client.User!, Client.ActiveTracker, Client.Memory) is { } refusal:
                return Follow(_writes.AddReply(refusal));
            case RouteKind.Exec when route.Tier == ExecutionTier.Log:
                return Follow(_writes.AddTransaction());
            case RouteKind.Write when Client.Blocking.IsBlocked:
                _context.BeginReply();
                return _writes.AddAttempt((Operation)command, arguments) is { } error ? _current.Fail(error) : Waits.Submit();
        }

        if (route.Tier == ExecutionTier.Log)
            return Follow(_writes.Add((Operation)command, arguments, Requests.Bytes));
        if (!_writes.IsEmpty)
            return Waits.Submit(); // Replies follow request order, and a read must see the preceding writes.

        _context.BeginReply();
        if (route.Kind == RouteKind.Blocking)
            return Block((Operation)command, arguments);
        if (route.Kind == RouteKind.Forwarded)
            return Forward((Operation)command, arguments);
        if (Client.ActiveTracker is { } tracker && command is Operation read)
            tracker.Track(read, arguments);
        if (route.Kind == RouteKind.LocalAfterWait && AwaitCondition((LocalCommand)command, arguments) is { } wait)
            return wait;
        if (AwaitMemory(route.Kind == RouteKind.Watch ? _reads.ReserveForWatch() : ReserveForCopies(route, command)) is { } step)
            return step;
        if (route.Tier == ExecutionTier.Inline)
            return Follow(Run(route, command, arguments), isTimed: false);

        // A client that keeps waiting for changes may read an older end of the change log, because later changes wake it.
        if (route.Kind == RouteKind.ChangeLogRead && !Client.Blocking.MayRetry && !_reads.TryResolve())
            return Follow(new ReadAttempt(ReadNeed.Replica), isTimed: false);
        _route = route;
        if (!_reads.TryAdmit())
            return Waits.Suspend(AfterPermit);
        var isRead = route.Kind is not (RouteKind.Local or RouteKind.LocalAfterWait or RouteKind.Watch);
        return (isRead ? AwaitMemory(_reads.ReserveForThreadPool()) : null) ?? Waits.RunOnThreadPool(_runOnThreadPool ??= RunOnThreadPool);
    }

    /// <summary>Returns the step of a command such as WAIT whose condition does not hold yet; null if it replies now.</summary>
    private ProcessorStep? AwaitCondition(LocalCommand command, RequestArguments arguments) =>
        command.IsDone!(_context, arguments, _context.KeepWaitIndex()) ? null : Waits.Delay(command.WaitOf(arguments));

    /// <summary>A local command may copy its request into a reply. A message is copied for other servers and for subscribers.</summary>
    private ReserveOutcome ReserveForCopies(Route route, CommandSpec command)
    {
        if (route.Kind != RouteKind.Local || Requests.Bytes <= ClientMemory.SmallWorkBytesMax)
            return ReserveOutcome.Granted;
        var copies = PubSubCommands.IsPublish(command) && !_channels.IsEmpty ? 2L : 1L;
        return _context.Reservation.Reserve(Requests.HeldBytes + (copies * Requests.Bytes));
    }

    /// <summary>Returns the step of a command that lacks its reservation; null if it has it.</summary>
    private ProcessorStep? AwaitMemory(ReserveOutcome outcome) => outcome switch
    {
        ReserveOutcome.MustWait => Waits.AwaitMemory(),
        ReserveOutcome.Refused => _current.Fail(_clientMemory.Error),
        _ => null,
    };

    /// <summary>Runs a local command or a read on the calling thread.</summary>
    private ReadAttempt Run(Route route, CommandSpec command, RequestArguments arguments)
    {
        Invariant.Holds(_writes.IsEmpty); // A read must see the client's earlier writes.
        if (route.Kind is not (RouteKind.Local or RouteKind.LocalAfterWait))
            return _reads.Read(route);
        Meter.EndReservation(); // What a local command makes of its request, such as a message, is charged by itself.
        ((LocalCommand)command).Run(_context, arguments);
        return ReadAttempt.Done;
    }

    private void RunOnThreadPool()
    {
        if (Run(_route, Requests.Command!, Requests.Arguments).IsDone)
            _current.CompleteRead(isTimed: true);
        else
            Waits.Next = AfterUnfinishedRead;
    }

    private ProcessorStep AfterUnfinishedRead() => Follow(_reads.Attempt, isTimed: true);

    private ProcessorStep Block(Operation operation, RequestArguments arguments)
    {
        var blocking = Client.Blocking;
        if (!blocking.IsBlocked)
        {
            var error = _limits.Validate(operation, arguments);
            if (arguments.Count > Limits.CollectionArgumentsMax && (error ?? blocking.AdmitLong(arguments)) is { } refusal)
                return _current.Fail(refusal);
            if (error is not null)
                return Reroute(RoutingFlags.Attempt);
            if (Replies.Length > 0)
                return ProcessorStep.Send; // A client that does not read its replies must not hold up a wait queue.
            if (((IBlockingCommand)operation).HasRelativeIds(arguments) && !_reads.TryResolve())
                return Follow(new ReadAttempt(ReadNeed.Replica), isTimed: false);
            if (!Client.Memory.TryKeep(BlockingState.BytesOf(arguments.Count, Requests.Bytes)))
                return _current.Fail(_clientMemory.Error);
            blocking.Block(operation, Requests.Arguments, Client.Database);
        }

        switch (blocking.Next(Requests.Arguments, _context.Timer, _loop.Now, mayWait: !Waits.IsDraining))
        {
            case BlockingAction.Wait:
                _slots.EndCommand();
                return Waits.WaitFor(WaitReason.Command, blocking.RecheckAt);
            case BlockingAction.Attempt:
                return Reroute(RoutingFlags.Attempt);
            case BlockingAction.LastAttempt:
                _reads.IsResolved = false;
                return Reroute(RoutingFlags.Attempt);
            case BlockingAction.GiveUp when blocking.Error is { } unblocked:
                return _current.Fail(unblocked);
            default:
                Replies.NullArray();
                return _current.Complete();
        }
    }

    private ProcessorStep Forward(Operation operation, RequestArguments arguments)
    {
        _forwarded ??= new ForwardedChange(_context, _limits, _definitions);
        if (_forwarded.Validate(operation, arguments) is { } error)
            return _current.Fail(error);

        // Shard 0 trusts this server's permission check, which must not rest on the users that a new shard had before it joined.
        if (!Client.Authentication.IsCurrent)
            return ProcessorStep.Send; // The next time slice looks the user up again.
        _forwarded.Start(operation, arguments);
        return Waits.Suspend(() => _forwarded.TryWriteReply() ? _current.Complete(isTimed: true) : Reroute(RoutingFlags.Forwarded));
    }

    private ProcessorStep Reroute(RoutingFlags progress)
    {
        _current.Progress |= progress;
        return Dispatch(Requests.Command!, Requests.Arguments);
    }

    /// <summary>Completes a read, or acquires what it needs and starts it over.</summary>
    /// <param name="isTimed">True if the read has left the loop's thread, so that its latency is worth measuring on its own.</param>
    private ProcessorStep Follow(ReadAttempt attempt, bool isTimed)
    {
        switch (attempt.Need)
        {
            case ReadNeed.Nothing:
                return _current.CompleteRead(isTimed);
            case ReadNeed.Replica when _reads.IsKeyRead || _reads.TryAdmit():
                return Waits.ReadOnReplica(_afterReplicaRead ??= AfterReplicaRead, _reads.Scope, _reads.OnReplica);
            case ReadNeed.Replica:
                return Waits.Suspend(AfterPermit);
            case ReadNeed.NextTier:
                return Reroute(RoutingFlags.Escalated);
            case ReadNeed.LargeLimits or ReadNeed.DeferredValues or ReadNeed.Allowance:
                // The read may wait long for its permit, or for memory that other such reads hold.
                Meter.EndReservation();
                _reads.RaiseLimits(attempt);
                return attempt.Need == ReadNeed.Allowance ? ProcessorStep.Continue : Reroute(RoutingFlags.Escalated);
            case ReadNeed.Wait:
                return DelayRead(attempt.Reason);
            default:
                return ProcessorStep.Continue;
        }
    }

    private ProcessorStep Follow(WriteOutcome outcome, bool isRejected = false)
    {
        switch (outcome)
        {
            case WriteOutcome.BatchFull:
                return Waits.Submit();
            case WriteOutcome.NeedsBuffer:
                return Waits.RunOnThreadPool(_writes.ReserveBuffer);
            case WriteOutcome.NeedsMemory:
                return Waits.AwaitMemory();
            default:
                Recorder.CountBatched(Requests.Command!);
                return _current.End(isRejected);
        }
    }

    private ProcessorStep DelayRead(WaitReason reason) => reason switch
    {
        WaitReason.Slot => WaitForSlot() ?? _current.Fail(StatusErrors.For(ReplyStatus.SlotPaused)),
        WaitReason.Index => DelayOrFail(_queries.DescribeIndexWait()),
        WaitReason.Disk =>
            DelayOrFail(new(reason, CommandWait.TimeoutOf(_context.Settings.RequestTimeout)) { Error = StatusErrors.DiskBehind }),
        WaitReason.Shards => _queries.AskShards(Requests, Waits, _current),
        WaitReason.Memory => Waits.AwaitMemory(),
        WaitReason.Values when _reads.Cold.Error is { } error => _current.Fail(error),
        WaitReason.Values => AwaitMemory(_reads.Cold.Reserve()) ?? Waits.AwaitValues(() => _current.Fail(StatusErrors.DiskStalled)),
        _ => throw new UnreachableException($"A read does not wait for {reason}."),
    };

    private ProcessorStep DelayOrFail(in CommandWait wait) => Waits.Delay(wait) ?? _current.Fail(wait.Error!);

    /// <summary>Returns null if the client must not wait any longer.</summary>
    private ProcessorStep? WaitForSlot() =>
        !Waits.IsDraining && _slots.NextCheck(_context.View.State.Shard, _loop.Now, _context.Settings.RequestTimeout) is { } until
            ? Waits.WaitFor(WaitReason.Slot, until)
            : null;

    private ProcessorStep AfterPermit()
    {
        Recorder.RestartClock(); // The wait for a permit is not part of the command's latency.
        return ProcessorStep.Continue;
    }

    private ProcessorStep AfterReplicaRead() =>
        Call.Status == ReplyStatus.Committed ? Follow(_reads.Attempt, isTimed: true) : _current.FailRead(Call.Status);

    private ProcessorStep AfterSubmission()
    {
        if (Call.Status == ReplyStatus.SlotPaused)
        {
            _writes.Batch.DeferAll();
            return ProcessorStep.Continue;
        }

        _writes.ReleaseBuffer();
        if (_writes.HasSlowReplies)
            return Waits.RunOnThreadPool(WriteReplies);
        WriteReplies();
        return Resume();
    }

    private ProcessorStep AfterTrackedWrites() => Gates.AppendInvalidations(Call.InvalidationMark, retry: _afterTrackedWrites!);

    private ProcessorStep RefuseDeferred()
    {
        Call.Refuse(ReplyStatus.SlotPaused);
        WriteReplies();
        return ProcessorStep.Continue;
    }

    private void WriteReplies()
    {
        _slots.EndCommand();
        if (!Client.Blocking.IsBlocked)
            _writes.WriteReplies();
        else if (_writes.TryWriteAttemptReply())
            _current.Complete();
        else
            _current.Progress = RoutingFlags.None;
        Gates.OnWritten();
        if (Client.Tracker is not null && Call.Status == ReplyStatus.Committed && !Client.Blocking.IsBlocked)
            Waits.Next = _afterTrackedWrites ??= AfterTrackedWrites;
    }
}
