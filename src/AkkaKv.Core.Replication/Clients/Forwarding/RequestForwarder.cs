using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The origin's side of rule R9. It numbers each request in this incarnation's session, forwards it to the leader, and completes it when
/// this replica applies it. It resends a request under the same number after a leader change or a timeout; a request that is logged twice
/// takes effect once. The times of client requests are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class RequestForwarder(ReplicationSettings settings, StoreRules rules, long sessionNonce, EntryTracer tracer)
    : IResultSink
{
    /// <summary>The most requests in flight. The leader remembers as many to detect duplicates.</summary>
    public const int WindowMax = Limits.PendingRequestsMax;

    private readonly PendingWindow<PendingRequest> _pending = new(WindowMax);

    private readonly LowPriorityQueue _lowPriority = new();
    private readonly OperationWriter _commands = new();

    /// <summary>
    /// Requests that were not executed, because earlier requests in their entry exhausted its budget (rule R18), or because they were
    /// turned away until eviction has made room (rule R23).
    /// </summary>
    private readonly Queue<(long Sequence, bool WasTurnedAway)> _unexecuted = [];

    private long _session;
    private Instant _opened = Instant.LongAgo;

    /// <summary>The bytes of the unanswered requests that have normal priority, and of those that have low priority.</summary>
    private (long Normal, long Low) _bytes;
    private long _bytesInFlight;
    private int _sendRound = 1;
    private Epoch _epoch;
    private long _cursor = 1;
    private Instant _sweptAt;
    private long _missedBefore;
    private bool _proposing;
    private Instant _proposedAt;
    private long _proposal = 1;

    public LargeCommandScheduler LargeCommands { get; } = new(settings, rules);

    public ResultRelease Release { get; } = new(settings, sessionNonce);

    public int Count => _pending.Count + _lowPriority.Count + LargeCommands.Count;

    /// <summary>The bytes of all unanswered requests.</summary>
    public long Bytes => _bytes.Normal + _bytes.Low + LargeCommands.Bytes;

    /// <summary>The part of <see cref="Bytes"/> that does not belong to large commands and uploads.</summary>
    public long OrdinaryBytes { get; private set; }

    public EvictionTurns Turns { get; } = new(settings.SlowHolder);

    /// <summary>Called before a client gets the result of its request, which may be in the middle of an entry.</summary>
    public Action? OnReplying { get; set; }

    /// <summary>True unless this server must leave the memory that eviction frees to another.</summary>
    public bool HasTurn => Turns.MaySend(_session);

    /// <summary>Returns the time at which <see cref="Expire"/> or, if there is a leader, <see cref="Send"/> is due.</summary>
    public Instant NextWake(bool hasLeader)
    {
        if (Count == 0) return Instant.Never;
        var deadline = Instant.Min(_lowPriority.NextDeadline, LargeCommands.NextStart);
        if (_pending.Count > 0) deadline = Instant.Min(deadline, _pending[_pending.Low]!.Deadline);
        if (!hasLeader || Count == LargeCommands.Count) return deadline;
        deadline = Instant.Min(deadline, _lowPriority.NextStart);
        return Instant.Min(deadline, (_session == 0 ? _opened : _sweptAt) + settings.RetryInterval);
    }

    /// <summary>Returns true unless a proposal is in flight and has not timed out.</summary>
    public bool MayPropose(Instant now) => !_proposing || _proposedAt + settings.RetryInterval <= now;

    /// <summary>Queues a request, or refuses it if too many are pending.</summary>
    public void Add(ClientRequest request, Instant now)
    {
        // Large commands and their chunks were admitted, and are throttled, by their own scheduler.
        var (length, isScheduled) = (request.Commands.Length, LargeCommands.IsInFlight(request));
        var isLowPriority = !isScheduled && (request.IsLowPriority || length > Limits.ShortRequestBytesMax);
        var fits = isLowPriority ? FitsBesideLongRequests(length) : _bytes.Normal + length <= Limits.PendingRequestBytesMax;
        if (_pending.IsFull || !(fits || isScheduled))
        {
            Refuse(request, ReplyStatus.Busy);
            return;
        }

        var pending = new PendingRequest(request, now + settings.RequestTimeout) { IsLowPriority = isLowPriority, IsLarge = isScheduled };
        CountBytes(pending, 1);
        if (isLowPriority) _lowPriority.Add(pending);
        else _pending.Add(pending);
    }

    /// <summary>Queues a request that is too long for one entry (rule R28), or refuses it if there is not enough memory.</summary>
    public void AddUpload(ClientRequest request)
    {
        var length = request.Commands.Length;
        if (length > Math.Min(LargeCommands.MemoryBytesMax, Limits.UploadBytesMax))
            request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, LargeCommandBudget.MemoryErrorReply));
        else if (FitsBesideLongRequests(length))
            LargeCommands.Add(request);
        else
            request.Sink.OnReply(new ClientReply(ReplyStatus.Busy, default));
    }

    /// <summary>Fails a request that is not pending, and has not been executed.</summary>
    public void Refuse(ClientRequest request, ReplyStatus status) => Reply(request, new ClientReply(status, default));

    /// <summary>
    /// Removes the next request that the log has not executed, for the caller to submit again. That precedes the rest of the request that
    /// exhausted the budget. If clients resubmitted them, that request's client would learn its result first and be ahead every time.
    /// </summary>
    public bool TryTakeUnexecuted([NotNullWhen(true)] out ClientRequest? request, out bool wasTurnedAway)
    {
        (request, wasTurnedAway) = (null, false);
        while (request is null && _unexecuted.TryDequeue(out var next))
        {
            if (_pending.IsFull) Complete(next.Sequence, ClientReply.NotStarted); // The client resubmits it.
            else (request, wasTurnedAway) = (Take(next.Sequence)?.Request, next.WasTurnedAway);
        }

        return request is not null;
    }

    /// <summary>
    /// Frees what the state holds for this server without need: the buffer of an upload that has ended without a commit (rule R28), perhaps
    /// in an earlier incarnation, and long results that only the session's next request discards (rule R9). Both count as data, and could
    /// keep all clients from adding more.
    /// </summary>
    public void ReleaseUnusedMemory(KeyValueState state, Instant now)
    {
        var hasLongResults = _pending.Count == 0 && state.Features.HasLargeCommands
            && state.ResultBytesOf(_session) > Limits.EntryBytesTarget;
        if ((hasLongResults || state.Uploads.HasUploadOf(settings.Self)) && LargeCommands.BeginDrop(now) is { } drop) Add(drop, now);
    }

    /// <summary>Proposes the signals of <see cref="Release"/>, and follows those of any server. Called between entries.</summary>
    public void ReleaseResults(KeyValueState state, Epoch epoch, Ready ready, Instant now)
    {
        if (Release.TakeDueSignal(now) is { } signal)
        {
            WriteCloseSession(0);
            ForwardInternal(signal, epoch, ready);
        }

        if (!Release.TakeDemand()) return;
        foreach (var session in state.Sessions.ToImages())
            if (session.Ordinal == settings.Self && session.Incarnation != sessionNonce) WriteCloseSession(session.Id);
        if (_commands.Count > 0) ForwardInternal(sequence: 0, epoch, ready);

        // Any request discards the results of the answered ones.
        if (_session != 0 && LargeCommands.BeginDrop(now) is { } drop) Add(drop, now);
    }

    /// <summary>Forwards new requests, or all requests if the epoch has changed, and retransmits those that have timed out.</summary>
    public void Send(Epoch epoch, Ready ready, Instant now)
    {
        if (epoch != _epoch)
        {
            _epoch = epoch;
            ResendAll();
            _sweptAt = now;
            _opened = Instant.LongAgo;
            _proposing = false;
        }

        while (!_pending.IsFull && _lowPriority.TryBegin(now, out var next)) _pending.Add(next);

        if (_pending.Count == 0) return;
        if (_session == 0)
        {
            OpenSession(ready, now);
            return;
        }

        _cursor = Math.Max(_cursor, _pending.Low);
        while (_cursor < _pending.Next && _bytesInFlight < settings.Log.ForwardedBytes) Forward(ready, now);
        if (_sweptAt + settings.RetryInterval <= now) Retransmit(ready, now);
    }

    /// <summary>
    /// Delays the next low-priority request by as long as the last entries took to apply. Otherwise a client that repeats expensive
    /// requests would take nearly all the time of every server.
    /// </summary>
    public void PauseLowPriority(Instant now, TimeSpan took) => _lowPriority.Pause(now + took);

    /// <summary>Resends all pending requests, because a snapshot has replaced entries whose results this replica never saw.</summary>
    public void OnOutcomesMissed()
    {
        _missedBefore = _pending.Next;
        ResendAll();
    }

    /// <summary>Adds the removal of a key to the next proposal, unless that is full.</summary>
    public void Remove<T>(Item item, int database)
        where T : RemovalIfUnchanged
    {
        if (_commands.Length < Limits.EntryBytesTarget) RemovalIfUnchanged.Write<T>(_commands, item, database);
    }

    /// <summary>Adds the progress of this server's derived state to the next proposal.</summary>
    public void Announce(DerivedState derived) => derived.Announce(_commands);

    /// <summary>Adds new memory limits to the next proposal.</summary>
    public void Announce(in MemoryLimits limits) => SetMemoryLimits.Write(_commands, limits);

    /// <summary>Adds the expiry of an abandoned staging area to the next proposal.</summary>
    public void ExpireStaging() => _commands.Begin(OperationTable.Get<ExpireStaging>(), arguments: 0);

    /// <summary>
    /// Proposes the accumulated expiries (rule R14) and evictions (rule R23). They are idempotent, so they need no session.
    /// </summary>
    public void Propose(Epoch epoch, Ready ready, Instant now)
    {
        if (_commands.Count == 0) return;
        _proposing = true;
        _proposedAt = now;
        _proposal++;
        ForwardInternal(-_proposal, epoch, ready);
    }

    /// <summary>Proposes an entry that changes nothing, so that the log of an idle cluster advances (rule R25).</summary>
    public void ProposeNoOp(Epoch epoch, Ready ready, Instant now)
    {
        WriteCloseSession(0);
        Propose(epoch, ready, now);
    }

    public void ProposeClockLead(long milliseconds, Epoch epoch, Ready ready, Instant now)
    {
        SetClockLead.Write(_commands, milliseconds);
        Propose(epoch, ready, now);
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        if (sessionId == 0)
        {
            OnInternalResult(sequence, results);
            return;
        }

        var progress = RequestResults.ProgressOf(results.Span);
        if (progress != RequestProgress.StoppedAtLargeCommand) LargeCommands.OnOtherWrite();
        if (sessionId != _session) return;
        switch (outcome)
        {
            case RequestOutcome.Executed or RequestOutcome.Repeated when progress == RequestProgress.StoppedAtLargeCommand:
                OnTooLarge(sequence, results[..^1]);
                break;
            case RequestOutcome.Executed or RequestOutcome.Repeated
                when progress == RequestProgress.NotStarted && _pending[sequence] is { Request.Count: > 0 }:
                _unexecuted.Enqueue((sequence, WasTurnedAway: false));
                break;
            case RequestOutcome.WaitsForEviction:
                _unexecuted.Enqueue((sequence, WasTurnedAway: true));
                break;
            case RequestOutcome.Executed or RequestOutcome.Repeated:
                OnReplying?.Invoke();
                var tookLong = work >= Limits.EntryWorkBytesMax;
                Complete(sequence, new ClientReply(ReplyStatus.Committed, results, tracer.AppliedTimes, tookLong));
                break;
            case RequestOutcome.SlotPaused:
                if (rules.ReturnsPausedRequests) Complete(sequence, new ClientReply(ReplyStatus.SlotPaused, default));
                else _unexecuted.Enqueue((sequence, WasTurnedAway: false));
                break;
            case RequestOutcome.UnknownSession:
                LoseSession();
                break;
            case RequestOutcome.Stale:
                break; // The client already has its reply.
        }
    }

    public void OnEvictionDemand(long sessionId, bool hasAddedData, bool wasTurnedAway)
    {
        if (hasAddedData) Turns.OnDataAdded(sessionId);
        if (wasTurnedAway) Turns.OnTurnedAway(sessionId);
    }

    public IClientReplySink? OriginOf(long sessionId, long sequence) =>
        sessionId != 0 && sessionId == _session ? _pending[sequence]?.Request.Sink : null;

    /// <summary>Fails the requests whose deadline has passed. A request that was never sent is known not to have been executed.</summary>
    public void Expire(bool majorityReachable, Instant now)
    {
        while (_pending.Count > 0 && _pending[_pending.Low] is { } oldest && oldest.Deadline <= now)
        {
            Complete(_pending.Low, new ClientReply(StatusOf(oldest, majorityReachable), default));
        }

        if (_lowPriority.NextDeadline > now) return;
        foreach (var waiting in _lowPriority.RemoveExpired(now))
        {
            Refuse(waiting, StatusOf(waiting, majorityReachable));
        }
    }

    /// <summary>Refuses the unsent requests that match.</summary>
    /// <returns>The number of matching requests that were refused, and the number that were already sent.</returns>
    public (int Refused, int Sent) RefuseUnsent(Predicate<ClientRequest> match, ReplyStatus status)
    {
        var (refused, sent) = (0, 0);
        var end = _pending.Next;
        for (var sequence = _pending.Low; sequence < end; sequence++)
        {
            if (_pending[sequence] is not { } request || !match(request.Request)) continue;
            if (request.Sent)
            {
                sent++;
                continue;
            }

            refused++;
            Complete(sequence, new ClientReply(status, default));
        }

        foreach (var waiting in _lowPriority.RemoveWhere(waiting => match(waiting.Request)))
        {
            refused++;
            Refuse(waiting, status);
        }

        refused += LargeCommands.Refuse(match, status);
        if (LargeCommands.Committing is { } uploaded && match(uploaded)) sent++;
        return (refused, sent);
    }

    /// <summary>Fails all requests, because the replica stops serving.</summary>
    public void FailAll(bool majorityReachable)
    {
        while (_pending.Count > 0)
        {
            Complete(_pending.Low, new ClientReply(StatusOf(_pending[_pending.Low]!, majorityReachable), default));
        }

        foreach (var waiting in _lowPriority.RemoveWhere(static _ => true)) Refuse(waiting, StatusOf(waiting, majorityReachable));
        LargeCommands.Refuse(static _ => true, majorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas);
    }

    /// <summary>Long requests have their own capacity, so that they cannot cause short ones to be refused.</summary>
    private bool FitsBesideLongRequests(int length) =>
        _bytes.Low + LargeCommands.Bytes is var held && (held == 0 || held + length <= settings.LongRequestBytesMax);

    private void CountBytes(PendingRequest request, int sign)
    {
        if (request.IsLowPriority) _bytes.Low += sign * request.Length;
        else _bytes.Normal += sign * request.Length;
        if (!request.IsLarge) OrdinaryBytes += sign * request.Length;
    }

    private static ReplyStatus StatusOf(PendingRequest request, bool majorityReachable)
    {
        if (request.Sent) return ReplyStatus.Uncertain;
        return majorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas;
    }

    /// <summary>
    /// R27: handles a request that stopped at a command which exceeded the ordinary budget and had no effect. If earlier commands were
    /// executed, the client gets their replies and resubmits the rest.
    /// </summary>
    private void OnTooLarge(long sequence, ReadOnlyMemory<byte> earlier)
    {
        if (Take(sequence)?.Request is not { } request) return;
        var mayBeLarge = LargeCommands.IsEnabled
            || (rules.ExemptsStagingFromTimeLimit && new OperationReader().AnyIs(request.Commands.Span, CommandFlags.Staging));
        if (mayBeLarge && rules.MayResubmit(earlier.Length) && !LargeCommands.IsInFlight(request))
        {
            LargeCommands.Add(request);
            return;
        }

        var results = mayBeLarge ? earlier : (byte[])[.. earlier.Span, .. LargeCommandBudget.TimeErrorReply];
        Reply(request, new ClientReply(ReplyStatus.Committed, results, tracer.AppliedTimes, WasExpensive: true));
    }

    private void OnInternalResult(long sequence, ReadOnlyMemory<byte> results)
    {
        Release.OnInternalResult(sequence);
        if (sequence == -_proposal) _proposing = false;
        if (sequence != sessionNonce || _session != 0) return;
        var hasReply = RequestResults.ProgressOf(results.Span) == RequestProgress.Replied;
        if (hasReply && RespNumber.TryParse(results.Span[1..^2], out var opened)) _session = opened;
        ResendAll();
    }

    /// <summary>Marks all pending requests to be sent again.</summary>
    private void ResendAll()
    {
        _cursor = 0;
        _sendRound++;
        _bytesInFlight = 0;
    }

    private void OpenSession(Ready ready, Instant now)
    {
        if (now < _opened + settings.RetryInterval) return;
        _opened = now;
        Operations.Server.OpenSession.Write(_commands, settings.Self, sessionNonce);
        ForwardInternal(sessionNonce, _epoch, ready);
    }

    /// <param name="id">0 for a command without an effect, because no session has that id.</param>
    private void WriteCloseSession(long id)
    {
        _commands.Begin(OperationTable.Get<CloseSession>(), 1);
        _commands.Add(id);
    }

    private void ForwardInternal(long sequence, Epoch epoch, Ready ready)
    {
        var buffer = new ArrayBufferWriter<byte>(RequestCodec.HeaderBytes + _commands.Length);
        RequestCodec.Write(buffer, 0, sequence, 0, _commands.Count, _commands.Written);
        _commands.Reset();
        ready.ToLeader(epoch.Leader, new Message.Forward(epoch, buffer.WrittenMemory, SkipDeduplication: true));
    }

    /// <summary>Sends the requests from the cursor on that fit in one message, and at least one.</summary>
    private void Forward(Ready ready, Instant now)
    {
        var end = _cursor;
        var bytes = 0;
        for (; end < _pending.Next; end++)
        {
            if (_pending[end] is not { } request) continue;
            var length = RequestCodec.HeaderBytes + request.Length;
            if (bytes > 0 && bytes + length > Limits.EntryBytesTarget) break;
            bytes += length;
        }

        var requests = PooledBuffer.Rent(bytes);
        var destination = requests.Span;
        var skipDeduplication = _cursor < _missedBefore;
        var inFlight = _bytesInFlight + bytes;
        for (; _cursor < end; _cursor++)
        {
            if (_pending[_cursor] is not { } request) continue;
            request.BytesInFlight = inFlight;
            request.Retries = 0;
            destination = destination[Write(destination, _cursor, request, now)..];
        }

        if (bytes > 0) ready.ToLeader(_epoch.Leader, new Message.Forward(_epoch, requests, skipDeduplication));
        PooledBuffer.Release(requests);
    }

    private void Retransmit(Ready ready, Instant now)
    {
        _sweptAt = now;
        var buffer = new ArrayBufferWriter<byte>();
        for (var sequence = _pending.Low; sequence < _cursor && buffer.WrittenCount < Limits.EntryBytesTarget; sequence++)
        {
            if (_pending[sequence] is not { } request) continue;
            if (request.SentAt + settings.RetryAfter(request.BytesInFlight, request.Retries) > now) continue;
            request.Retries++;
            buffer.Advance(Write(buffer.GetSpan(RequestCodec.HeaderBytes + request.Length), sequence, request, now));
        }

        if (buffer.WrittenCount > 0)
        {
            ready.ToLeader(_epoch.Leader, new Message.Forward(_epoch, buffer.WrittenMemory, SkipDeduplication: false));
        }
    }

    /// <summary>Encodes a request and marks it as sent.</summary>
    /// <returns>The number of bytes written.</returns>
    private int Write(Span<byte> destination, long sequence, PendingRequest request, Instant now)
    {
        var commands = request.Request.Commands.Span;
        RequestCodec.WriteHeader(destination, _session, sequence, _pending.Low, request.Request.Count, commands.Length);
        commands.CopyTo(destination[RequestCodec.HeaderBytes..]);
        request.Sent = true;
        request.SentAt = now;
        if (request.SendRound != _sendRound) _bytesInFlight += request.Length;
        request.SendRound = _sendRound;
        return RequestCodec.HeaderBytes + commands.Length;
    }

    private void Complete(long sequence, ClientReply reply)
    {
        if (Take(sequence) is { } pending) Reply(pending.Request, reply);
    }

    private void Reply(ClientRequest request, ClientReply reply)
    {
        if (LargeCommands.IsInFlight(request)) LargeCommands.OnReply(request, reply);
        else request.Sink.OnReply(reply);
    }

    private void Refuse(PendingRequest request, ReplyStatus status)
    {
        CountBytes(request, -1);
        Refuse(request.Request, status);
    }

    private PendingRequest? Take(long sequence)
    {
        if (_pending.Take(sequence) is not { } request) return null;
        CountBytes(request, -1);
        if (request.IsLowPriority) _lowPriority.End(request);
        if (request.SendRound == _sendRound) _bytesInFlight -= request.Length;
        return request;
    }

    /// <summary>
    /// Handles the eviction of this session by later incarnations of this server. The outcome of sent requests is unknown; the others
    /// continue in a new session.
    /// </summary>
    private void LoseSession()
    {
        _session = 0;
        _opened = Instant.LongAgo;
        for (var sequence = _pending.Low; sequence < _pending.Next; sequence++)
        {
            if (_pending[sequence] is { Sent: true }) Complete(sequence, new ClientReply(ReplyStatus.Uncertain, default));
        }
    }
}
