namespace AkkaKv.Verification;

/// <summary>The result of a <see cref="HistoryCheck"/>. It proves linearizability only if it has no <see cref="Problems"/>.</summary>
internal sealed class HistoryReport
{
    private const int NamedKeysMax = 3;

    /// <summary>The evidence that the store is not linearizable.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>The reasons why a part of the check could not be done, apart from <see cref="UndecidedKeys"/>.</summary>
    public List<string> Gaps { get; } = [];

    /// <summary>The keys whose history is too concurrent for the checker's budget.</summary>
    public List<string> UndecidedKeys { get; } = [];

    /// <summary>The number of keys that have a history.</summary>
    public int Keys { get; private set; }

    /// <summary>A description of each violation, and of everything that was not checked.</summary>
    public IReadOnlyList<string> Problems => UndecidedKeys.Count == 0
        ? [.. Violations, .. Gaps]
        :
        [
            .. Violations, .. Gaps,
            $"{UndecidedKeys.Count} of {Keys} keys are undecided, because their histories have too many concurrent commands: "
                + $"{string.Join(", ", UndecidedKeys.Take(NamedKeysMax))}{(UndecidedKeys.Count > NamedKeysMax ? ", ..." : ".")}",
        ];

    /// <summary>Checks the history of each key, and adds the results.</summary>
    public void Check(IReadOnlyCollection<RecordedOperation> history, int configurationsMax = Checker.ConfigurationsMax)
    {
        Keys += history.DistinctBy(static operation => operation.Key).Count();
        foreach (var (key, verdict, operations) in Checker.CheckKeys(history, configurationsMax))
        {
            if (verdict == Verdict.Illegal)
                Violations.Add($"{key}: {Counterexample.Describe(operations)}");
            else
                UndecidedKeys.Add(key);
        }

        // A history without an acknowledged write would pass the check even if the store lost every write.
        if (history.All(static operation => operation.IsUnknown || operation.Kind == OperationKind.Get))
            Gaps.Add("No write to a shared key was acknowledged, so the history proves nothing.");
    }
}
