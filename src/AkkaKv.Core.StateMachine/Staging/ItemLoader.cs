using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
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
        Invariant.Holds(Open is null);
        if (ItemHeader.Read(ref body, x.Features) is not { } header) return "an item header is malformed";
        if (ItemValidator.FindSizeProblem(header.Key.Length, valueBytes: 0) is { } tooLong) return Describe(header, tooLong);

        // Releases without a change stream could store a key of its name.
        if (!x.Features.LoadsAnyItem && header.Key.AsSpan().SequenceEqual(ChangeLogKey.Name))
            return Describe(header, "is reserved for the change stream");
        var collection = header.Type as CollectionType;
        if (!(collection?.IsShape(header.Elements, header.Auxiliary) ?? header is { Elements: 0, Auxiliary: 0 })) return Malformed(header);
        if (header.Database == Databases.SystemDatabase && !StagedScripts.IsScriptCache(header, x.Features)) return Malformed(header);

        var keyspace = databases.Open(header.Database);
        var target = keyspace.LookupStored(header.Key, timestamp: 0, ItemAccess.Open);
        if (collection is not null)
        {
            if (target.Item is not null) keyspace.Remove(target.Item);
            Open = header;
            return Continue(ref x, body);
        }

        if (ItemValidator.FindSizeProblem(header.Key.Length, body.Length) is { } tooLarge) return Describe(header, tooLarge);
        keyspace.Write(target, body, null, x.Index, header.ExpireAt);
        return null;
    }

    /// <summary>Adds a fragment to the open collection. Returns the reason why it is invalid, or null.</summary>
    public string? Continue(ref Execution x, scoped ReadOnlySpan<byte> fragment)
    {
        var header = Open;
        Invariant.Holds(header is not null);
        var isAuxiliary = header.Elements == 0;
        var count = CountElements(fragment);
        if (count == 0 || count > (isAuxiliary ? header.Auxiliary : header.Elements)) return Malformed(header);
        x.Budget.ChargeBytes((long)count * Limits.ElementWriteBytes);
        var next = isAuxiliary ? header with { Auxiliary = header.Auxiliary - count } : header with { Elements = header.Elements - count };
        var isLast = next.Elements + next.Auxiliary == 0;

        var keyspace = databases.Open(header.Database);
        var target = keyspace.LookupForWrite(header.Key, timestamp: 0);
        var (elements, index) = target.Item is CollectionItem item ? (item.Elements, item.Index) : default;
        var type = (CollectionType)header.Type;
        if (isAuxiliary)
        {
            if (!type.Auxiliary!.TryAdd(fragment, count, isLast, elements, x.Features, ref index)) return Malformed(header);
        }
        else
        {
            if (!AreValid(header, type, fragment, x.Features)) return Malformed(header);
            var expected = elements.Count + count;
            type.Add(fragment, count, ref elements, ref index, keyspace.WriterFor(target));
            if (elements.Count != expected) return Malformed(header); // A key occurs twice.
            var allowsSequenced = x.Features.OrdersSmallCollections && header.Database != Databases.SystemDatabase;
            if (!type.AreConsistent(elements, allowsSequenced)) return Malformed(header);
        }

        keyspace.Write(target, type.Code, elements, index ?? type.Auxiliary?.Placeholder, x.Index, header.ExpireAt, isChange: true);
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

    private static bool AreValid(ItemHeader header, CollectionType type, ReadOnlySpan<byte> fragment, Features features)
    {
        while (Page.TryTake(ref fragment, out var key, out var value))
        {
            if (!type.IsElement(key, value)) return false;
            if (header.Database == Databases.SystemDatabase && !ItemValidator.IsSystemField(header.Key, key, value, features)) return false;
        }

        return true;
    }

    private static string Malformed(ItemHeader header) => Describe(header, ItemValidator.IsMalformed);

    private static string Describe(ItemHeader header, string problem) => ItemValidator.Describe(header.Database, header.Key, problem);
}
