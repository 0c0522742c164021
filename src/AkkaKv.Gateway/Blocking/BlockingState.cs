using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Blocking;

/// <summary>What a blocked client does next.</summary>
internal enum BlockingAction
{
    /// <summary>Wait until woken, or until <see cref="BlockingState.RecheckAt"/>.</summary>
    Wait,

    /// <summary>Execute the command once, without blocking.</summary>
    Attempt,

    /// <summary>The timeout has expired. One last linearizable attempt decides whether the reply is nil.</summary>
    LastAttempt,

    /// <summary>Reply with <see cref="BlockingState.Error"/>, or with nil if there is none.</summary>
    GiveUp,
}

/// <summary>
/// The blocking command of one client. Whenever one of its keys may have data, the command is executed as an ordinary attempt, so a client
/// that disconnects while blocked consumes no element. Used by the thread that owns the <see cref="CommandProcessor"/>; any thread may call
/// <see cref="IsBlocked"/>, <see cref="Unblock"/> and <see cref="LeaveQueues"/>.
/// </summary>
internal sealed class BlockingState(
    GatewaySettings settings, IReplicaView view, BlockedClientRegistry blockedClients, IClientConnection connection)
{
    /// <summary>The pause before another attempt to read entries that are being written to the local disk, which wakes no client.</summary>
    private static readonly CommandWait DiskPause = CommandWait.UntilWoken(WaitReason.DiskWhileBlocked, timeout: 5);

    private volatile BlockedClient? _blocked;

    /// <summary>Null unless CLIENT UNBLOCK has ended the wait.</summary>
    private volatile Unblocking? _unblocking;

    /// <summary>In milliseconds; null until the command first blocks. The timeout keeps running while the client is not queued.</summary>
    private long? _timeout;

    /// <summary>True while the client is in the wait queues of its keys.</summary>
    public bool IsBlocked => _blocked is not null;

    /// <summary>True if the client keeps waiting after an attempt that finds nothing.</summary>
    public bool MayRetry => IsBlocked && !HasMadeLastAttempt;

    /// <summary>The memory of the client's entries in the wait queues.</summary>
    public long Bytes => _blocked?.Bytes ?? 0;

    /// <summary>The end of a <see cref="BlockingAction.Wait"/>.</summary>
    public long RecheckAt { get; private set; }

    /// <summary>The error of CLIENT UNBLOCK, if any.</summary>
    public string? Error => _unblocking?.Error;

    private bool HasMadeLastAttempt { get; set; }

    /// <summary>Returns true if the reply to an attempt means that there was no data.</summary>
    public static bool IsEmptyReply(ReadOnlySpan<byte> reply) => reply.SequenceEqual("*-1\r\n"u8) || reply.SequenceEqual("_\r\n"u8);

    /// <summary>
    /// Returns the error for a request with more arguments than an ordinary command has, or null if the limits allow it to block. The event
    /// loop registers each key.
    /// </summary>
    public string? AdmitLong(RequestArguments arguments) =>
        arguments.Count > Limits.CollectionArgumentsMax * settings.TimeScale ? LargeCommandBudget.TimeError : null;

    /// <summary>Returns the memory that the wait queues hold for keys with names of this total length.</summary>
    public static long BytesOf(int keys, long nameBytes) => ((long)keys * Limits.MemoryPerToken) + nameBytes;

    /// <summary>Joins the wait queues of a valid request's keys.</summary>
    public void Block(Operation operation, RequestArguments arguments, int database)
    {
        Invariant.Holds(!IsBlocked);
        var command = (IBlockingCommand)operation;
        var keySpec = command.BlockingKeys;
        var first = keySpec.FirstIn(arguments);
        var keys = new byte[((keySpec.LastIn(arguments) - first) / keySpec.Step) + 1][];
        for (var i = 0; i < keys.Length; i++)
            keys[i] = arguments[first + (i * keySpec.Step)].ToArray();
        _timeout ??= CommandWait.TimeoutOfArgument(command.TimeoutIn(arguments)!.Value);
        HasMadeLastAttempt = false;
        _unblocking = null;
        var blocked = new BlockedClient(connection, command, ChangeLog.IsReadBy(operation, arguments) ? 0 : database, keys);
        blockedClients.Enter(blocked, arguments);
        _blocked = blocked;
    }

    /// <summary>Decides what the blocked client does next.</summary>
    /// <param name="mayWait">False to act as if the timeout had expired.</param>
    public BlockingAction Next(RequestArguments arguments, WaitTimer timer, long now, bool mayWait)
    {
        var blocked = _blocked!;
        var timeoutAt = timer.NextCheck(CommandWait.UntilWoken(WaitReason.Command, _timeout!.Value), now);
        var retryAt = timer.IsRunning(DiskPause.Reason) ? timer.NextCheck(DiskPause, now) : Deadline.Never;
        if (retryAt is null)
        {
            timer.Stop(DiskPause.Reason);
            blocked.Wake(0);
        }

        // A slot that left before the client joined the queues wakes nobody. The attempt gets the redirect.
        if (AccessTo(blocked, arguments) == SlotAccess.Elsewhere
            || blockedClients.ShouldAttempt(blocked, arguments, view.State))
        {
            return BlockingAction.Attempt;
        }

        if (_unblocking is null && timeoutAt is not null && mayWait)
        {
            RecheckAt = Math.Min(timeoutAt.Value, retryAt ?? Deadline.Never);
            return BlockingAction.Wait;
        }

        if (Error is not null || HasMadeLastAttempt || AreKeysProvenEmpty(blocked, arguments))
            return BlockingAction.GiveUp;
        HasMadeLastAttempt = true;
        return BlockingAction.LastAttempt;
    }

    /// <summary>Lets the next client of the queue proceed, once this client's attempt is on its way to the log.</summary>
    public void OnAttemptSubmitted()
    {
        if (_blocked is { } blocked)
            blockedClients.WakeNext(blocked);
    }

    /// <summary>Unblocks the client before its timeout. Returns false if it is not blocked.</summary>
    /// <param name="error">The error to reply with; null to reply as on a timeout.</param>
    public bool Unblock(string? error)
    {
        if (!IsBlocked)
            return false;
        _unblocking = new Unblocking(error);
        connection.Signal(ClientSignals.Wake);
        return true;
    }

    /// <summary>Leaves the wait queues. Unless the command ends, <see cref="Block"/> later rejoins them at the back.</summary>
    public void LeaveQueues()
    {
        if (Interlocked.Exchange(ref _blocked, null) is { } blocked)
            blockedClients.Leave(blocked);
    }

    /// <summary>Ends the blocking, if the command that has completed was blocked.</summary>
    public void EndCommand()
    {
        if (_timeout is null)
            return;
        _timeout = null;
        LeaveQueues();
    }

    private SlotAccess AccessTo(BlockedClient blocked, RequestArguments arguments) =>
        view.State.Shard is { } shard && shard.FindUnserved((Operation)blocked.Command, arguments) is { } slot
            ? shard.AccessTo(slot)
            : SlotAccess.Served;

    /// <summary>Returns true if the lease proves that no key has data. A nil reply must be linearizable like any other.</summary>
    private bool AreKeysProvenEmpty(BlockedClient blocked, RequestArguments arguments)
    {
        if (blocked.Keys.Length > ReadSet.InlineKeysMax || ChangeLog.IsReadBy((CommandSpec)blocked.Command, arguments))
            return false;
        Item? found = null;
        ShardState? shard = null;
        Action<Item?> pin = item =>
        {
            found = item?.Pin();
            shard = view.State.Shard;
        };
        for (var i = 0; i < blocked.Keys.Length; i++)
        {
            if (!view.Reads.TryBorrow(blocked.Keys[i], pin, new RecordItem(), blocked.Database) || found is ColdItem
                || shard?.AccessTo(HashSlot.Of(blocked.Keys[i])) is not (null or SlotAccess.Served)
                || blocked.Command.CountAvailable(arguments, i, found, view.State) > 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <param name="Error">The error to reply with; null to reply as on a timeout.</param>
    private sealed record Unblocking(string? Error);
}
