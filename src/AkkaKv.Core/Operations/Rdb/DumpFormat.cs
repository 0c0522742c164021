using System.Buffers.Binary;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// The payload of DUMP and RESTORE, compatible with Redis and Valkey: the type (u8), the value in RDB encoding, the RDB version (u16) and a
/// CRC-64 of the preceding bytes, little-endian. RESTORE reads the compact encodings as well. DUMP writes the simplest encoding of each
/// type, which the most versions can read.
/// </summary>
internal static class DumpFormat
{
    private const int FooterBytes = sizeof(ushort) + sizeof(ulong);

    /// <summary>The RDB version of Redis 2.6, which introduced DUMP.</summary>
    private const ushort FirstVersion = 6;

    /// <summary>The RDB version of Redis 4, which introduced binary scores.</summary>
    private const ushort VersionOfScores = 8;

    /// <summary>The RDB version of Redis 7, which introduced functions and the streams' entries-added counter.</summary>
    public const ushort VersionOfLibraries = 10;

    /// <summary>The RDB version of Redis 7.4, which introduced hash field expiry.</summary>
    private const ushort VersionOfFieldExpiry = 12;

    /// <summary>Replies with the serialized value of an item.</summary>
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

    /// <summary>
    /// Validates a payload sent by a client, and returns the error reply or null. From level 3, a collection is validated only as far as
    /// an ordinary command may decode it; <see cref="Restore"/> reports errors in the rest.
    /// </summary>
    public static string? Check(ReadOnlySpan<byte> dump, Rules rules)
    {
        if (dump.Length < 1 + FooterBytes || !HasValidChecksum(dump))
            return "ERR DUMP payload version or checksum are wrong";
        if (TypeOf(dump) is { } type)
        {
            var valueBytesMax = rules.LoadsAnyItem ? Limits.UploadedValueBytesMax : Limits.ValueBytesMax;
            var error = CheckCollection(dump, type, DumpLimits.Restore(rules, valueBytesMax));
            return error == Errors.TooMuchWork && rules.HasLargeCommands ? null : error;
        }

        var content = ContentOf(dump);
        return dump[0] == (byte)DumpType.String && DumpedString.TryRead(ref content, out var text, rules) && content.IsEmpty
            && text.IsValid()
            ? null
            : DumpedElements.BadFormat;
    }

    /// <summary>Stores the value of a validated payload. Returns the error reply, or null after success or a refusal.</summary>
    public static string? Restore(ref Execution x, scoped in WriteTarget target, scoped ReadOnlySpan<byte> dump, long expireAt)
    {
        if (TypeOf(dump) is not { } type)
        {
            var content = ContentOf(dump);
            if (!DumpedString.TryRead(ref content, out var text, x.Rules) || text.Length > x.ValueBytesMax) return Errors.TooLarge;
            if (x.Rules.LoadsAnyItem && text.IsCompressed && !x.TryAdmit(elements: 0, text.Length)) return null;
            Invariant.Holds(text.TryOpen(out var value));
            x.Write(target, value, expireAt);
            return null;
        }

        var limits = DumpLimits.Restore(x);
        var decoded = DecodedCollection.Decode((DumpType)dump[0], type, ContentOf(dump), limits, x.ExpiryTime);
        x.ChargeElements(decoded.Work);
        if (decoded.Error == Errors.TooMuchWork && x.Rules.HasLargeCommands)
        {
            if (limits.WorkMax < x.Scaled(Limits.RestoredElementsMax)) x.RefuseForMemory();
            else x.RefuseAsTooLarge();
            return null;
        }

        if (decoded.Error is not null) return decoded.Error;
        var (elements, index) = (decoded.Elements, decoded.Index);
        if (type == ItemType.List) x.Replace(target, ListValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.Set) x.Replace(target, SetValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.SortedSet) x.Replace(target, SortedSetValue.Of(elements, index, x.ExpiryTime), expireAt);
        else if (type == ItemType.Hash) x.Replace(target, HashValue.Of(elements, index, x.ExpiryTime), expireAt);
        else x.Replace(target, StreamValue.Of(elements, index, x.ExpiryTime), expireAt);
        return null;
    }

    /// <summary>Returns true if the payload's checksum matches.</summary>
    public static bool HasValidChecksum(ReadOnlySpan<byte> dump) =>
        dump.Length >= FooterBytes && Crc64.Compute(dump[..^8]) == BinaryPrimitives.ReadUInt64LittleEndian(dump[^8..]);

    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> dump, bool hasType = true) => dump[(hasType ? 1 : 0)..^FooterBytes];

    public static ushort VersionOf(ReadOnlySpan<byte> dump) => BinaryPrimitives.ReadUInt16LittleEndian(dump[^FooterBytes..]);

    private static string? CheckCollection(ReadOnlySpan<byte> dump, ItemType type, DumpLimits limits)
    {
        if (type == ItemType.Stream) return new DumpedStream((DumpType)dump[0], ContentOf(dump), limits).Read(out _);
        var elements = new DumpedElements((DumpType)dump[0], type, ContentOf(dump), limits);
        while (elements.MoveNext())
        {
        }

        return elements.Error;
    }

    private static DumpWriter NewWriter(DumpType type)
    {
        var writer = new DumpWriter();
        writer.WriteType(type);
        return writer;
    }

    /// <summary>Returns the collection type of a payload, or null for a string or an unknown type.</summary>
    private static ItemType? TypeOf(ReadOnlySpan<byte> dump) => ((DumpType)dump[0]).CollectionOf(VersionOf(dump));

    private static DumpWriter WriteString(ReadOnlySpan<byte> value)
    {
        var writer = NewWriter(DumpType.String);
        writer.WriteString(value);
        return writer;
    }

    private static DumpWriter Write(ref Execution x, DumpType type, Tree elements, bool hasNames)
    {
        var writer = NewWriter(type);
        writer.WriteNumber(elements.Count);
        for (var cursor = elements.First; cursor.IsFound && !x.WouldExceedBudget(writer.Length); cursor.MoveNext())
            writer.WriteString(hasNames ? NameTree.At(cursor) : cursor.Value);
        return writer;
    }

    private static DumpWriter WriteScores(ref Execution x, Tree scores)
    {
        var writer = NewWriter(DumpType.SortedSet);
        writer.WriteNumber(scores.Count);
        for (var cursor = scores.First; cursor.IsFound && !x.WouldExceedBudget(writer.Length); cursor.MoveNext())
        {
            writer.WriteString(NameTree.At(cursor));
            writer.WriteInt64(BitConverter.DoubleToInt64Bits(SortedSetValue.ScoreOfElement(cursor)));
        }

        return writer;
    }

    private static (DumpWriter Writer, ushort Version) Write(ref Execution x, HashValue hash)
    {
        var first = hash.Times.IsEmpty ? default : hash.Times.From((ulong)hash.Timestamp + 1);
        var hasTimes = first.IsFound;
        var earliest = hasTimes ? (long)ScoreIndex.NumberAt(first) : 0;
        var writer = NewWriter(hasTimes ? DumpType.TimesAndHash : DumpType.Hash);
        if (hasTimes) writer.WriteInt64(earliest);
        writer.WriteNumber(hash.Count);
        for (var fields = hash.EnumerateFields(); fields.IsFound && !x.WouldExceedBudget(writer.Length); fields.MoveNext())
        {
            if (hasTimes)
            {
                writer.WriteNumber(hash.ExpiryOf(NameTree.At(fields.Field)) is < Item.NoExpiry and var time ? time - earliest + 1 : 0);
            }

            writer.WriteString(NameTree.At(fields.Field));
            writer.WriteString(fields.Field.Value);
        }

        return (writer, hasTimes ? VersionOfFieldExpiry : FirstVersion);
    }
}
