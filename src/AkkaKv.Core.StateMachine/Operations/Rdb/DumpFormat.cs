using System.Buffers.Binary;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// The payload of DUMP and RESTORE, compatible with Redis and Valkey: the type (u8), the value in RDB encoding, the RDB version (u16) and a
/// CRC-64 of the preceding bytes, little-endian. RESTORE reads the compact encodings as well. DUMP writes the simplest encoding of each
/// type, which the most versions can read.
/// </summary>
internal static class DumpFormat
{
    private const int FooterBytes = sizeof(ushort) + sizeof(ulong);

    /// <summary>Replies with the serialized value of an item.</summary>
    public static void Write(ref Execution x, Item item)
    {
        // The payload is a little shorter than the stored value. The reply refers to it, and so needs only one more copy.
        var (writer, bytes) = (new DumpWriter(), item.SnapshotBytes + (item.SnapshotBytes / 16));
        if (!x.Budget.TryFit(bytes) || !x.Budget.TryAdmitReply(bytes)) return;
        if (!x.Budget.WouldExceed(bytes)) writer.Reserve((int)Math.Min(bytes, Limits.CommandMemoryBytesMax));
        var version = DataTypeTable.Of(item).Dump(ref x, item, writer);
        if (x.Budget.IsRefused) return;
        writer.Complete(version);
        x.Reply.Bulk(writer.WrittenMemory);
    }

    /// <summary>
    /// Validates a payload sent by a client, and returns the error reply or null. From level 3, a collection is validated only as far as
    /// <see cref="DumpLimits.Check"/> allows; <see cref="Restore"/> reports errors in the rest.
    /// </summary>
    public static string? Check(ReadOnlySpan<byte> dump, Features features)
    {
        if (dump.Length < 1 + FooterBytes || !HasValidChecksum(dump))
            return "ERR DUMP payload version or checksum are wrong";
        if (TypeOf(dump, features) is CollectionType type)
        {
            var valueBytesMax = features.LoadsAnyItem ? Limits.UploadedValueBytesMax : Limits.ValueBytesMax;
            if (features.ChargesTemporaryMemory && dump.Length > DumpLimits.CheckedBytesMax) return null;
            var error = type.Check((DumpType)dump[0], ContentOf(dump), DumpLimits.Check(features, valueBytesMax, dump.Length));
            return error == LegacyErrors.TooMuchWork && features.HasLargeCommands ? null : error;
        }

        var content = ContentOf(dump);
        return dump[0] == (byte)DumpType.String && DumpedString.TryRead(ref content, out var text, features) && content.IsEmpty
            && text.IsValid()
            ? null
            : DumpedElements.BadFormat;
    }

    /// <summary>Stores the value of a validated payload. Returns the error reply, or null after success or a refusal.</summary>
    public static string? Restore(ref Execution x, scoped in WriteTarget target, scoped ReadOnlySpan<byte> dump, long expireAt)
    {
        if (TypeOf(dump, x.Features) is not CollectionType type)
        {
            var content = ContentOf(dump);
            if (!DumpedString.TryRead(ref content, out var text, x.Features) || text.Length > x.ValueBytesMax) return Errors.TooLarge;
            if (x.Features.LoadsAnyItem && text.IsCompressed && !x.Budget.TryAdmit(elements: 0, text.Length)) return null;
            if (!x.Budget.TryFit((text.IsCompressed ? 2L : 1) * text.Length)) return null;
            Invariant.Holds(text.TryOpen(out var value));
            x.Write(target, value, expireAt);
            return null;
        }

        if (!x.Budget.TryHold(DumpLimits.Overhead * (long)dump.Length)) return null;
        var limits = DumpLimits.Restore(x);
        var decoded = type.Decode((DumpType)dump[0], ContentOf(dump), limits, x.ExpiryTime);
        x.Budget.ChargeElements(Math.Max(decoded.Work, limits.Meter?.Work ?? 0));
        if (decoded.Error == LegacyErrors.TooMuchWork && x.Features.HasLargeCommands)
        {
            if (limits.WorkMax < x.Budget.Scaled(Limits.RestoredElementsMax)) x.Budget.RefuseForMemory();
            else x.Budget.RefuseAsTooLarge();
            return null;
        }

        if (decoded.Error is not null) return decoded.Error;
        if (!x.MayGrow(target.Item, decoded.Elements.Bytes + (decoded.Index?.MemoryBytes ?? 0))) return MemoryErrors.HardLimit;
        x.Replace(target, type.Code, decoded.Elements, decoded.Index, isEmpty: decoded.Elements.IsEmpty && !type.MayBeEmpty, expireAt);
        return null;
    }

    /// <summary>Returns true if the payload's checksum matches.</summary>
    public static bool HasValidChecksum(ReadOnlySpan<byte> dump) =>
        dump.Length >= FooterBytes && Crc64.Compute(dump[..^8]) == BinaryPrimitives.ReadUInt64LittleEndian(dump[^8..]);

    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> dump, bool hasType = true) => dump[(hasType ? 1 : 0)..^FooterBytes];

    public static ushort VersionOf(ReadOnlySpan<byte> dump) => BinaryPrimitives.ReadUInt16LittleEndian(dump[^FooterBytes..]);

    /// <summary>Returns the type of a payload; null if it is unknown at a feature level.</summary>
    public static DataType? TypeOf(ReadOnlySpan<byte> dump, Features features) =>
        DataTypeTable.Find((DumpType)dump[0], VersionOf(dump), ContentOf(dump), features);
}
