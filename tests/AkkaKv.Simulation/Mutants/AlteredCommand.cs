using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Simulation.Mutants;

/// <summary>A command with the code and the description of one of the product, but another behaviour.</summary>
/// <param name="keys">Null for those of the original.</param>
internal sealed class AlteredCommand(Operation original, AlteredCommand.Behaviour behaviour, KeySpec? keys = null)
    : Operation(
        original.Code, original.Group, $"{original.Name} {original.Syntax}", original.Summary, original.Flags, keys ?? original.Keys)
{
    public delegate void Behaviour(ref Execution x, Operation original);

    public override int Level => original.Level;

    /// <summary>Returns all commands of the product, with these in place of their originals.</summary>
    public static OperationSet Replacing(params AlteredCommand[] commands) =>
        new([.. commands.UnionBy(OperationTable.All, static operation => operation.Code)], FeatureLevel.Current);

    internal override void Run(ref Execution x) => behaviour(ref x, original);
}
