namespace AkkaKv.Core.Operations;

/// <summary>
/// The commands that a build supports (rule R22). Servers differ in this during a rolling upgrade, and in the simulation.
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
            Invariant.Holds(_byCode[operation.Code] is null); // Codes are never reused.
            _byCode[operation.Code] = operation;
        }

        Level = Math.Max(level, operations.Max(static operation => operation.Level));
    }

    /// <summary>The commands of this build.</summary>
    public static OperationSet Supported { get; } = new(OperationTable.All, FeatureLevel.Current);

    /// <summary>The highest feature level that the software supports.</summary>
    public int Level { get; }

    /// <summary>Returns the command with this code, or null.</summary>
    public Operation? Find(ulong code) => code < (ulong)_byCode.Length ? _byCode[code] : null;
}
