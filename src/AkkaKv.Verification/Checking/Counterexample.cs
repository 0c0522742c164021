using System.Text;

namespace AkkaKv.Verification;

/// <summary>Reduces a non-linearizable history to a short counterexample.</summary>
internal static class Counterexample
{
    /// <summary>
    /// Returns a small subset of the history that is still not linearizable. First drops every operation invoked after the violation was
    /// complete, then greedily drops each operation that the violation does not need. A write is retained while a remaining reply shows its
    /// value, so that the reader can see where the value came from.
    /// </summary>
    public static IReadOnlyList<RecordedOperation> Minimize(IReadOnlyList<RecordedOperation> history)
    {
        var minimal = ShortestPrefix([.. history.OrderBy(operation => operation.Invoked)]);
        for (var i = minimal.Count - 1; i >= 0; i--)
        {
            var remaining = minimal.Where((_, index) => index != i).ToList();
            if (!IsSource(minimal[i], remaining) && Checker.Check(remaining) == Verdict.Illegal)
                minimal = remaining;
        }

        return minimal;
    }

    /// <summary>Formats the counterexample with one operation per line, in invocation order.</summary>
    public static string Describe(IReadOnlyList<RecordedOperation> history)
    {
        var minimal = Minimize(history);
        var text = new StringBuilder($"these {minimal.Count} of the key's {history.Count} operations are not linearizable:");
        foreach (var operation in minimal.OrderBy(operation => operation.Invoked))
            text.Append('\n').Append("  ").Append(operation);
        return text.ToString();
    }

    // Binary search for the earliest time at which the history is not linearizable. Operations that have not returned by that time count as
    // having an unknown outcome.
    private static List<RecordedOperation> ShortestPrefix(List<RecordedOperation> operations)
    {
        var returnTimes = operations.Where(operation => !operation.IsUnknown).Select(operation => operation.Returned).Order().ToList();
        int low = 0, high = returnTimes.Count - 1;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Checker.Check(Until(operations, returnTimes[middle])) == Verdict.Illegal)
                high = middle;
            else
                low = middle + 1;
        }

        return returnTimes.Count == 0 ? operations : Until(operations, returnTimes[low]);
    }

    private static List<RecordedOperation> Until(List<RecordedOperation> operations, long time) =>
        [.. operations.Where(operation => operation.Invoked <= time)
            .Select(operation => operation.Returned <= time ? operation : operation with { Returned = RecordedOperation.Never })
            .Where(operation => !(operation.IsUnknown && operation.Kind == OperationKind.Get))];

    private static bool IsSource(RecordedOperation operation, List<RecordedOperation> remaining) =>
        operation.Kind switch
        {
            OperationKind.Set or OperationKind.SetIfAbsent or OperationKind.SetIfEqual =>
                remaining.Any(other => !other.IsUnknown && other.Kind != OperationKind.Set
                    && (other.Output == operation.Input || (other.Output == "OK" && other.Expected == operation.Input))),
            OperationKind.Push => remaining.Any(other =>
                !other.IsUnknown && other.Output?.Contains(operation.Input!, StringComparison.Ordinal) == true),
            OperationKind.Increment =>
                remaining.Any(other => !other.IsUnknown && other.Kind is OperationKind.Get or OperationKind.Increment),
            _ => false,
        };
}
