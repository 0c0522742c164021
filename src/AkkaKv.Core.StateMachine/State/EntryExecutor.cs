using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Executes the requests of an entry: each at most once (rule R9), and within the entry's budget (rule R18). Used by one thread at a time,
/// which is the replica's except for a large command.
/// </summary>
internal sealed class EntryExecutor(KeyValueState state, ApplyContext context)
{
    private readonly Databases _databases = context.Databases;
    private readonly ReplyWriter _replies = RecordedReplies.NewWriter();
    private readonly Prefetcher _prefetcher = new(isForWriter: true);
    private readonly MemoryGate _memory = new(state, context);

    /// <summary>The number of commands of the current entry that have been prefetched but not yet executed.</summary>
    private int _lookedAhead;

    /// <summary>True until the first command of the current entry has been executed.</summary>
    private bool _isFirst;

    /// <summary>Why the current request has stopped at a command that must be submitted again later; null if it has not.</summary>
    private RequestOutcome? _postponed;

    /// <summary>The work charged by the completed requests of the current entry.</summary>
    private long _work;
    private EntryBudget _budget = EntryBudget.Default;

    public ApplyContext Context => context;

    public OperationReader Reader { get; set; } = new();

    /// <summary>The command that is being executed, or that has thrown; null between entries.</summary>
    public Operation? Running { get; private set; }

    /// <summary>The number of <see cref="Running"/> in its entry.</summary>
    public int RunningNumber { get; private set; }

    /// <summary>The commands that an offline replay leaves out; null in a server.</summary>
    public SkippedCommands? Skipped { get; set; }

    /// <summary>The total work of all executed entries.</summary>
    public long WorkDone { get; private set; }

    /// <summary>The running checksum of results (rule R25).</summary>
    public StateChecksum Checksum { get; set; }

    /// <summary>Executes the requests of a non-barrier entry, and reports the outcome of each to the sink.</summary>
    public void Execute(Entry entry, IResultSink sink)
    {
        (context.Index, context.Timestamp) = (entry.Index, entry.Timestamp);
        _isFirst = true;
        var use = state.MemoryLimits is { } limits ? new MemoryUse(state, limits) : default(MemoryUse?);
        context.Loads.BeginEntry(entry.Index, use, _databases, context.Features);
        _databases.Removals.Begin(entry.Index, context.Features);
        _work = _lookedAhead = 0;
        _budget = entry.Kind == EntryKind.UnboundedRequests ? EntryBudget.Legacy : _databases.Budget;
        var payload = KeyValueState.RequestsOf(entry).Span;
        while (!payload.IsEmpty)
        {
            Invariant.Holds(RequestCodec.TryRead(ref payload, out var request));
            if (_databases.Notifier.HasListeners || context.Shard is not null)
                _databases.Notifier.Origin = sink.OriginOf(request.SessionId, request.Sequence);
            var (before, published) = (WorkDone, _databases.Notifier.PublishedCount);
            (_postponed, _memory.HasAddedData) = (null, false);
            var outcome = ExecuteOnce(request, payload, out var results);
            if (outcome != RequestOutcome.Executed) Skip(request.Commands);
            if (context.Features.HasChecksum) Checksum = Checksum.WithResult(outcome, results.Span, WorkDone - before);
            if (results.IsEmpty) outcome = _postponed ?? outcome;
            if (_memory.HasAddedData || _postponed == RequestOutcome.WaitsForEviction)
            {
                var wasTurnedAway = _postponed == RequestOutcome.WaitsForEviction;
                sink.OnEvictionDemand(request.SessionId, _memory.HasAddedData, wasTurnedAway);
            }

            if (_databases.Notifier.PublishedCount != published)
                sink.OriginOf(request.SessionId, request.Sequence)?.OnPublished(entry.Index);
            sink.OnResult(request.SessionId, request.Sequence, outcome, results, WorkDone - before);
        }

        Running = null;
        context.Loads.EndEntry();
    }

    /// <summary>Executes a request at most once per session and sequence number (rule R9).</summary>
    /// <param name="later">The remaining requests of the entry.</param>
    private RequestOutcome ExecuteOnce(in RequestFrame request, ReadOnlySpan<byte> later, out ReadOnlyMemory<byte> results)
    {
        results = default;
        if (request.SessionId == 0)
        {
            results = ExecuteCommands(request, later, null);
            return RequestOutcome.Executed;
        }

        if (context.Sessions.Find(request.SessionId) is not { } session) return RequestOutcome.UnknownSession;
        if (request.Sequence < session.Low) return RequestOutcome.Stale;
        if (session.TryGetResults(request.Sequence, out results)) return RequestOutcome.Repeated;

        // Discard the results that the originating server has received, which frees session budget for this request.
        session.DiscardBelow(Math.Min(request.Low, request.Sequence));
        results = ExecuteCommands(request, later, session);
        session.Record(request.Sequence, results);
        return RequestOutcome.Executed;
    }

    /// <summary>Executes as many commands of a request as the budget allows. Skipped commands get no replies.</summary>
    private ReadOnlyMemory<byte> ExecuteCommands(in RequestFrame request, ReadOnlySpan<byte> later, Session? session)
    {
        var commands = request.Commands;
        var x = new Execution(context, _replies);
        LargeCommandLimits? large = null;
        context.Session = session;
        for (var i = 0; i < request.Count && MayExecute(session, x.Budget.Work); i++)
        {
            // The last command has no other whose cache misses could overlap with its own.
            var isLast = i == request.Count - 1 && later.IsEmpty;
            if (--_lookedAhead < 0 && !isLast) _lookedAhead = LookAhead(commands, later) - 1;
            var number = _databases.Outcomes.Next;
            Invariant.Holds(Reader.TryRead(ref commands, out var command));
            Invariant.Holds(command.Operation.IsInternal == (request.SessionId == 0));
            x.EnterNext(command);
            if (command.Operation is LargeCommand)
            {
                large = LargeCommand.LimitsOf(x);
                continue;
            }

            var nested = command.Operation.InnerNumbersOf(command.Arguments);
            (RunningNumber, Running) = (number, command.Operation);
            var isUploaded = command.Operation is UploadCommit;
            var upload = isUploaded ? UploadCommit.ManifestOf(command.Arguments) : default;
            OperationFrame uploaded = default;
            var hasUpload = isUploaded && TryTakeUpload(session!, upload, out uploaded);

            // Even the validation of a skipped command may be what fails.
            var isSkipped = Skipped?.TrySkip(new CommandPosition(context.Index, number), hasUpload ? uploaded : command) == true;
            if (hasUpload && !isSkipped && IsValid(uploaded, upload))
            {
                command = uploaded;
                Running = command.Operation;
                large = upload.Limits;
                x.EnterNext(command);
            }

            var replyStart = _replies.Length;
            if (isSkipped) _replies.Error(SkippedCommands.Error);
            else _postponed = Apply(command, large, mayWait: !isUploaded, ref x);
            if (nested > 0) _databases.Outcomes.SkipTo(number + 1 + nested);
            if (_postponed is not null) break;
            (_isFirst, large) = (false, null);
            if (!x.IsDeferred && !x.Budget.IsRefused) continue;
            _replies.Truncate(replyStart);
            _replies.Raw(x.IsDeferred ? ScriptOnAnyKeys.Mark : [LargeCommand.Mark]);
            break;
        }

        if (!commands.IsEmpty) Skip(commands);
        context.Parts.Publish();
        _work += x.Budget.Work;
        WorkDone += x.Budget.Work;
        return RecordedReplies.Take(_replies);
    }

    /// <summary>Returns why the command has not run and must be submitted again; null if it has its reply.</summary>
    private RequestOutcome? Apply(in OperationFrame command, LargeCommandLimits? large, bool mayWait, ref Execution x) =>
        (context.Shard?.Admit(command.Operation, command.Arguments, _replies) ?? SlotAccess.Served) switch
        {
            SlotAccess.Paused => RequestOutcome.SlotPaused,
            SlotAccess.Served when !_memory.TryApply(command, large, mayWait, ref x) => RequestOutcome.WaitsForEviction,
            _ => null,
        };

    /// <summary>Removes a session's upload, and decodes its command (rule R28).</summary>
    private bool TryTakeUpload(Session session, UploadManifest upload, out OperationFrame command)
    {
        command = default;
        var bytes = context.Sessions.Uploads.Take(session, upload.Id);
        return bytes.Length == upload.Length && Crc32C.Compute(bytes) == upload.Checksum
            && Reader.TryRead(ref bytes, out command) && bytes.IsEmpty;
    }

    /// <summary>The leader saw only the chunks of an uploaded command, so it is validated here.</summary>
    private bool IsValid(in OperationFrame command, in UploadManifest upload) =>
        command.Operation is not (LargeCommand or UploadChunk or UploadCommit)
        && RequestCodec.IsLoggable(command, isInternal: false, context.Features)
        && upload.Commands == 1 + command.Operation.InnerNumbersOf(command.Arguments);

    /// <summary>Prefetches the data of the next commands, including those of later requests.</summary>
    /// <returns>The number of commands covered.</returns>
    private int LookAhead(ReadOnlySpan<byte> commands, ReadOnlySpan<byte> later)
    {
        var seen = 0;
        while (seen < Prefetcher.KeysMax && !_prefetcher.IsFull)
        {
            if (commands.IsEmpty && RequestCodec.TryRead(ref later, out var request)) commands = request.Commands;
            if (!Reader.TryRead(ref commands, out var command)) break;
            _prefetcher.Add(state, command.Operation, command.Arguments, command.Database);
            seen++;
        }

        _prefetcher.Fetch(state);
        return seen;
    }

    /// <summary>Records commands as not executed. They still get numbers in <see cref="Outcomes"/>.</summary>
    private void Skip(ReadOnlySpan<byte> commands)
    {
        var next = _databases.Outcomes.Next;
        while (Reader.TryRead(ref commands, out var command)) next += 1 + command.Operation.InnerNumbersOf(command.Arguments);
        _databases.Outcomes.SkipTo(next);
    }

    private bool MayExecute(Session? session, long work)
    {
        if (!_isFirst && (_work + work >= _budget.WorkBytes || context.Loads.IsUsedUp)) return false;
        if (session is null) return true;
        var recorded = session.ResultBytes + _replies.Length;
        return recorded == 0 || recorded < Math.Min(_budget.SessionResultBytes, _memory.SessionResultBytesMax);
    }
}
