using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>The limit that has ended a read outside the log.</summary>
internal enum ExceededLimit : byte
{
    None,
    Time,
    Memory,
}

/// <summary>
/// The work and memory of a running request, and their limits (rules R18, R27). Work is measured in bytes of values and replies produced.
/// In the log, all replicas agree on every figure. The budget is a field of its <see cref="Execution"/>, and must not be copied.
/// </summary>
/// <remarks>
/// Two limits bound the memory. <c>max-command-memory</c>, or a constant for an ordinary command, bounds the results. The heap's limit,
/// <see cref="MemoryAllowance.CommandBytes"/>, bounds from level 7 all that a command holds on the way to them. A write outside an
/// atomic scope cannot be rolled back, so it asks for its memory before it changes anything. Any other command may stop midway.
/// </remarks>
/// <param name="log">The context of a request in the log; null for a read outside it.</param>
/// <param name="reply">The replies, whose length counts as work.</param>
internal struct CommandBudget(ApplyContext? log, ReplyWriter reply)
{
    /// <summary>A reply in the log is written in chunks, which are then joined.</summary>
    public const int ReplyCopies = 2;

    /// <summary>More than any heap, and small enough that sums do not overflow.</summary>
    private const long UnlimitedBytes = 1L << 56;

    private long _charged;
    private bool _isOutOfMemory;

    /// <summary>The temporary memory of the current command, see <see cref="TryHold"/>.</summary>
    private long _heldBytes;

    /// <summary>The length that the replies will have, according to <see cref="TryAdmitReply"/>.</summary>
    private long _admittedReplyEnd;

    /// <summary>The bytes of the replies that are long strings, which the chunks only refer to.</summary>
    private long _borrowedBytes;

    /// <summary>True if the heap limits the current command in the log, and the command can be given up at any point.</summary>
    private bool _stopsForHeap;

    // The limits of a read outside the log. Its reply does not count toward its work limit.
    private long _replyEnd = long.MaxValue;
    private long _readWorkEnd = long.MaxValue;
    private long _readMemoryBytesMax = Limits.OrdinaryMemoryBytesMax;
    private LargeCommandLimits? _readLimits;
    private bool _isInlineRead;
    private OldVersionReader? _reader;

    /// <summary>The work so far.</summary>
    public readonly long Work => _charged + reply.Length;

    /// <summary>The <see cref="Work"/> at which the current atomic scope, or the script that calls the command, is over budget.</summary>
    public long WorkEnd { get; set; } = long.MaxValue;

    /// <summary>The work that is left in the current atomic scope.</summary>
    public readonly long WorkLeft => Math.Max(0, Math.Min(WorkEnd - Work, _replyEnd - reply.Length));

    /// <summary>The elements that the command may still visit, for one that cannot know their number in advance.</summary>
    public readonly long ElementsLeft =>
        Math.Clamp(Math.Min(_readWorkEnd - _charged, WorkEnd - Work) / Limits.ElementWorkBytes, 0, Scaled(Limits.CommandElementsMax));

    /// <summary>The work that one atomic scope may do. It is small on an event loop, where other clients wait.</summary>
    public readonly long AtomicWorkMax => log?.AtomicWorkMax ?? (_isInlineRead ? ReadSet.InlineBytesMax : Limits.TransactionWorkBytesMax);

    /// <summary>The memory that the command may still allocate, for its result or temporarily.</summary>
    public readonly long MemoryLeft => !HasLargeCommands ? long.MaxValue : Math.Max(0, Math.Min(HeapLeft, ResultBytesLeft));

    /// <summary>The memory that the heap has left for the command; negative if that is exceeded.</summary>
    public readonly long HeapLeft => log is null ? OwnMemoryMax - _heldBytes : HeapLeftIn(log) - HeldBytes;

    /// <summary>The memory of the replies and the temporaries in the log.</summary>
    public readonly long HeldBytes => (ReplyCopies * PaidReplyBytes) - _borrowedBytes + _heldBytes + ScriptBytes;

    /// <summary>The <see cref="HeldBytes"/> of the script that calls the command.</summary>
    public long ScriptBytes { get; set; }

    /// <summary>True if a command in the log has exceeded a limit on its memory.</summary>
    public readonly bool IsOutOfMemory => Large?.WouldExceedMemory(reply.Length) == true || WouldExceedHeap(0);

    /// <summary>The memory account of a large command in the log; null for any other command.</summary>
    public readonly LargeCommandBudget? Large => log?.LargeBudget;

    /// <summary>True if the command runs under <c>max-command-time</c> and <c>max-command-memory</c>.</summary>
    public readonly bool IsLarge => LargeLimits is not null;

    /// <summary>True if the command was too large for its budget, see <see cref="RefuseAsTooLarge"/>. It has no reply.</summary>
    public bool IsRefused { get; set; }

    /// <summary>True if the reply or the work has exceeded its limit. The result will be discarded, so the command should stop.</summary>
    public readonly bool IsExceeded => WouldExceed(0);

    private readonly long PaidReplyBytes => Math.Max(reply.Length, _admittedReplyEnd);

    private readonly long ResultBytesLeft => Large is { } large ? large.MemoryLeft - reply.Length : OwnMemoryMax;

    /// <summary>The limit of a read outside the log, or of an ordinary command.</summary>
    private readonly long OwnMemoryMax => _readLimits?.MemoryBytes ?? _readMemoryBytesMax;

    private readonly bool HasLargeCommands => log is null || log.Features.HasLargeCommands;

    private readonly LargeCommandLimits? LargeLimits => Large?.Limits ?? _readLimits;

    /// <summary>Returns the memory that the heap has left for a command beside its changes so far, and the values of its entry.</summary>
    public static long HeapLeftIn(ApplyContext log) => log.Features.ChargesTemporaryMemory
        ? Math.Min(log.Allowance.CommandBytes, UnlimitedBytes) - log.Loads.ChargeFor(log.Databases.UndoLog)
        : UnlimitedBytes;

    /// <summary>Begins a command in the log.</summary>
    public void BeginCommand(Operation operation)
    {
        _stopsForHeap = log!.Features.ChargesTemporaryMemory && (log.Databases.UndoLog.IsRecording || operation.Is(CommandFlags.ReadOnly));
        reply.LengthMax = long.MaxValue;
        LimitReply();
    }

    /// <summary>Ends a command. One that has exceeded the heap's limit may have stopped early, so it is refused.</summary>
    public void EndCommand()
    {
        if (WouldExceedHeap(0)) RefuseForMemory();
        _heldBytes = _admittedReplyEnd = 0;
    }

    /// <summary>Sets the limits of a read outside the log, before it begins.</summary>
    public void LimitRead(in ReadEnvironment inputs)
    {
        _readLimits = inputs.LargeLimits;
        _reader = inputs.Reader;
        _readMemoryBytesMax = inputs.MemoryBytesMax;
        _isInlineRead = inputs.WorkBytesMax < long.MaxValue;
        reply.LengthMax = _replyEnd = reply.Length + (long)inputs.ReplyBytesMax;
        _readWorkEnd = Math.Min(inputs.WorkBytesMax, Scaled(Limits.CommandElementsMax) * Limits.ElementWorkBytes);
    }

    /// <summary>Ends a read outside the log, and returns <see cref="IsExceeded"/>.</summary>
    public readonly bool EndRead()
    {
        reply.LengthMax = long.MaxValue;
        return IsExceeded;
    }

    /// <summary>Ends a read outside the log. If it has exceeded a limit, an error that names it replaces the reply.</summary>
    /// <param name="replyStart">The offset at which the read's reply begins.</param>
    public readonly ExceededLimit CompleteRead(int replyStart)
    {
        var isExceeded = EndRead();
        Volatile.ReadBarrier(); // The records of an abandoned read may have been reused.
        if (_reader?.AbandonedBecause is { } reason)
        {
            reply.Truncate(replyStart);
            reply.Error($"OOM the read was cancelled: {reason}. Try again, or read less at once");
            return ExceededLimit.None;
        }

        if (!isExceeded) return ExceededLimit.None;
        var lacksMemory = _isOutOfMemory || (!IsRefused && _charged <= _readWorkEnd);
        reply.Truncate(replyStart);
        reply.Error(lacksMemory ? LargeCommandBudget.MemoryError : LargeCommandBudget.TimeError);
        return lacksMemory ? ExceededLimit.Memory : ExceededLimit.Time;
    }

    /// <summary>Returns true if this many more bytes of reply would exceed a limit.</summary>
    public readonly bool WouldExceed(long bytes) =>
        reply.Length + bytes > _replyEnd || Work + bytes > WorkEnd || _charged > _readWorkEnd || IsRefused || _reader?.IsAbandoned == true
        || (Large is { } large && large.WouldExceedMemory(reply.Length + bytes)) || WouldExceedHeap(bytes);

    /// <summary>Raises a limit of ordinary commands in proportion to the budget of this one.</summary>
    public readonly long Scaled(long ordinaryLimit) =>
        LargeLimits is { } limits ? ordinaryLimit * LargeCommandLimits.ScaleOf(limits.WorkBytes) : ordinaryLimit;

    /// <summary>Charges work in the units of <see cref="Work"/>.</summary>
    public void ChargeBytes(long bytes) => _charged += bytes;

    /// <summary>Charges for elements that a command reads without producing output. The count must be the same on all replicas.</summary>
    /// <param name="elements">Collection elements, or units of <see cref="Limits.ElementBytes"/> of a string.</param>
    public void ChargeElements(long elements) => _charged += elements * Limits.ElementWorkBytes;

    /// <summary>
    /// Charges for elements that the command is about to read. Returns false if the budget does not allow that; the command must then
    /// return without a reply of its own.
    /// </summary>
    public bool TryChargeElements(long elements)
    {
        if (elements > Scaled(Limits.CommandElementsMax))
        {
            RefuseAsTooLarge();
            return false;
        }

        ChargeElements(elements);
        return !IsExceeded;
    }

    /// <summary>Like <see cref="TryChargeElements"/>, for bytes that are used many times, such as one name for each key.</summary>
    public bool TryChargeRepeats(Features features, long bytes, long times) =>
        !features.ChargesAllWork || TryChargeElements(bytes / Limits.ElementBytes * times);

    /// <summary>
    /// Checks, without a charge, that the command may visit this many elements and allocate this many bytes. If not, it refuses the command
    /// and returns false. Below level 3 it admits everything.
    /// </summary>
    public bool TryAdmit(long elements, long memoryBytes)
    {
        if (!HasLargeCommands) return true;
        if (memoryBytes > MemoryLeft) RefuseForMemory();
        else if (elements > Scaled(Limits.CommandElementsMax)) RefuseAsTooLarge();
        return !IsRefused;
    }

    /// <summary>Checks that the heap has this much memory for the command. If not, it refuses the command and returns false.</summary>
    public bool TryFit(long bytes)
    {
        if (bytes > HeapLeft) RefuseForMemory();
        return !IsRefused;
    }

    /// <summary>Like <see cref="TryFit"/>, for temporary memory that then counts until the command ends.</summary>
    public bool TryHold(long bytes)
    {
        if (!TryFit(bytes)) return false;
        _heldBytes += bytes;
        LimitReply();
        return true;
    }

    public void Release(long heldBytes)
    {
        _heldBytes -= heldBytes;
        LimitReply();
    }

    /// <summary>Like <see cref="TryHold"/>, for a part of a total that <see cref="TryAdmit"/> limits too.</summary>
    public bool TryAdmitMore(long totalBytes, long bytes)
    {
        if (HasLargeCommands && totalBytes > ResultBytesLeft) RefuseForMemory();
        return TryHold(bytes);
    }

    /// <summary>Adds an element to a temporary list, and holds the memory when that doubles. Returns false after a refusal.</summary>
    public bool TryAdd<T>(List<T> list, T element)
    {
        var bytes = (long)list.Count * Unsafe.SizeOf<T>();
        if (list.Count == list.Capacity && !(TryFit(2 * bytes) && TryHold(bytes))) return false;
        list.Add(element);
        return true;
    }

    /// <summary>Like <see cref="TryHold"/>, for the next bytes of the reply.</summary>
    public bool TryAdmitReply(long bytes)
    {
        if (log is null) return !IsRefused;
        _admittedReplyEnd = reply.Length + bytes;
        return TryFit(0);
    }

    /// <summary>Like <see cref="TryAdmitReply"/>, for a long string that the reply refers to.</summary>
    public bool TryBorrow(int bytes)
    {
        _borrowedBytes += bytes;
        LimitReply();
        return TryAdmitReply(bytes);
    }

    /// <summary>
    /// Ends a command that is too large for its budget. It must have had no effect, and must return without a reply. It is then retried as
    /// a large command, with the script or transaction that contains it (rule R27).
    /// </summary>
    /// <param name="legacyError">The reply below level 3, which has no large commands.</param>
    public void RefuseAsTooLarge(string legacyError = LegacyErrors.TooMuchWork)
    {
        if (HasLargeCommands) IsRefused = true;
        else reply.Error(legacyError);
    }

    /// <summary>Like <see cref="RefuseAsTooLarge"/>, for a command that needs more than <see cref="MemoryLeft"/>.</summary>
    public void RefuseForMemory()
    {
        _isOutOfMemory = true;
        Large?.IsOutOfMemory = true;
        RefuseAsTooLarge();
    }

    /// <summary>A reply that has passed its limit may be incomplete, so it stays too long even if memory is released.</summary>
    private readonly void LimitReply()
    {
        if (_stopsForHeap && !reply.IsTooLong) reply.LengthMax = PaidReplyBytes + Math.Max(0, HeapLeft / ReplyCopies);
    }

    private readonly bool WouldExceedHeap(long bytes) => _stopsForHeap
        && (reply.Length + bytes > reply.LengthMax || HeapLeft < ReplyCopies * Math.Max(0, reply.Length + bytes - PaidReplyBytes));
}
