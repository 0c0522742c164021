namespace AkkaKv.Core.Operations;

/// <summary>
/// The operations that a server's software knows (rule R22). While a cluster is upgraded its servers know different ones; so do those of
/// simulations.
/// </summary>
internal sealed class OperationSet
{
    private readonly Operation?[] _byCode;

    /// <param name="level">The feature level that the software supports, if that is higher than the level of every operation.</param>
    public OperationSet(IReadOnlyCollection<Operation> operations, int level = FeatureLevel.Initial)
    {
        _byCode = new Operation?[operations.Max(static operation => operation.Code) + 1];
        foreach (var operation in operations)
        {
            Invariant.Holds(_byCode[operation.Code] is null); // A code means one thing for ever.
            _byCode[operation.Code] = operation;
        }

        Level = Math.Max(level, operations.Max(static operation => operation.Level));
    }

    /// <summary>Those of this software.</summary>
    public static OperationSet Ours { get; } = new(OperationTable.All, FeatureLevel.Current);

    /// <summary>The highest feature level that the software supports.</summary>
    public int Level { get; }

    /// <summary>The operation of a code; null when there is none.</summary>
    public Operation? Find(ulong code) => code < (ulong)_byCode.Length ? _byCode[code] : null;
}
