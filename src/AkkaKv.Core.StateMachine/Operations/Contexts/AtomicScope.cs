using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>A part of a request that takes effect completely or not at all: a transaction, a script or a large command.</summary>
internal readonly struct AtomicScope
{
    private readonly long _outerWorkEnd;
    private readonly Databases.Savepoint _savepoint;

    /// <summary>Begins a scope. <see cref="CommandBudget.IsExceeded"/> becomes true when it has done too much work.</summary>
    public AtomicScope(ref Execution x)
    {
        ReplyStart = x.Reply.Length;
        _outerWorkEnd = x.Budget.WorkEnd;
        if (x.IsInLog) _savepoint = x.Log.Databases.BeginScope(x.Features);
        if (x.IsInLog) x.Budget.BeginCommand(x.Operation!);
        x.Budget.WorkEnd = Math.Min(_outerWorkEnd, x.Budget.Work + x.Budget.AtomicWorkMax);
    }

    /// <summary>The offset at which the scope's reply begins.</summary>
    public int ReplyStart { get; }

    /// <summary>Ends the scope. If it has exceeded its budget, its changes and replies are rolled back and the result is false.</summary>
    /// <param name="x">The execution that began the scope.</param>
    /// <param name="rollsBack">True to roll back in any case.</param>
    public bool End(ref Execution x, bool rollsBack = false)
    {
        rollsBack |= x.Budget.IsExceeded;
        if (x.Budget.Large is { } large) large.IsOutOfMemory = x.Budget.IsOutOfMemory;
        x.Budget.WorkEnd = _outerWorkEnd;
        if (x.IsInLog) x.Log.Databases.EndScope(_savepoint, rollsBack);
        if (rollsBack) x.Reply.Truncate(ReplyStart);
        if (x.IsInLog) x.Budget.BeginCommand(x.Operation!);
        return !rollsBack;
    }
}
