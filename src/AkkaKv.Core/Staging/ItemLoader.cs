using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Builds the items of a staging area, one fragment at a time, so that no entry takes long whatever the size of a collection. A collection
/// that is still incomplete is an ordinary item, which lets snapshots store it. The bytes come from a client: every element is validated.
/// </summary>
internal sealed class ItemLoader(Databases databases)
{
    /// <summary>The collection whose elements are still arriving, with the numbers that are missing; null between items.</summary>
    public ItemHeader? Open { get; set; }

    /// <summary>Applies an <see cref="RecordKind.Item"/> record. Returns the reason why it is invalid, or null.</summary>
    public string? Begin(ref Execution x, scoped ReadOnlySpan<byte> body)
    {
        if (ItemHeader.Read(ref body) is not { } header) return "an item header is malformed";
        if (ItemValidator.FindSizeProblem(header.Key.Length, valueBytes: 0) is { } tooLong) return Describe(header, tooLong);

        // Releases without a change stream could store a key of its name.
        if (!x.Rules.LoadsAnyItem && header.Key.AsSpan().SequenceEqual(ChangeLog.Name))
            return Describe(header, "is reserved for the change stream");
        if (!ItemValidator.IsShape(header.Type, header.Elements, header.Auxiliary)) return Malformed(header);
        if (header.Database == Databases.ScriptDatabase && !StagedScripts.IsScriptCache(header, x.Rules)) return Malformed(header);

        var store = databases.Open(header.Database);
        var target = store.LookupForWrite(header.Key, timestamp: 0);
        if (header.Type != ItemType.String)
        {
            if (target.Item is not null) store.Remove(target.Item);
            Open = header;
            return Continue(ref x, body);
        }

        if (ItemValidator.FindSizeProblem(header.Key.Length, body.Length) is { } tooLarge) return Describe(header, tooLarge);
        store.Write(target, body, null, x.Index, header.ExpireAt);
        return null;
    }

    /// <summary>Adds a fragment to the open collection. Returns the reason why it is invalid, or null.</summary>
    public string? Continue(ref Execution x, scoped ReadOnlySpan<byte> fragment)
    {
        var header = Open!;
        var isAuxiliary = header.Elements == 0;
        var count = CountElements(fragment);
        if (count == 0 || count > (isAuxiliary ? header.Auxiliary : header.Elements)) return Malformed(header);
        x.ChargeBytes((long)count * Limits.ElementWriteBytes);
        var next = isAuxiliary ? header with { Auxiliary = header.Auxiliary - count } : header with { Elements = header.Elements - count };
        var isLast = next.Elements + next.Auxiliary == 0;

        var store = databases.Open(header.Database);
        var target = store.LookupForWrite(header.Key, timestamp: 0);
        var (elements, index) = target.Item is CollectionItem item ? (item.Elements, item.Index) : default;
        var isValid = (header.Type, isAuxiliary) switch
        {
            (ItemType.List, _) => TryAddToList(fragment, ref elements, store.WriterFor(target)),
            (ItemType.SortedSet, _) => TryAddScores(fragment, count, ref elements, ref index, store.WriterFor(target)),
            (ItemType.Hash, true) => TryAddFieldExpiries(fragment, count, elements, ref index),
            (ItemType.Stream, true) => StagedStream.TryAddMetadata(fragment, count, isLast, x.Rules, ref index),
            _ => TryAddElements(header, fragment, count, x.Rules, ref elements),
        };
        if (!isValid) return Malformed(header);

        if (header.Type == ItemType.Stream) index ??= StagedStream.Placeholder;
        store.Write(target, header.Type, elements, index, x.Index, header.ExpireAt, isChange: true);
        Open = isLast ? null : next;
        return null;
    }

    /// <summary>Returns the number of elements in a fragment; 0 if it is malformed or too large.</summary>
    private static int CountElements(ReadOnlySpan<byte> fragment)
    {
        var count = 0;
        while (!fragment.IsEmpty)
        {
            if (!Page.TryTake(ref fragment, out _, out _) || ++count > RecordFormat.FragmentElementsMax) return 0;
        }

        return count;
    }

    private static bool TryAddToList(ReadOnlySpan<byte> fragment, ref Tree elements, TreeWriter writer)
    {
        var list = new ListValue(elements);
        while (Page.TryTake(ref fragment, out var key, out var value))
        {
            if (!ItemValidator.IsElement(ItemType.List, key, value)) return false;
            list = list.Push(value, isLeft: false, writer);
        }

        elements = list.Elements;
        return true;
    }

    /// <summary>Adds fields of a hash, members of a set or entries of a stream.</summary>
    private static bool TryAddElements(ItemHeader header, ReadOnlySpan<byte> fragment, int count, Rules rules, ref Tree elements)
    {
        using var edit = new TreeEdit(count);
        while (Page.TryTake(ref fragment, out var key, out var value))
        {
            if (!ItemValidator.IsElement(header.Type, key, value)) return false;
            if (header.Database == Databases.ScriptDatabase && !ItemValidator.IsScriptField(header.Key, key, value, rules)) return false;
            edit.Put(key, value);
        }

        var expected = elements.Count + count;
        elements = edit.ApplyTo(elements);
        return elements.Count == expected;
    }

    /// <summary>
    /// Adds members in place. They arrive in hash order, so a batch edit would copy one page of the score index for nearly every member.
    /// </summary>
    private static bool TryAddScores(
        ReadOnlySpan<byte> fragment, int count, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        var scoreIndex = SortedSetValue.Of(elements, index, timestamp: 0).ScoreIndex;
        var expected = scoreIndex.Count + count;
        while (Page.TryTake(ref fragment, out var key, out var score))
        {
            if (!ItemValidator.IsElement(ItemType.SortedSet, key, score)) return false;
            scoreIndex = scoreIndex.Put(NameTree.In(key), BinaryPrimitives.ReadUInt64BigEndian(score), writer);
        }

        var set = new SortedSetValue(scoreIndex);
        (elements, index) = (set.Elements, set.Index);
        return scoreIndex.Count == expected;
    }

    private static bool TryAddFieldExpiries(ReadOnlySpan<byte> fragment, int count, Tree fields, ref ICollectionIndex? index)
    {
        var times = (index as FieldExpiryIndex)?.Times ?? default;
        using var edit = new ScoreIndexEdit(times, count);
        while (Page.TryTake(ref fragment, out var key, out var time))
        {
            if (!ItemValidator.IsFieldExpiry(fields, key, time)) return false;
            edit.Put(NameTree.In(key), BinaryPrimitives.ReadUInt64BigEndian(time));
        }

        var edited = edit.Complete();
        index = new FieldExpiryIndex(edited, fields.Count);
        return edited.Count == times.Count + count;
    }

    private static string Malformed(ItemHeader header) => Describe(header, ItemValidator.IsMalformed);

    private static string Describe(ItemHeader header, string problem) => ItemValidator.Describe(header.Database, header.Key, problem);
}
