using AkkaKv.Core.Staging;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.DataTypes;

/// <summary>
/// Validates and rebuilds the <see cref="ICollectionIndex.AuxiliaryElements"/> of a type. They follow the elements in snapshots and staging
/// records, and refer either to those or to each other.
/// </summary>
internal abstract class AuxiliaryFormat
{
    /// <summary>The index of a staged value whose auxiliary elements have not arrived yet; null if a value need not have any.</summary>
    public virtual ICollectionIndex? Placeholder => null;

    /// <summary>
    /// True if auxiliary elements refer to the keys of elements, which <see cref="IsElement"/> checks. False if they refer to each other,
    /// which <see cref="AreConsistent"/> checks.
    /// </summary>
    public abstract bool RefersToElements { get; }

    /// <summary>Returns false if one auxiliary element is invalid.</summary>
    /// <param name="elements">A tree with the keys of the elements; null if they are not at hand.</param>
    public virtual bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Tree? elements) => true;

    /// <summary>Returns false if the auxiliary elements of a value are invalid together.</summary>
    /// <param name="isComplete">False if the last ones may still be missing.</param>
    public virtual bool AreConsistent(Tree auxiliary, bool isComplete) => true;

    /// <summary>Builds the index from all auxiliary elements. Returns false if that is impossible.</summary>
    public abstract bool TryRestore(Tree elements, Tree auxiliary, out ICollectionIndex? index);

    /// <summary>Adds auxiliary elements to a value that is being staged. Returns false if they are invalid.</summary>
    /// <param name="fragment">The auxiliary elements, encoded as in a <see cref="Page"/>.</param>
    /// <param name="isLast">True if they complete the value.</param>
    public abstract bool TryAdd(
        ReadOnlySpan<byte> fragment, int count, bool isLast, Tree elements, Features features, ref ICollectionIndex? index);

    /// <summary>Returns the edits that turn one version of the auxiliary elements into another. Each leaves a valid value.</summary>
    public virtual IEnumerable<PatchEdit> EditsBetween(Tree old, Tree current) =>
        ItemDiff.OfTree(old, current, EditKind.PutAuxiliary, EditKind.RemoveAuxiliary);

    /// <summary>Applies one of these edits. Returns false if it is invalid.</summary>
    public abstract bool TryEdit(in ReceivedEdit edit, Tree elements, ref ICollectionIndex? index);
}
