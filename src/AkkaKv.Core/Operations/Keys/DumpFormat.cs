using System.Buffers.Binary;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Keys;

/// <summary>
/// What DUMP and RESTORE exchange with Redis and Valkey: the type (u8), the content as in their own files, the version of that format (u16)
/// and a <see cref="Crc64"/> of all that, little-endian. They write one thing in many ways, all of which are read here. What is written
/// here is the plainest form, which all their versions read.
/// </summary>
internal static class DumpFormat
{
    private const int FooterBytes = sizeof(ushort) + sizeof(ulong);

    /// <summary>Of Redis 2.6, the first that had DUMP.</summary>
    private const ushort FirstVersion = 6;

    /// <summary>Of Redis 4, the first that had scores with all their bits.</summary>
    private const ushort VersionOfScores = 8;

    /// <summary>Of Redis 7, the first that had functions, and streams that count what there was.</summary>
    public const ushort VersionOfLibraries = 10;

    /// <summary>Of Redis 7.4, the first that had fields that expire.</summary>
    private const ushort VersionWithTimes = 12;

    /// <summary>Answers what an item holds.</summary>
    public static void Write(ref Execution x, Item item)
    {
        var collection = item as CollectionItem;
        var elements = collection?.Elements ?? default;
        var (writer, version) = item.Type switch
        {
            ItemType.String => (WriteString(item.Value), FirstVersion),
            ItemType.List => (Write(ref x, DumpType.List, elements, hasNames: false), FirstVersion),
            ItemType.Set => (Write(ref x, DumpType.Set, elements, hasNames: true), FirstVersion),
            ItemType.SortedSet => (WriteScores(ref x, elements), VersionOfScores),
            ItemType.Hash => Write(ref x, HashValue.Of(elements, collection!.Index, x.ExpiryTime)),
            _ => (StreamDump.Write(ref x, StreamValue.Of(elements, collection!.Index, x.ExpiryTime)), VersionOfLibraries),
        };
        x.Reply.Bulk(writer.Complete(version));
    }

    /// <summary>What is wrong with bytes that a client sent; null when they can be restored.</summary>
    public static string? Check(ReadOnlySpan<byte> dump)
    {
        if (dump.Length < 1 + FooterBytes || !IsWhole(dump))
            return "ERR DUMP payload version or checksum are wrong";
        if (TypeOf(dump) is { } type)
        {
            if (type == ItemType.Stream) return StreamOf(dump, Limits.ValueBytesMax).Read(out _);
            var elements = ElementsOf(dump, type);
            while (elements.MoveNext())
            {
            }

            return elements.Error;
        }

        var content = ContentOf(dump);
        return dump[0] == (byte)DumpType.String && DumpedString.TryRead(ref content, out var text) && content.IsEmpty && text.IsGood()
            ? null
            : DumpedElements.BadFormat;
    }

    /// <summary>Gives a key what bytes say that were checked. Returns what is wrong all the same; null when nothing is.</summary>
    public static string? Restore(ref Execution x, scoped in Target target, scoped ReadOnlySpan<byte> dump, long expireAt)
    {
        if (TypeOf(dump) is not { } type)
        {
            var content = ContentOf(dump);
            if (!DumpedString.TryRead(ref content, out var text) || text.Length > x.ValueBytesMax) return Errors.TooLarge;
            Invariant.Holds(text.TryOpen(out var value));
            x.Write(target, value, expireAt);
            return null;
        }

        return type switch
        {
            ItemType.List => RestoreList(ref x, target, ElementsOf(dump, type), expireAt),
            ItemType.Stream => RestoreStream(ref x, target, StreamOf(dump, x.ValueBytesMax), expireAt),
            _ => RestoreNames(ref x, target, ElementsOf(dump, type), type, expireAt),
        };
    }

    /// <summary>True for bytes that are as they were written.</summary>
    public static bool IsWhole(ReadOnlySpan<byte> dump) =>
        dump.Length >= FooterBytes && Crc64.Compute(dump[..^8]) == BinaryPrimitives.ReadUInt64LittleEndian(dump[^8..]);

    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> dump, bool hasType = true) => dump[(hasType ? 1 : 0)..^FooterBytes];

    private static DumpWriter NewWriter(DumpType type)
    {
        var writer = new DumpWriter();
        writer.Type(type);
        return writer;
    }

    /// <summary>The type of collection; null for a string, and for what is nothing.</summary>
    private static ItemType? TypeOf(ReadOnlySpan<byte> dump) =>
        ((DumpType)dump[0]).CollectionOf(BinaryPrimitives.ReadUInt16LittleEndian(dump[^FooterBytes..]));

    private static DumpedElements ElementsOf(ReadOnlySpan<byte> dump, ItemType type) => new((DumpType)dump[0], type, ContentOf(dump));

    private static DumpedStream StreamOf(ReadOnlySpan<byte> dump, int entryBytesMax) =>
        new((DumpType)dump[0], ContentOf(dump), entryBytesMax);

    private static DumpWriter WriteString(ReadOnlySpan<byte> value)
    {
        var writer = NewWriter(DumpType.String);
        writer.Text(value);
        return writer;
    }

    private static DumpWriter Write(ref Execution x, DumpType type, Tree elements, bool hasNames)
    {
        var writer = NewWriter(type);
        writer.Number(elements.Count);
        for (var place = elements.First; place.IsFound && !x.IsTooMuch(writer.Length); place.MoveNext())
            writer.Text(hasNames ? Names.At(place) : place.Value);
        return writer;
    }

    private static DumpWriter WriteScores(ref Execution x, Tree scores)
    {
        var writer = NewWriter(DumpType.SortedSet);
        writer.Number(scores.Count);
        for (var place = scores.First; place.IsFound && !x.IsTooMuch(writer.Length); place.MoveNext())
        {
            writer.Text(Names.At(place));
            writer.Int64(BitConverter.DoubleToInt64Bits(SortedSetValue.ScoreOfElement(place)));
        }

        return writer;
    }

    private static (DumpWriter Writer, ushort Version) Write(ref Execution x, HashValue hash)
    {
        var first = hash.Times.IsEmpty ? default : hash.Times.From((ulong)hash.Stamp + 1);
        var hasTimes = first.IsFound;
        var soonest = hasTimes ? (long)Ranking.NumberAt(first) : 0;
        var writer = NewWriter(hasTimes ? DumpType.TimesAndHash : DumpType.Hash);
        if (hasTimes) writer.Int64(soonest);
        writer.Number(hash.Count);
        for (var fields = hash.Walk(); fields.IsFound && !x.IsTooMuch(writer.Length); fields.MoveNext())
        {
            if (hasTimes) writer.Number(hash.ExpiryOf(Names.At(fields.Field)) is < Item.NoExpiry and var time ? time - soonest + 1 : 0);
            writer.Text(Names.At(fields.Field));
            writer.Text(fields.Field.Value);
        }

        return (writer, hasTimes ? VersionWithTimes : FirstVersion);
    }

    private static string? RestoreList(ref Execution x, scoped in Target target, scoped DumpedElements elements, long expireAt)
    {
        var list = new TreeBuilder();
        while (elements.MoveNext())
        {
            if (elements.Name.Length > x.ValueBytesMax) return Errors.TooLarge;
            list.TryAdd([], elements.Name, isOrdered: false);
        }

        x.Replace(target, new ListValue(list.Complete()), expireAt);
        return null;
    }

    private static string? RestoreStream(ref Execution x, scoped in Target target, scoped DumpedStream dumped, long expireAt)
    {
        var error = dumped.Read(out var stream);
        x.Visit(dumped.Work);
        if (error is null) x.Replace(target, stream, expireAt);
        return error;
    }

    private static string? RestoreNames(
        ref Execution x, scoped in Target target, scoped DumpedElements elements, ItemType type, long expireAt)
    {
        var (names, times) = (new NamesBuilder(), new NamesBuilder());
        Span<byte> time = stackalloc byte[sizeof(long)];
        while (elements.MoveNext())
        {
            if (Math.Max(elements.Name.Length, elements.Value.Length) > x.ValueBytesMax) return Errors.TooLarge;
            if (elements.ExpireAt <= x.ExpiryTime) continue;
            names.Add(elements.Name, elements.Value);
            if (elements.ExpireAt == Item.NoExpiry) continue;
            BinaryPrimitives.WriteInt64BigEndian(time, elements.ExpireAt);
            times.Add(elements.Name, time);
        }

        x.Visit(elements.Work);
        if (!names.TryComplete(out var tree) || !times.TryComplete(out var members)) return DumpedElements.BadFormat; // A name comes twice.
        if (type == ItemType.Set) x.Replace(target, new SetValue(tree), expireAt);
        else if (type == ItemType.SortedSet) x.Replace(target, new SortedSetValue(Ranking.Of(tree)), expireAt);
        else x.Replace(target, new HashValue(tree, Ranking.Of(members), x.ExpiryTime), expireAt);
        return null;
    }
}
