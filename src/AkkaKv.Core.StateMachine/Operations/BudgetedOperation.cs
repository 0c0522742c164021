namespace AkkaKv.Core.Operations;

/// <summary>
/// A command that works within a <see cref="WorkBudget"/>. It may fail or exhaust that until it changes something; its reply is then
/// discarded.
/// </summary>
internal abstract class BudgetedOperation(int code, string group, string line, string summary, CommandFlags flags, KeySpec keys)
    : Operation(code, group, line, summary, flags, keys)
{
    /// <summary>The bytes of the heap that each charged byte takes. Outside the log, the reply among them has its own limit.</summary>
    protected virtual int Overhead => 1;

    internal sealed override void Run(ref Execution x)
    {
        var overhead = x.IsInLog ? Overhead : Math.Max(1, Overhead - 1);
        var (budget, start) = (WorkBudget.Of(x.Budget, overhead), x.Reply.Length);
        var error = Run(ref x, budget);
        if (error is not null || budget.IsExhausted) x.Reply.Truncate(start);
        if (budget.TrySettle(ref x.Budget) && error is not null) x.Reply.Error(error);
    }

    /// <summary>Executes the command, and writes its reply unless it returns an error.</summary>
    protected abstract string? Run(ref Execution x, WorkBudget budget);
}
