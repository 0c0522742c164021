using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.Mutants;

/// <summary>
/// Mutants of documents and filters. All replicas and the reference state have them, so only the histories of clients can reveal them, and
/// only with values of several elements.
/// </summary>
internal static class ModuleMutants
{
    public static IReadOnlyList<Mutant> All { get; } =
    [
        LosingLastElement("a Bloom filter loses its last chunk", "BF.INSERT", "the history of b.* is not linearizable"),
        LosingLastElement("a split array loses its last element", "JSON.ARRAPPEND", "the history of q.* is not linearizable"),
        LosingLastElement("a dictionary loses its last suggestion", "FT.SUGADD", "the history of u.* is not linearizable"),
    ];

    private static Mutant LosingLastElement(string name, string command, string violation) => new(name, violation)
    {
        Operations = AlteredCommand.Replacing(new AlteredCommand((Operation)TestCommands.Find(command), WriteLossily)),
        AdjustPlan = static plan => plan with { UsesModuleTypes = true, Faults = World.Faults.None },
    };

    /// <summary>Runs a command, and removes the last element of a value that has more than two.</summary>
    private static void WriteLossily(ref Execution x, Operation original)
    {
        original.Run(ref x);
        var target = x.LookupForWrite(x[1]);
        if (target.Item is not CollectionItem { ElementCount: > 2 } item) return;
        var rest = item.Elements.Remove(item.Elements.At(item.ElementCount - 1).Key.ToArray(), writer: null);
        x.WriteCharged(target, item.Type, rest, item.Index, copiedBytes: 0);
    }
}
