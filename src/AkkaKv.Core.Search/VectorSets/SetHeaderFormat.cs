using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>The auxiliary elements of a vector set, see <see cref="SetHeader"/>. Any combination of valid ones is valid.</summary>
internal sealed class SetHeaderFormat : AuxiliaryFormat
{
    public override bool RefersToElements => false;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Tree? elements) => SetHeader.IsElement(key, value);

    public override bool TryRestore(Tree elements, Tree auxiliary, out ICollectionIndex? index)
    {
        var isValid = auxiliary.First is var first && SetHeader.IsElement(first.Key, first.Value);
        index = isValid ? SetHeader.Of(auxiliary).For(elements) : null;
        return isValid;
    }

    public override bool TryAdd(
        ReadOnlySpan<byte> fragment, int count, bool isLast, Tree elements, Features features, ref ICollectionIndex? index)
    {
        var auxiliary = index?.AuxiliaryElements ?? default;
        var expected = auxiliary.Count + count;
        while (Page.TryTake(ref fragment, out var key, out var value))
        {
            if (!SetHeader.IsElement(key, value)) return false;
            auxiliary = auxiliary.Put(key, value, writer: null);
        }

        index = SetHeader.Of(auxiliary).For(elements);
        return auxiliary.Count == expected;
    }

    public override bool TryEdit(in ReceivedEdit edit, Tree elements, ref ICollectionIndex? index)
    {
        var (auxiliary, isPut) = (index?.AuxiliaryElements ?? default, edit.Kind == EditKind.PutAuxiliary);
        if (isPut ? !SetHeader.IsElement(edit.Key, edit.Value) : !auxiliary.TryGet(edit.Key, out _)) return false;
        index = SetHeader.Of(isPut ? auxiliary.Put(edit.Key, edit.Value, writer: null) : auxiliary.Remove(edit.Key, writer: null))
            .For(elements);
        return true;
    }
}
