using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Transactions;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Executes the current command as a linearizable read outside the log: under the lease, or on the replica's thread. A read that is too
/// slow for either pins its items, and continues on the thread pool. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class ReadExecutor(
    CommandContext context, RequestCursor requests, RuntimeSettings runtime, ClientMemory clientMemory, KeyspaceNotifier notifier,
    RecentLog recentLog, ConcurrencyLimiter expensiveReads, ConcurrencyLimiter largeReads, QueryExecutor queries) : IDisposable
{
    private readonly ReadMemory _memory = new(context, requests, clientMemory);
    private readonly Permit _permit = new(expensiveReads, context.Client.Connection);
    private readonly Permit _largePermit = new(largeReads, context.Client.Connection);
    private readonly RecordItem _borrowed = new();
    private Action<Item?>? _readKey;

    /// <summary>The kind of the read. <see cref="RouteKind.Blocking"/> reads only what resolves the arguments.</summary>
    private RouteKind _kind;

    /// <summary>True while the read runs on the loop's thread.</summary>
    private bool _isInline;

    /// <summary>The items of a read that continues on the thread pool.</summary>
    private IPinnedRead? _pinned;

    /// <summary>Repeats the read that needs the <see cref="ReadNeed.Replica"/>. Runs on the replica's thread.</summary>
    public Action<KeyValueState> OnReplica => field ??= ReadOnReplica;

    public ColdRead Cold => field ??= new ColdRead(context, _memory);

    /// <summary>The result of the most recent attempt.</summary>
    public ReadAttempt Attempt { get; private set; }

    /// <summary>The numbers of keys that the current command looked up and found.</summary>
    public (int LookedUp, int Found) Keys { get; private set; }

    /// <summary>True once <see cref="TryResolve"/> has succeeded for the current command. Clear it to demand a newer state.</summary>
    public bool IsResolved { get; set; }

    /// <summary>True once the current command has exceeded the ordinary budget on the thread pool or on the replica's thread.</summary>
    public bool IsLarge { get; private set; }

    public bool IsKeyRead => _kind == RouteKind.KeyRead;

    /// <summary>What the replica must be up to date with for <see cref="OnReplica"/>.</summary>
    public (ReadScope Scope, ReadOnlyMemory<byte> Key) Scope =>
        IsKeyRead ? (ReadScope.Key, FirstKey.ToArray()) : (ReadScope.WholeStore, default);

    private Operation Operation => (Operation)requests.Command!;

    /// <summary>True if a large read of this kind may wait for the disk, because it is pinned or goes through the log.</summary>
    private bool CanLoadByItself =>
        _kind == RouteKind.Exec || (_kind == RouteKind.StoreRead && (Operation is ScriptOperation || ReadSet.NamesItsKeys(Operation)));

    private ReadOnlySpan<byte> FirstKey => requests.Arguments[Operation.Keys.FirstIn(requests.Arguments)];

    private ReadEnvironment Environment => _kind == RouteKind.Exec || Operation.Is(CommandFlags.Nondeterministic) ? FullEnvironment
        : Operation.NeedsCaller ? BasicEnvironment with { Caller = Caller, Cursor = queries.HandoverFor(Operation) }
        : BasicEnvironment;

    private User? Caller => context.Client.User is { IsUnrestricted: false } user ? user : null;

    /// <summary>Omits the time and the settings, which most reads do not need.</summary>
    private ReadEnvironment BasicEnvironment =>
        new(context.Settings.OrdinaryReplyBytesMax, 0, Random.Shared.NextInt64(), context.View.State.UsageClock, context.Client.NoTouch)
        {
            Reads = context.View.State.Reads,
            Cache = queries.Cache,
            Values = IsKeyRead ? null : Cold.Values,
            Database = context.Client.Database,
        };

    private ReadEnvironment FullEnvironment => BasicEnvironment with
    {
        Now = context.View.UnixMicroseconds / 1000,
        Policy = ClusterConfig.MemoryLimitOf(context.View).Policy,
        Observer = context.Client.ActiveTracker,
        Settings = context.View.State.Settings,
        Caller = Caller,
    };

    /// <summary>Attempts the read on the calling thread, which must be the one that the route names.</summary>
    public ReadAttempt Read(Route route)
    {
        _kind = route.Kind;
        _isInline = route.Tier == ExecutionTier.Inline;
        if (_pinned is null)
            Attempt = ReadUnderLease();
        if (!Attempt.IsDone)
            context.DiscardReply();
        if (_isInline || _pinned is not { } pinned || (pinned.IsSlow && !_permit.IsHeld && !IsLarge))
            HoldReply(isOnReplica: false);
        else
            ReadPinned(pinned);
        return Attempt;
    }

    /// <summary>
    /// Gives the next attempt the limits that the last one has lacked. That one has pinned nothing, so the read keeps no old values while
    /// it waits for the permit of large reads and for memory.
    /// </summary>
    public void RaiseLimits(in ReadAttempt attempt)
    {
        if (attempt.Need == ReadNeed.Allowance)
        {
            _memory.NeededBytes = attempt.Bytes;
            return;
        }

        IsLarge = true;
        _permit.Release();
        if (attempt.Need == ReadNeed.DeferredValues)
            Cold.Defer();
        if (attempt.Bytes > 0)
            _memory.RaiseBeyond(attempt.Bytes);
    }

    /// <inheritdoc cref="ReadMemory.ReserveForWatch"/>
    public ReserveOutcome ReserveForWatch() => _memory.ReserveForWatch();

    /// <summary>Reserves the memory that an attempt on the thread pool needs in advance. A read that must wait pins nothing.</summary>
    public ReserveOutcome ReserveForThreadPool()
    {
        var outcome = _memory.ReserveForThreadPool();
        if (outcome != ReserveOutcome.Granted)
            Unpin();
        return outcome;
    }

    /// <summary>
    /// Replaces relative arguments, such as the <c>$</c> of XREAD, as of a state that includes every acknowledged write. The change log is
    /// read up to that state. Returns false if the replica must do it.
    /// </summary>
    public bool TryResolve()
    {
        if (IsResolved)
            return true;
        _kind = RouteKind.Blocking;
        IsResolved = TryReadStore() && Attempt.Need != ReadNeed.Wait;
        return IsResolved;
    }

    /// <summary>
    /// Admits a command that leaves the loop's thread. Returns false if it is expensive and must wait for a permit. It then starts over, so
    /// that a waiting client does not pin old values.
    /// </summary>
    public bool TryAdmit()
    {
        var command = requests.Command!;
        var isExpensive = _pinned?.IsSlow == true
            || (command is Operation operation ? operation.IsExpensiveRead(requests.Arguments) : command.Is(CommandFlags.IteratesKeys));
        if (IsLarge ? _largePermit.TryAcquire() : !isExpensive || _permit.TryAcquire())
            return true;
        Unpin();
        return false;
    }

    /// <summary>Releases the permit, which a client must not hold while it waits for anything but its own work.</summary>
    public void ReleasePermit()
    {
        _permit.Release();
        _largePermit.Release();
        queries.ReleasePermit();
    }

    /// <summary>Publishes <c>keymiss</c> notifications for the keys that the current command did not find.</summary>
    public void NotifyMisses()
    {
        if (Keys.LookedUp == Keys.Found || !runtime.NotifiesMisses || !Operation.Is(CommandFlags.ReadOnly))
            return;
        var keys = Operation.Keys;
        var database = context.Client.Database;
        var arguments = requests.Arguments;
        var last = keys.LastIn(arguments);
        for (var i = keys.FirstIn(arguments); i > 0 && i <= last; i += keys.Step)
        {
            if (context.View.State.Peek(arguments[i], database, ItemAccess.View) is null)
                notifier.OnMissed(database, arguments[i]);
        }
    }

    /// <summary>Releases everything that belongs to the current command.</summary>
    public void EndCommand()
    {
        Keys = default;
        IsResolved = false;
        IsLarge = false;
        queries.EndCommand();
        _memory.EndCommand();
        Cold.EndCommand();
        Unpin();
        ReleasePermit();
    }

    public void Dispose() => EndCommand();

    /// <summary>Runs the slow part of a read on the thread pool.</summary>
    private void ReadPinned(IPinnedRead pinned)
    {
        _pinned = null;
        var environment = _memory.Allow(Environment, IsLarge);
        var database = context.Client.Database;
        using (pinned)
        {
            var exceeded = RunPinned(pinned, environment);
            if (NeedsValues())
                return;
            var exceededBytes = exceeded == ExceededLimit.Memory && _memory.MayRaise ? environment.MemoryBytesMax : 0;
            if (exceeded != ExceededLimit.None && (exceededBytes > 0 || !IsLarge))
            {
                Discard(new ReadAttempt(ReadNeed.LargeLimits, exceededBytes));
                return;
            }

            // A large read that has exceeded the highest limits replies with their error.
            Attempt = ReadAttempt.Done;
            if (!HoldReply(isOnReplica: false))
                context.Client.Database = database; // The transaction may have had a SELECT.
        }
    }

    private ExceededLimit RunPinned(IPinnedRead pinned, in ReadEnvironment environment)
    {
        var database = context.Client.Database;
        try
        {
            return pinned is PinnedTransaction transaction
                ? PinnedReply.Write(context, transaction, environment)
                : Operation.ReadPinned(requests.Arguments, (ReadSet)pinned, context.Replies, environment);
        }
        catch (ColdValueException failure)
        {
            // The read has loaded a document or a deferred value by itself.
            context.Client.Database = database;
            context.Replies.LengthMax = long.MaxValue;
            context.AbandonReply();
            context.Replies.Error(failure.Error);
            return ExceededLimit.None;
        }
    }

    /// <summary>Returns true, and discards the attempt, if it has lacked a cold value.</summary>
    private bool NeedsValues()
    {
        if (!Cold.IsIncomplete)
            return false;
        context.DiscardReply();
        Unpin();
        if (Cold.Bytes <= clientMemory.ReservableBytes / 2 || !CanLoadByItself)
            WaitFor(WaitReason.Values);
        else
            Discard(new ReadAttempt(ReadNeed.DeferredValues));
        return true;
    }

    private void ReadOnReplica(KeyValueState state)
    {
        _isInline = false;
        ReadStore(state);
        HoldReply(isOnReplica: true);
        IsResolved |= _kind == RouteKind.Blocking && Attempt.Need != ReadNeed.Wait;
    }

    /// <summary>Returns false, and drops the reply, if there is no memory for it now. A read can simply be repeated.</summary>
    private bool HoldReply(bool isOnReplica)
    {
        if (!Attempt.IsDone || context.ReplyBytes <= ClientMemory.ShortBytesMax)
            return true;
        var outcome = _memory.ReserveForReply(isOnReplica);
        if (outcome != ReserveOutcome.Granted)
            context.AbandonReply();
        if (outcome == ReserveOutcome.Refused)
            context.Replies.Error(clientMemory.Error);
        if (outcome == ReserveOutcome.MustWait)
            WaitFor(WaitReason.Memory);
        return outcome == ReserveOutcome.Granted;
    }

    private ReadAttempt ReadUnderLease()
    {
        switch (_kind)
        {
            case RouteKind.Watch:
                return TransactionCommands.TryWatch(context, requests.Arguments, null) ? ReadAttempt.Done : new(ReadNeed.Replica);
            case RouteKind.Exec:
                Attempt = ReadAttempt.Done;
                return AttemptIf(
                    TryReadStore()
            || (_pinned is null && Attempt.Need is ReadNeed.NextTier or ReadNeed.LargeLimits or ReadNeed.DeferredValues));
        }

        var operation = Operation;
        if (operation.CheckAt(Features.Current, requests.Arguments) is { } error)
        {
            context.Replies.Error(error);
            return ReadAttempt.Done;
        }

        if (_kind == RouteKind.ChangeLogRead)
            return ReadChangeLog();
        if (queries.FindCollectedParts() is { } parts)
        {
            Escalate(parts);
            return Attempt;
        }

        // Each shard reads linearizably, so this server need not.
        if (!IsKeyRead && queries.NeedsShards(operation, requests.Arguments, Caller))
            return WaitFor(WaitReason.Shards);

        // Only the replica's thread can open the point-in-time view for a command that iterates over all keys.
        return AttemptIf(IsKeyRead ? TryReadKey() : !operation.Is(CommandFlags.IteratesKeys) && TryReadStore());
    }

    /// <summary>Returns the result of an attempt under the lease if it is valid. Otherwise it discards what the attempt pinned.</summary>
    private ReadAttempt AttemptIf(bool isValid)
    {
        if (isValid)
            return Attempt;
        Unpin();
        return new ReadAttempt(ReadNeed.Replica);
    }

    private bool TryReadKey()
    {
        var isValid = context.View.Reads.TryBorrow(FirstKey, _readKey ??= ReadKey, _borrowed, context.Client.Database);
        _borrowed.Clear();
        return isValid;
    }

    private bool TryReadStore() => context.View.Reads.TryRead(this, static (state, reads) => reads.ReadStore(state));

    /// <summary>Runs the read, or its fast part, against a state. May run several times; the last result counts.</summary>
    private void ReadStore(KeyValueState state)
    {
        context.DiscardReply();
        Unpin();
        Attempt = ReadAttempt.Done;
        switch (_kind)
        {
            case RouteKind.KeyRead:
                ReadKey(state.Peek(FirstKey, context.Client.Database, ItemAccess.Copy));
                break;
            case RouteKind.StoreRead:
                ReadKeys(state);
                break;
            case RouteKind.Watch:
                TransactionCommands.TryWatch(context, requests.Arguments, state);
                break;
            case RouteKind.Exec:
                ReadTransaction(state);
                break;
            default:
                Resolve(state);
                break;
        }

        NeedsValues();
    }

    /// <summary>Runs a short transaction, and pins a long one. One that cannot be pinned gets the ordinary budget off the loop.</summary>
    private void ReadTransaction(KeyValueState state)
    {
        var transaction = context.Client.Transaction!;
        var environment = _memory.WithoutAllowance(FullEnvironment) with { MayEnterLog = !transaction.CanBePinned };
        var hasInlineBudget = _isInline || transaction.CanBePinned;
        if (transaction.Read(state, context.Replies, hasInlineBudget ? environment.Inline : environment) is not { } work)
        {
            WaitFor(WaitReason.Slot);
            return;
        }

        if (Cold.IsIncomplete)
        {
            if (!Cold.IsDeferred || !transaction.CanBePinned || _isInline)
                return;
            Cold.Release();
            EscalateOrWait(transaction.Pin(state, environment.Now, values: null));
            return;
        }

        // A transaction that exceeds its budget has no reply. Only a pinned one has the replies of its local commands.
        var isWithinBudget = hasInlineBudget ? ReadSet.FitsInlineBudget(work, context.ReplyBytes) : context.ReplyBytes > 0;
        if (isWithinBudget && (transaction.LocalCommands is null || !TransactionReply.IsExecuted(context.Reply)))
            return;
        if (!hasInlineBudget)
            Discard(new ReadAttempt(ReadNeed.LargeLimits));
        else if (transaction.CanBePinned && (!_isInline || transaction.Lookups <= ReadSet.InlineKeysMax))
            EscalateOrWait(transaction.Pin(state, environment.Now, Cold.ValuesToPin));
        else
            Escalate(null);
    }

    /// <summary>Hands a transaction to the thread pool, or releases it if one of its indexes is behind.</summary>
    private void EscalateOrWait(PinnedTransaction pinned)
    {
        Escalate(pinned);
        if (!queries.MustWaitForIndex(pinned))
            return;
        WaitFor(WaitReason.Index);
        Unpin();
    }

    /// <summary>Returns false if the shard does not serve the slot. The reply is then a redirect, or the read must wait.</summary>
    private bool IsServed(KeyValueState state)
    {
        var access = state.Shard?.Admit(Operation, requests.Arguments, context.Replies) ?? SlotAccess.Served;
        if (access == SlotAccess.Served)
            return true;
        Keys = default;
        if (access == SlotAccess.Paused)
            WaitFor(WaitReason.Slot);
        return false;
    }

    /// <summary>Runs a single-key read, or its fast part. May run several times; the last result counts.</summary>
    private void ReadKey(Item? item)
    {
        context.DiscardReply();
        Attempt = ReadAttempt.Done;
        _pinned = null;
        Keys = (1, item is null ? 0 : 1);
        if (!IsServed(context.View.State))
            return;
        var operation = Operation;
        var arguments = requests.Arguments;
        if (item is ColdItem cold && !operation.IgnoresValues(arguments))
            item = Cold.Find(cold);
        if (NeedsValues())
            return;
        if (ReadSet.CanRunInline(operation, arguments, item))
        {
            var isDone = operation.TryReadInline(arguments, item, context.Replies, Environment, out var work);
            context.CountWork(work);
            if (isDone)
                return;
        }

        Escalate(ReadSet.Of(operation, item!, context.View.State, context.Client.Database));
    }

    private void ReadKeys(KeyValueState state)
    {
        if (!IsServed(state))
            return;
        var operation = Operation;
        var arguments = requests.Arguments;
        var readSet = ReadSet.Of(operation, arguments, state, context.Client.Database, Cold.ValuesToPin);
        Keys = readSet.CountKeys();
        if (queries.FindWaitReason(operation, arguments, readSet, Caller) is { } reason)
            WaitFor(reason);
        else if (!Cold.IsIncomplete && (!readSet.IsInline || !TryReadInline(readSet)))
            Escalate(operation is ScriptOperation ? null : readSet);
        if (_pinned is null)
            readSet.Dispose();
    }

    private bool TryReadInline(ReadSet readSet)
    {
        var environment = _memory.WithoutAllowance(Environment);
        var isDone = Operation.TryReadInline(requests.Arguments, readSet, context.Replies, environment, out var work);
        context.CountWork(work);
        return isDone;
    }

    private ReadAttempt WaitFor(WaitReason reason) => Attempt = ReadAttempt.WaitFor(reason);

    private void Escalate(IPinnedRead? pinned)
    {
        Discard(new ReadAttempt(ReadNeed.NextTier));
        _pinned = pinned;
    }

    /// <summary>Ends an attempt whose reply may be long, and is of no use.</summary>
    private void Discard(ReadAttempt attempt)
    {
        context.AbandonReply();
        Attempt = attempt;
    }

    private void Resolve(KeyValueState state)
    {
        Attempt = new ReadAttempt(ReadNeed.AnotherPass);
        if (requests.Command is not IBlockingCommand blocking)
            return;
        if (!context.Client.Blocking.IsBlocked)
            requests.Rewritten = null; // An earlier run may have seen an inconsistent state.
        var database = context.Client.Database;
        if (state.Shard?.FindUnserved(Operation, requests.Arguments) is not null)
            WaitFor(WaitReason.Slot); // The stream may be about to arrive, so its absence here means nothing.
        else if (blocking.ResolveRelativeIds(requests.Arguments, state, database, Cold.Values) is var ids && !Cold.IsIncomplete)
            requests.Rewritten = ids;
    }

    /// <summary>Reads a bounded part of the change log from disk.</summary>
    private ReadAttempt ReadChangeLog()
    {
        var availableBytes = clientMemory.ReservableBytes - clientMemory.KeptBytes;
        var replyBytesMax = (int)Math.Min(context.Settings.OrdinaryReplyBytesMax, availableBytes / 2);
        var log = new ChangeLog(context.View.State, recentLog, replyBytesMax, new ReadAllowance(_memory.AllowForChanges()));
        var rest = ((IChangeLogCommand)Operation).ReadLog(requests.Arguments, log, context.Replies);
        if (log.NeededBytes > 0)
            return new ReadAttempt(ReadNeed.Allowance, log.NeededBytes);
        _memory.NeededBytes = 0;
        requests.Rewritten = rest ?? requests.Rewritten;
        var blocking = context.Client.Blocking;
        if (log.IsAwaitingDisk && !blocking.MayRetry)
            return WaitFor(WaitReason.Disk);
        if (log.IsAwaitingDisk)
            context.Timer.Restart(WaitReason.DiskWhileBlocked, context.Now);
        return log.IsAtEnd ? ReadAttempt.Done : new ReadAttempt(ReadNeed.AnotherPass);
    }

    private void Unpin()
    {
        _pinned?.Dispose();
        _pinned = null;
    }
}
