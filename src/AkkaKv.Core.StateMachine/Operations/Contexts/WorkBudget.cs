namespace AkkaKv.Core.Operations;

/// <summary>
/// The work and memory of a command that learns its cost as it goes. Once the budget is exhausted, every loop ends early and all results
/// are meaningless, so the caller must check <see cref="IsExhausted"/> before it stores or replies anything.
/// </summary>
/// <param name="elementsMax">The work, in visited elements (see <see cref="Limits.ElementWorkBytes"/>).</param>
internal sealed class WorkBudget(long elementsMax, long memoryBytesMax)
{
    /// <summary>Finding the structure of text takes this many times as long as copying it.</summary>
    private const int ScanCost = 8;

    /// <summary>More than any limit, and small enough that sums do not overflow.</summary>
    private const long VisitsMax = 1L << 48;

    /// <summary>The work between two calls of the action of <see cref="Poll"/>: about a millisecond.</summary>
    private const long PollWork = 100_000L * Limits.ElementBytes;

    /// <summary>Work is counted in copied bytes. No budget allows more memory than one array holds.</summary>
    private readonly long _workMax = Math.Min(elementsMax, long.MaxValue / Limits.ElementBytes) * Limits.ElementBytes;
    private readonly long _memoryBytesMax = Math.Min(memoryBytesMax, Array.MaxLength);

    /// <summary>The budget that has created this one with <see cref="NewStep(long, long)"/>, or null.</summary>
    private WorkBudget? _parent;

    private Action? _poll;
    private long _pollAt = long.MaxValue;
    private long _work;
    private long _memoryBytes;
    private long _stepBytes;
    private long _inTurnBytes;
    private long _heapBytesMax = long.MaxValue;
    private int _overhead = 1;

    /// <summary>The work so far, up to the limit.</summary>
    public long Elements => Math.Min(_work, _workMax) / Limits.ElementBytes;

    public long ElementsLeft => Math.Max(0, _workMax - _work) / Limits.ElementBytes;

    /// <summary>The memory so far.</summary>
    public long MemoryBytes => _memoryBytes;

    /// <summary>The memory so far, with all that only the heap limits.</summary>
    public long HeapBytes { get; private set; }

    /// <summary>The highest <see cref="MemoryBytes"/> of this budget and of the steps that it has absorbed.</summary>
    public long PeakBytes => Math.Max(_memoryBytes, _stepBytes);

    public bool IsExhausted { get; private set; }

    /// <param name="overhead">The bytes of the heap that each allocated byte takes, with its copies and their spare capacity.</param>
    public static WorkBudget Of(in CommandBudget command, int overhead = 1) =>
        new(command.ElementsLeft, command.MemoryLeft) { _heapBytesMax = command.HeapLeft, _overhead = overhead };

    public static WorkBudget Unlimited() => new(long.MaxValue, long.MaxValue);

    /// <summary>Charges for visited values. Like the other charges, it returns false if the budget is exhausted.</summary>
    public bool Visit(long values) => Charge(Math.Min(values, VisitsMax) * Limits.ElementBytes);

    public bool Scan(long bytes) => Charge(bytes * ScanCost);

    public bool Compare(long bytes) => Charge(bytes);

    /// <summary>Charges for memory that is filled, and kept until the command ends.</summary>
    public bool Allocate(long bytes)
    {
        _memoryBytes += bytes;
        IsExhausted |= _memoryBytes > _memoryBytesMax;
        Hold(_overhead * bytes);
        return Charge(bytes);
    }

    /// <summary>Takes back a charge of <see cref="Allocate"/> for memory that has been let go. Its work stays charged.</summary>
    public void Release(long bytes)
    {
        if (IsExhausted) return;
        Invariant.Holds(0 <= bytes && bytes <= _memoryBytes);
        _stepBytes = PeakBytes;
        _memoryBytes -= bytes;
        HeapBytes -= _overhead * bytes;
    }

    /// <summary>Charges for memory that only the heap limits, see <see cref="CommandBudget.TryHold"/>.</summary>
    public bool Hold(long bytes)
    {
        HeapBytes += bytes;
        IsExhausted |= HeapBytes > Math.Max(0, _heapBytesMax);
        return !IsExhausted;
    }

    /// <summary>Like <see cref="Hold"/>, for memory that is let go before the next call, so that only the largest amount counts.</summary>
    public bool HoldInTurn(long bytes)
    {
        if (_parent is not null) return _parent.HoldInTurn(bytes);
        var added = Math.Max(0, bytes - _inTurnBytes);
        _inTurnBytes += added;
        return Hold(added);
    }

    /// <summary>Calls an action now and then regularly, so that a read outside the log can be ended by an exception.</summary>
    public void Poll(Action check)
    {
        (_poll, _pollAt) = (check, _work + PollWork);
        check();
    }

    /// <summary>Returns a budget for a step that has lower limits. <see cref="Absorb"/> must follow.</summary>
    public WorkBudget NewStep(long elements, long memoryBytes) => new(Math.Min(ElementsLeft, elements), memoryBytes) { _parent = this };

    /// <summary>Like the other overload, for a step whose memory is let go before the next one begins.</summary>
    public WorkBudget NewStep(long elements) => NewStep(elements, _memoryBytesMax);

    /// <summary>Charges for the work of a step. That exhausts this budget if the step has ended for lack of what was left here.</summary>
    public bool Absorb(WorkBudget step)
    {
        _stepBytes = Math.Max(_stepBytes, step.PeakBytes);
        return Visit(step.Elements + (step.IsExhausted ? 1 : 0));
    }

    /// <summary>Hides where an exhausted budget ran out, for a command whose order of work differs between servers.</summary>
    public void ForgetCause()
    {
        _work = _workMax;
        _memoryBytes = 0;
        HeapBytes = 0;
    }

    /// <summary>Passes the work on to the command's budget. If it was too much, the command is refused and the result is false.</summary>
    public bool TrySettle(ref CommandBudget command)
    {
        command.ChargeElements(Elements);
        if (_memoryBytes > _memoryBytesMax || HeapBytes > Math.Max(0, _heapBytesMax)) command.RefuseForMemory();
        else if (IsExhausted) command.RefuseAsTooLarge();
        return !IsExhausted;
    }

    private bool Charge(long work)
    {
        _work += work;
        IsExhausted |= _work > _workMax;
        if (_work > _pollAt) Poll(_poll!);
        return !IsExhausted;
    }
}
