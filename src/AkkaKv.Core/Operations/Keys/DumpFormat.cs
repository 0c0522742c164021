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
    public static string? Check(ReadOnlySpan<byte> dump, int level = FeatureLevel.Current)
    {
        if (dump.Length < 1 + FooterBytes || !IsWhole(dump))
            return "ERR DUMP payload version or checksum are wrong";
        if (TypeOf(dump) is { } type)
        {
            var rules = DumpRules.Restore(level, Limits.ValueBytesMax);
            if (type == ItemType.Stream) return new DumpedStream((DumpType)dump[0], ContentOf(dump), rules).Read(out _);
            var elements = new DumpedElements((DumpType)dump[0], type, ContentOf(dump), rules);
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

        var rules = DumpRules.Restore(x.RulesLevel, x.ValueBytesMax);
        var decoded = DecodedCollection.Decode((DumpType)dump[0], type, ContentOf(dump), rules, x.ExpiryTime);
        x.Visit(decoded.Work);
        if (decoded.Error is not null) return decoded.Error;
        var (elements, index) = (decoded.Elements, decoded.Index);
        if (type == ItemType.List) x.Replace(target, ListValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.Set) x.Replace(target, SetValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.SortedSet) x.Replace(target, SortedSetValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.Hash) x.Replace(target, HashValue.Of(elements, index, x.ExpiryTime), expireAt);
        else x.Replace(target, StreamValue.Of(elements, index, x.ExpiryTime), expireAt);
        return null;
    }

    /// <summary>True for bytes that are as they were written.</summary>
    public static bool IsWhole(ReadOnlySpan<byte> dump) =>
        dump.Length >= FooterBytes && Crc64.Compute(dump[..^8]) == BinaryPrimitives.ReadUInt64LittleEndian(dump[^8..]);

    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> dump, bool hasType = true) => dump[(hasType ? 1 : 0)..^FooterBytes];

    public static ushort VersionOf(ReadOnlySpan<byte> dump) => BinaryPrimitives.ReadUInt16LittleEndian(dump[^FooterBytes..]);

    private static DumpWriter NewWriter(DumpType type)
    {
        var writer = new DumpWriter();
        writer.Type(type);
        return writer;
    }

    /// <summary>The type of collection; null for a string, and for what is nothing.</summary>
    private static ItemType? TypeOf(ReadOnlySpan<byte> dump) => ((DumpType)dump[0]).CollectionOf(VersionOf(dump));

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
}
