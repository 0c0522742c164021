using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage.Wal;

/// <summary>The kind of a record on disk. The numeric values are part of the format.</summary>
internal enum LogRecordKind : byte
{
    /// <summary>The first record of a segment. Content: a <see cref="SegmentHeader"/>.</summary>
    Header = 1,

    /// <summary>Appends an entry. Content: the entry as encoded by <c>EntryCodec</c>.</summary>
    Append = 2,

    /// <summary>Truncates the log. Content: the first index to remove, i64.</summary>
    Truncate = 3,

    /// <summary>Records a promise. Content: the epoch, 17 bytes.</summary>
    Promise = 4,

    /// <summary>Records the cluster. Content: the cluster id, 16 bytes, and the mode, 1 byte.</summary>
    Identity = 5,

    /// <summary>Replaces the log with an installed snapshot. Content: the snapshot's last epoch and index, 25 bytes.</summary>
    Restart = 6,

    /// <summary>
    /// Makes a local snapshot current, so recovery no longer needs the entries it covers. Content: its last epoch and index, 25 bytes.
    /// </summary>
    Checkpoint = 7,

    /// <summary>Records that the storage was opened. Content: the incarnation, i64.</summary>
    Start = 8,
}

/// <summary>A record that has been read and verified.</summary>
/// <param name="Kind">The record's kind.</param>
/// <param name="Offset">The record's offset in its segment.</param>
/// <param name="Content">The content, valid only as long as the batch payload it was read from.</param>
internal readonly record struct LogRecord(LogRecordKind Kind, long Offset, ReadOnlyMemory<byte> Content)
{
    public const int IdentityBytes = 17;
    public const int PositionBytes = SegmentHeader.EpochBytes + 8;

    /// <summary>Returns the length of a record's content on disk.</summary>
    public static int ContentBytes(in DurableRecord record) => record.Kind switch
    {
        DurableRecordKind.Append => record.Entry!.EncodedLength,
        DurableRecordKind.Truncate => 8,
        DurableRecordKind.Promise => SegmentHeader.EpochBytes,
        DurableRecordKind.Identity => IdentityBytes,
        DurableRecordKind.Restart => PositionBytes,
        _ => throw new InvariantException($"unknown durable record {record.Kind}"),
    };

    /// <summary>Writes a record's content.</summary>
    /// <returns>The record's kind on disk.</returns>
    public static LogRecordKind WriteContent(in DurableRecord record, Span<byte> content)
    {
        switch (record.Kind)
        {
            case DurableRecordKind.Append:
                EntryCodec.Write(record.Entry!, content);
                return LogRecordKind.Append;
            case DurableRecordKind.Truncate:
                BinaryPrimitives.WriteInt64LittleEndian(content, record.From.Value);
                return LogRecordKind.Truncate;
            case DurableRecordKind.Promise:
                SegmentHeader.WriteEpoch(record.Promised, content);
                return LogRecordKind.Promise;
            case DurableRecordKind.Identity:
                record.ClusterId.Value.TryWriteBytes(content);
                content[16] = (byte)record.Mode;
                return LogRecordKind.Identity;
            case DurableRecordKind.Restart:
                WritePosition(record.Base, content);
                return LogRecordKind.Restart;
            default:
                throw new InvariantException($"unknown durable record {record.Kind}");
        }
    }

    public static void WritePosition(LogPosition position, Span<byte> content)
    {
        SegmentHeader.WriteEpoch(position.Epoch, content);
        BinaryPrimitives.WriteInt64LittleEndian(content[SegmentHeader.EpochBytes..], position.Index.Value);
    }

    public static LogPosition ReadPosition(ReadOnlySpan<byte> content) =>
        new(SegmentHeader.ReadEpoch(content), new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(content[SegmentHeader.EpochBytes..])));
}
