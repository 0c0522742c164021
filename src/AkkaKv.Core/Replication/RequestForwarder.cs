using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The origin's side of rule R9: gives every submission a number in this incarnation's session, forwards it to whoever leads,
/// again and under the same number when the leader changes or says nothing, and completes it when this replica applies it.
/// Applied twice, it takes effect once; not applied in time, its client is told what is known.
/// </summary>
internal sealed class RequestForwarder(ReplicationSettings settings, long sessionNonce, EntryTrail trail) : IResultSink
{
    /// <summary>Most requests under way; the leader remembers as many to recognise repetitions.</summary>
    public const int WindowMax = Limits.PendingRequestsMax;

    private static readonly Instant LongAgo = new(long.MinValue / 2);

    private readonly PendingWindow<PendingRequest> _pending = new(WindowMax);

    private readonly PatientRequests _patient = new();
    private readonly OperationWriter _commands = new();

    /// <summary>Requests of which nothing was executed, because others in their entry had asked for too much (rule R18).</summary>
    private readonly List<long> _crowdedOut = [];

    private long _session;
    private Instant _opened = LongAgo;
    private long _pendingBytes;

    /// <summary>Of short requests.</summary>
    private long _bytesUnderWay;
    private int _turn = 1;
    private Epoch _epoch;
    private long _cursor = 1;
    private Instant _sweptAt;
    private long _missedBefore;
    private bool _proposing;
    private Instant _proposedAt;
    private long _proposal = 1;

    public int Count => _pending.Count + _patient.Count;

    /// <summary>Bytes of the requests under way.</summary>
    public long Bytes => _pendingBytes;

    /// <summary>When <see cref="Expire"/> or, with a leader to send to, <see cref="Send"/> may have something to do.</summary>
    public Instant NextWake(bool leaderHeard)
    {
        if (Count == 0) return Instant.Never;
        var deadline = _patient.NextDeadline;
        if (_pending.Count > 0) deadline = Instant.Min(deadline, _pending[_pending.Low]!.Deadline);
        if (!leaderHeard) return deadline;
        deadline = Instant.Min(deadline, _patient.NextTurn);
        return Instant.Min(deadline, (_session == 0 ? _opened : _sweptAt) + settings.RetryInterval);
    }

    /// <summary>No proposal of removals is under way.</summary>
    public bool MayPropose(Instant now) => !_proposing || _proposedAt + settings.RetryInterval <= now;

    /// <summary>A session submits commands.</summary>
    public void Add(ClientRequest request, Instant now)
    {
        var pending = new PendingRequest(request, now + settings.RequestTimeout);
        var bytesMax = Limits.PendingRequestBytesMax + (pending.IsPatient ? 0 : Limits.ShortRequestsReserveBytes);

        // One alone always fits: the largest value there can be, with its key, is larger than the bound.
        var isTooMuch = Count > 0 && _pendingBytes + request.Commands.Length > bytesMax;
        if (_pending.IsFull || isTooMuch)
        {
            request.Sink.OnReply(new ClientReply(ReplyStatus.Busy, default));
            return;
        }

        _pendingBytes += request.Commands.Length;
        if (pending.IsPatient) _patient.Add(pending);
        else _pending.Add(pending);
    }

    /// <summary>Forwards what is new to the leader of this epoch, everything if the leader is, and repeats what stays unanswered.</summary>
    public void Send(Epoch epoch, Ready ready, Instant now)
    {
        if (epoch != _epoch)
        {
            _epoch = epoch;
            StartOver();
            _sweptAt = now;
            _opened = LongAgo;
            _proposing = false;
        }

        SubmitAnew(now);
        while (!_pending.IsFull && _patient.TryBegin(now, out var next)) _pending.Add(next);

        if (_pending.Count == 0) return;
        if (_session == 0)
        {
            OpenSession(ready, now);
            return;
        }

        _cursor = Math.Max(_cursor, _pending.Low);
        while (_cursor < _pending.Next && _bytesUnderWay < Limits.ForwardedBytesInFlightMax) Forward(ready, now);
        if (_sweptAt + settings.RetryInterval <= now) Repeat(ready, now);
    }

    /// <summary>
    /// What was applied has taken so long: others have as much time before the next request that gives way. Without that, whoever asks for
    /// much again and again would have all the time of all servers, and others a moment between two of his requests.
    /// </summary>
    public void Rest(Instant now, TimeSpan took) => _patient.Rest(now + took);

    /// <summary>
    /// A snapshot took the place of entries that were never applied here one by one: what became of our requests in them must be told
    /// again.
    /// </summary>
    public void OnOutcomesMissed()
    {
        _missedBefore = _pending.Next;
        StartOver();
    }

    /// <summary>Gathers removals of keys of one database, for <see cref="Propose"/>.</summary>
    public void Remove<T>(List<Item> items, int database)
        where T : RemovalIfUnchanged
    {
        foreach (var item in items)
        {
            if (_commands.Length >= Limits.EntryBytesTarget) return;
            RemovalIfUnchanged.Write<T>(_commands, item, database);
        }
    }

    /// <summary>Adds the expiry of an abandoned staging area to the next proposal.</summary>
    public void ExpireStaging() => _commands.Begin(OperationTable.Get<ExpireStaging>(), arguments: 0);

    /// <summary>
    /// Proposes what <see cref="Remove"/> has gathered: keys that have expired (rule R14), and others that make room (rule R23). Repeating
    /// it is harmless, so it needs no session.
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
        _commands.Begin(OperationTable.Get<CloseSession>(), 1);
        _commands.Add(0); // No session has this id.
        Propose(epoch, ready, now);
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        if (sessionId == 0)
        {
            OnInternalResult(sequence, results);
            return;
        }

        if (sessionId != _session || _pending[sequence] is { IsPatient: false }) _patient.OnOtherWrite();
        if (sessionId != _session) return;
        switch (outcome)
        {
            case RequestOutcome.Executed or RequestOutcome.Repeated when results.IsEmpty && _pending[sequence] is { Request.Count: > 0 }:
                _crowdedOut.Add(sequence);
                break;
            case RequestOutcome.Executed or RequestOutcome.Repeated:
                var tookLong = work >= Limits.EntryWorkBytesMax;
                Complete(sequence, new ClientReply(ReplyStatus.Committed, results, trail.OfApplied, tookLong));
                break;
            case RequestOutcome.UnknownSession:
                LoseSession();
                break;
            case RequestOutcome.Stale:
                break; // Its client was told already.
        }
    }

    public IClientReplySink? OriginOf(long sessionId, long sequence) =>
        sessionId != 0 && sessionId == _session ? _pending[sequence]?.Request.Sink : null;

    /// <summary>Answers the requests that waited too long: what was never sent to any leader was certainly never executed.</summary>
    public void Expire(bool majorityReachable, Instant now)
    {
        while (_pending.Count > 0 && _pending[_pending.Low] is { } oldest && oldest.Deadline <= now)
        {
            Complete(_pending.Low, new ClientReply(StatusOf(oldest, majorityReachable), default));
        }

        if (_patient.NextDeadline > now) return;
        foreach (var waiting in _patient.TakeOut(waiting => waiting.Deadline <= now)) Refuse(waiting, StatusOf(waiting, majorityReachable));
    }

    /// <summary>Refuses what was sent to no leader yet and has a command with one of these flags.</summary>
    /// <returns>How many submissions, and how many have such a command and were sent.</returns>
    public (int Refused, int Sent) RefuseUnsent(CommandFlags flags, ReplyStatus status)
    {
        var reader = new OperationReader();
        var (refused, sent) = (0, 0);
        var end = _pending.Next;
        for (var sequence = _pending.Low; sequence < end; sequence++)
        {
            if (_pending[sequence] is not { } request || !reader.AnyIs(request.Request.Commands.Span, flags)) continue;
            if (request.Sent)
            {
                sent++;
                continue;
            }

            refused++;
            Complete(sequence, new ClientReply(status, default));
        }

        foreach (var waiting in _patient.TakeOut(waiting => reader.AnyIs(waiting.Request.Commands.Span, flags)))
        {
            refused++;
            Refuse(waiting, status);
        }

        return (refused, sent);
    }

    /// <summary>Answers everything: the replica stops.</summary>
    public void GiveUp(bool majorityReachable)
    {
        while (_pending.Count > 0)
        {
            Complete(_pending.Low, new ClientReply(StatusOf(_pending[_pending.Low]!, majorityReachable), default));
        }

        foreach (var waiting in _patient.TakeOut(static _ => true)) Refuse(waiting, StatusOf(waiting, majorityReachable));
    }

    private static ReplyStatus StatusOf(PendingRequest request, bool majorityReachable)
    {
        if (request.Sent) return ReplyStatus.Uncertain;
        return majorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas;
    }

    private void OnInternalResult(long sequence, ReadOnlyMemory<byte> results)
    {
        if (sequence == -_proposal) _proposing = false;
        if (sequence != sessionNonce || _session != 0) return;
        if (!results.IsEmpty && RespNumber.TryParse(results.Span[1..^2], out var opened)) _session = opened; // Empty when it had to wait.
        StartOver();
    }

    /// <summary>
    /// Who was crowded out is in front when the one who asked for too much submits the rest of that. If their sessions did it, he would be
    /// the first to know, and in front of them again and again.
    /// </summary>
    private void SubmitAnew(Instant now)
    {
        foreach (var sequence in _crowdedOut)
        {
            if (_pending.IsFull) Complete(sequence, new ClientReply(ReplyStatus.Committed, default)); // Then its client does it.
            else if (Take(sequence) is { } request) Add(request.Request, now);
        }

        _crowdedOut.Clear();
    }

    /// <summary>Everything is sent once more: to another leader, or for another answer.</summary>
    private void StartOver()
    {
        _cursor = 0;
        _turn++;
        _bytesUnderWay = 0;
    }

    private void OpenSession(Ready ready, Instant now)
    {
        if (now < _opened + settings.RetryInterval) return;
        _opened = now;
        Operations.Server.OpenSession.Write(_commands, settings.Self, sessionNonce);
        ForwardInternal(sessionNonce, _epoch, ready);
    }

    private void ForwardInternal(long sequence, Epoch epoch, Ready ready)
    {
        var buffer = new ArrayBufferWriter<byte>(RequestCodec.HeaderBytes + _commands.Length);
        RequestCodec.Write(buffer, 0, sequence, 0, _commands.Count, _commands.Written);
        _commands.Reset();
        ready.ToLeader(epoch.Leader, new Message.Forward(epoch, buffer.WrittenMemory, Again: true));
    }

    /// <summary>Sends the next requests from the cursor, as many as fit in a message. A long one travels alone.</summary>
    private void Forward(Ready ready, Instant now)
    {
        var end = _cursor;
        var bytes = 0;
        for (var isAlone = false; end < _pending.Next && !isAlone; end++)
        {
            if (_pending[end] is not { } request) continue;
            var length = RequestCodec.HeaderBytes + request.Length;
            if (bytes > 0 && (request.IsPatient || bytes + length > Limits.EntryBytesTarget)) break;
            bytes += length;
            isAlone = request.IsPatient;
        }

        var frame = bytes > 0 && _pending[end - 1] is { } last && last.Request.Frame.Length == bytes ? last.Request.Frame : default;
        var requests = frame.IsEmpty ? new byte[bytes] : frame;
        var room = requests.Span;
        var again = _cursor < _missedBefore;
        var underWay = _bytesUnderWay + _patient.Bytes + bytes;
        for (; _cursor < end; _cursor++)
        {
            if (_pending[_cursor] is not { } request) continue;
            request.BytesUnderWay = underWay;
            request.Retries = 0;
            room = room[Write(room, _cursor, request, now)..];
        }

        if (bytes > 0) ready.ToLeader(_epoch.Leader, new Message.Forward(_epoch, requests, again));
    }

    private void Repeat(Ready ready, Instant now)
    {
        _sweptAt = now;
        var buffer = new ArrayBufferWriter<byte>();
        for (var sequence = _pending.Low; sequence < _cursor && buffer.WrittenCount < Limits.EntryBytesTarget; sequence++)
        {
            if (_pending[sequence] is not { } request) continue;
            if (request.SentAt + settings.RetryAfter(request.BytesUnderWay, request.Retries) > now) continue;
            request.Retries++;
            buffer.Advance(Write(buffer.GetSpan(RequestCodec.HeaderBytes + request.Length), sequence, request, now));
        }

        if (buffer.WrittenCount > 0) ready.ToLeader(_epoch.Leader, new Message.Forward(_epoch, buffer.WrittenMemory, Again: false));
    }

    /// <returns>How many bytes of the room it takes.</returns>
    private int Write(Span<byte> room, long sequence, PendingRequest request, Instant now)
    {
        var commands = request.Request.Commands.Span;
        RequestCodec.WriteHeader(room, _session, sequence, _pending.Low, request.Request.Count, commands.Length);
        if (!commands.Overlaps(room)) commands.CopyTo(room[RequestCodec.HeaderBytes..]);
        request.Request.Frame = default;
        request.Sent = true;
        request.SentAt = now;
        if (request.Turn != _turn && !request.IsPatient) _bytesUnderWay += request.Length;
        request.Turn = _turn;
        return RequestCodec.HeaderBytes + commands.Length;
    }

    private void Complete(long sequence, ClientReply reply) => Take(sequence)?.Request.Sink.OnReply(reply);

    private void Refuse(PendingRequest request, ReplyStatus status)
    {
        _pendingBytes -= request.Length;
        request.Request.Sink.OnReply(new ClientReply(status, default));
    }

    private PendingRequest? Take(long sequence)
    {
        if (_pending.Take(sequence) is not { } request) return null;
        _pendingBytes -= request.Length;
        if (request.IsPatient) _patient.End(request);
        else if (request.Turn == _turn) _bytesUnderWay -= request.Length;
        return request;
    }

    /// <summary>
    /// The cluster forgot this session: it has seen several later runs of this server. Whether what was sent took effect cannot be
    /// learned any more; the rest goes on in a new session.
    /// </summary>
    private void LoseSession()
    {
        _session = 0;
        _opened = LongAgo;
        for (var sequence = _pending.Low; sequence < _pending.Next; sequence++)
        {
            if (_pending[sequence] is { Sent: true }) Complete(sequence, new ClientReply(ReplyStatus.Uncertain, default));
        }
    }
}
