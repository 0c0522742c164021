using System.Buffers.Binary;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.DataTypes;

/// <summary>A type whose elements are a <see cref="NameTree"/> or a <see cref="NameMap"/>: a set, a sorted set or a hash.</summary>
internal abstract class NameTreeType(ItemType code, string name, KeyEvents events, params (string Name, Categories Category)[] groups)
    : CollectionType(code, name, events, groups)
{
    /// <summary>The most elements that OBJECT ENCODING inspects, so that the command stays cheap under any threshold.</summary>
    public const int InspectedMax = 512;

    /// <summary>The most bytes of a decoded value: <see cref="NameTreeBuilder"/> holds them in one array that it doubles.</summary>
    private const long DecodedBytesMax = 1_000_000_000;

    /// <summary>An upper bound for the hash and the lengths that <see cref="NameTreeBuilder"/> stores with each name.</summary>
    private const int NameOverheadBytes = 16;

    /// <summary>Returns true for a name that is preceded by its hash, or by a sequence number if the type has them.</summary>
    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        (SequencedMax > 0 && NameMap.HasSequenceNumber(key)) || NameTree.IsKey(key);

    public sealed override string? Check(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits) =>
        new DumpedElements(encoding, Code, content, limits).Check();

    public sealed override DecodedCollection Decode(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits, long now)
    {
        var elements = new DumpedElements(encoding, Code, content, limits);
        var names = new NameTreeBuilder();
        var times = new NameTreeBuilder();
        var bytes = 0L;
        Span<byte> time = stackalloc byte[sizeof(long)];
        while (elements.MoveNext())
        {
            bytes += elements.Name.Length + elements.Value.Length + NameOverheadBytes;
            if (Math.Max(elements.Name.Length, elements.Value.Length) > limits.ValueBytesMax || bytes > DecodedBytesMax)
                return new(Errors.TooLarge);
            if (elements.ExpireAt <= now) continue;
            names.Add(elements.Name, elements.Value);
            if (elements.ExpireAt == Item.NoExpiry) continue;
            BinaryPrimitives.WriteInt64BigEndian(time, elements.ExpireAt);
            times.Add(elements.Name, time);
        }

        if (elements.Error is not null) return new(elements.Error);
        var areUnique = names.TryComplete(out var tree) & times.TryComplete(out var expiries);
        if (areUnique && limits.Features.OrdersSmallCollections) tree = names.ToSequenced(SequencedMax) ?? tree;
        return areUnique && TryRestoreIndex(tree, expiries, buildsIndex: true, out var index)
            ? new(null, elements.Work, tree, index)
            : new(DumpedElements.BadFormat, elements.Work);
    }

    /// <summary>Returns true if Redis would store the elements in a listpack.</summary>
    protected static bool FitsListPack(Tree elements, long countMax, long bytesMax, bool hasValues = false)
    {
        if (elements.Count > countMax) return false;
        var cursor = elements.First;
        for (var i = 0; i < InspectedMax && cursor.IsFound; i++, cursor.MoveNext())
        {
            if (NameTree.At(cursor).Length > bytesMax || (hasValues && cursor.Value.Length > bytesMax)) return false;
        }

        return true;
    }
}
