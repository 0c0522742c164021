using System.Buffers.Binary;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>The auxiliary elements of a hash: the <see cref="NameTree"/> key of each field that expires, with its time.</summary>
internal sealed class FieldExpiryFormat : AuxiliaryFormat
{
    public override bool RefersToElements => true;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Tree? elements) =>
        value.Length == sizeof(long) && BinaryPrimitives.ReadInt64BigEndian(value) is > 0 and < Item.NoExpiry
        && (elements is null || HasField(elements.Value, key));

    public override bool TryRestore(Tree elements, Tree auxiliary, out ICollectionIndex? index)
    {
        index = null;
        for (var time = auxiliary.First; time.IsFound; time.MoveNext())
        {
            if (time.Value.Length != sizeof(long) || !HasField(elements, time.Key)) return false;
        }

        index = new FieldExpiryIndex(ScoreIndex.Of(auxiliary), elements.Count);
        return true;
    }

    public override bool TryAdd(
        ReadOnlySpan<byte> fragment, int count, bool isLast, Tree elements, Features features, ref ICollectionIndex? index)
    {
        var times = (index as FieldExpiryIndex)?.Times ?? default;
        using var edit = new ScoreIndexEdit(times, count);
        while (Page.TryTake(ref fragment, out var key, out var time))
        {
            if (!IsElement(key, time, elements)) return false;
            edit.Put(NameTree.In(key), BinaryPrimitives.ReadUInt64BigEndian(time));
        }

        var edited = edit.Complete();
        index = new FieldExpiryIndex(edited, elements.Count);
        return edited.Count == times.Count + count;
    }

    /// <summary>An expiry that is to be removed may be absent, because it has been removed with its field.</summary>
    public override bool TryEdit(in ReceivedEdit edit, Tree elements, ref ICollectionIndex? index)
    {
        var isPut = edit.Kind == EditKind.PutAuxiliary;
        if (isPut ? !IsElement(edit.Key, edit.Value, elements) : edit.Key.Length < NameTree.HashBytes) return false;
        var times = HashValue.Of(elements, index, timestamp: 0).Times;
        var field = NameTree.In(edit.Key);
        times = isPut ? times.Put(field, BinaryPrimitives.ReadUInt64BigEndian(edit.Value)) : times.Remove(field);
        index = new HashValue(elements, times, Timestamp: 0).Index;
        return true;
    }

    private static bool HasField(Tree elements, ReadOnlySpan<byte> key) =>
        NameTree.IsKey(key) && new NameMap(elements).Has(NameTree.In(key));
}
