using System.Buffers.Binary;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>A collection decoded from its RDB encoding. RESTORE and import share this decoder.</summary>
/// <param name="Error">The error reply; null if the encoding is valid and within the limits.</param>
/// <param name="Work">What RESTORE charges to its budget, in list elements.</param>
internal readonly record struct DecodedCollection(string? Error, long Work = 0, Tree Elements = default, ICollectionIndex? Index = null)
{
    /// <summary>
    /// The most bytes of a set, sorted set or hash: <see cref="NameTreeBuilder"/> holds them in one array that it doubles.
    /// </summary>
    private const long NamesBytesMax = 1_000_000_000;

    /// <summary>An upper bound for the hash and the lengths that <see cref="NameTreeBuilder"/> stores with each name.</summary>
    private const int NameOverheadBytes = 16;

    /// <summary>True if a stream had records of idempotent producers (XADD IDMP), which are not stored.</summary>
    public bool DroppedProducers { get; private init; }

    /// <param name="encoding">The RDB type.</param>
    /// <param name="type">The kind of collection that <paramref name="encoding"/> stands for.</param>
    /// <param name="content">The value, without type byte and footer.</param>
    /// <param name="now">Hash fields that expire at this Unix time in milliseconds, or earlier, are left out.</param>
    public static DecodedCollection Decode(DumpType encoding, ItemType type, ReadOnlySpan<byte> content, DumpLimits limits, long now)
    {
        if (type != ItemType.Stream)
        {
            var elements = new DumpedElements(encoding, type, content, limits);
            return type == ItemType.List ? DecodeList(elements, limits) : DecodeNames(elements, type, limits, now);
        }

        var dumped = new DumpedStream(encoding, content, limits);
        var error = dumped.Read(out var stream);
        return new DecodedCollection(error, dumped.Work, stream.Elements, stream.Index) { DroppedProducers = dumped.HasProducers };
    }

    private static DecodedCollection DecodeList(DumpedElements elements, DumpLimits limits)
    {
        var list = new TreeBuilder();
        while (elements.MoveNext())
        {
            if (elements.Name.Length > limits.ValueBytesMax) return new(Errors.TooLarge);
            list.TryAdd([], elements.Name, isOrdered: false);
        }

        return new(elements.Error, Work: 0, list.Complete());
    }

    private static DecodedCollection DecodeNames(DumpedElements elements, ItemType type, DumpLimits limits, long now)
    {
        var (names, times, bytes) = (new NameTreeBuilder(), new NameTreeBuilder(), 0L);
        Span<byte> time = stackalloc byte[sizeof(long)];
        while (elements.MoveNext())
        {
            bytes += elements.Name.Length + elements.Value.Length + NameOverheadBytes;
            if (Math.Max(elements.Name.Length, elements.Value.Length) > limits.ValueBytesMax || bytes > NamesBytesMax)
                return new(Errors.TooLarge);
            if (elements.ExpireAt <= now) continue;
            names.Add(elements.Name, elements.Value);
            if (elements.ExpireAt == Item.NoExpiry) continue;
            BinaryPrimitives.WriteInt64BigEndian(time, elements.ExpireAt);
            times.Add(elements.Name, time);
        }

        if (elements.Error is not null) return new(elements.Error);
        var areUnique = names.TryComplete(out var tree) & times.TryComplete(out var members);
        if (!areUnique) return new(DumpedElements.BadFormat, elements.Work);
        return new(null, elements.Work, tree, type switch
        {
            ItemType.SortedSet => new SortedSetValue(ScoreIndex.Of(tree)).Index,
            ItemType.Hash => new HashValue(tree, ScoreIndex.Of(members), now).Index,
            _ => null,
        });
    }
}
