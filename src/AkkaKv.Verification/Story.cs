using System.Text;

namespace AkkaKv.Verification;

/// <summary>Reduces a non-linearizable history to a short counterexample.</summary>
public static class Story
{
    /// <summary>
    /// Returns a small subset of the history that is still not linearizable. First drops every operation invoked after the violation was
    /// complete, then greedily drops each operation that the violation does not need. A write is retained while a remaining reply shows its
    /// value, so that the reader can see where the value came from.
    /// </summary>
    public static IReadOnlyList<Operation> Shortest(IReadOnlyList<Operation> illegal)
    {
        var story = ShortestPrefix([.. illegal.OrderBy(operation => operation.Invoked)]);
        for (var i = story.Count - 1; i >= 0; i--)
        {
            var rest = story.Where((_, index) => index != i).ToList();
            if (!IsSource(story[i], rest) && Checker.Check(rest) == Verdict.Illegal)
                story = rest;
        }

        return story;
    }

    /// <summary>Formats the counterexample with one operation per line, in invocation order.</summary>
    public static string Tell(IReadOnlyList<Operation> illegal)
    {
        var story = Shortest(illegal);
        var text = new StringBuilder($"no order explains these {story.Count} operations (of {illegal.Count} on the key):");
        foreach (var operation in story.OrderBy(operation => operation.Invoked))
            text.Append('\n').Append("  ").Append(operation);
        return text.ToString();
    }

    // Binary search for the earliest time at which the history is not linearizable. Operations that have not returned by that time count as
    // having an unknown outcome.
    private static List<Operation> ShortestPrefix(List<Operation> operations)
    {
        var moments = operations.Where(operation => !operation.IsUnknown).Select(operation => operation.Returned).Order().ToList();
        int low = 0, high = moments.Count - 1;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Checker.Check(Until(operations, moments[middle])) == Verdict.Illegal)
                high = middle;
            else
                low = middle + 1;
        }

        return moments.Count == 0 ? operations : Until(operations, moments[low]);
    }

    private static List<Operation> Until(List<Operation> operations, long moment) =>
        [.. operations.Where(operation => operation.Invoked <= moment)
            .Select(operation => operation.Returned <= moment ? operation : operation with { Returned = Operation.Never })
            .Where(operation => !(operation.IsUnknown && operation.Kind == OperationKind.Get))];

    private static bool IsSource(Operation operation, List<Operation> rest) =>
        operation.Kind switch
        {
            OperationKind.Set or OperationKind.SetIfAbsent or OperationKind.SetIfEqual =>
                rest.Any(other => !other.IsUnknown && other.Kind != OperationKind.Set
                    && (other.Output == operation.Input || (other.Output == "OK" && other.Expected == operation.Input))),
            OperationKind.Push => rest.Any(other =>
                !other.IsUnknown && other.Output?.Contains(operation.Input!, StringComparison.Ordinal) == true),
            OperationKind.Increment => rest.Any(other => !other.IsUnknown && other.Kind is OperationKind.Get or OperationKind.Increment),
            _ => false,
        };
}
