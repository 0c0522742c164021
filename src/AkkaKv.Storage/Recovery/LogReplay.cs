using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>Replays records during recovery. It retains no entries, because the log may be larger than the memory.</summary>
/// <param name="header">The first segment's header.</param>
internal sealed class LogReplay(SegmentHeader header)
{
    /// <summary>The positions of the replayed entries, which end with the log's last entry.</summary>
    private readonly LogPositions _positions = new();

    public LogState Content { get; } = new(header);

    public NotableEntries Notable { get; } = new();

    /// <summary>True if every entry after the snapshot was replayed.</summary>
    public bool IsComplete => Content.Last == Content.Base.Index || _positions.Contains(Content.Base.Index.Next);

    /// <summary>Continues the replay with the next segment.</summary>
    /// <param name="header">The segment's header.</param>
    /// <param name="isNext">True if no segment was superseded between the previous one and this one.</param>
    /// <returns>False if the header contradicts the state so far.</returns>
    public bool TryContinue(in SegmentHeader header, bool isNext)
    {
        if (header == Content.CreateHeader(header.SegmentBytes, header.Previous)) return true;
        if (isNext) return false;
        try
        {
            Adopt(header);
            return header == Content.CreateHeader(header.SegmentBytes, header.Previous);
        }
        catch (InvariantException)
        {
            return false;
        }
    }

    /// <returns>False if the record is malformed or not valid at this point in the log.</returns>
    public bool TryApply(in LogRecord record, LogAddress batch)
    {
        try
        {
            return Apply(record, batch);
        }
        catch (InvariantException)
        {
            return false; // The checksum is valid, but the record contradicts earlier ones.
        }
    }

    /// <summary>Applies the truncations and snapshot changes that were recorded in superseded segments.</summary>
    private void Adopt(in SegmentHeader header)
    {
        if (header.Last < Content.Last) Truncate(header.Last.Next);
        if (header.Base != Content.Base && !(header.Base.Index <= Content.Last && Checkpoint(header.Base))) Restart(header.Base);
        Content.Adopt(header);
    }

    private bool Apply(in LogRecord record, LogAddress batch)
    {
        var content = record.Content.Span;
        switch (record.Kind)
        {
            case LogRecordKind.Append:
                return Append(record, batch);
            case LogRecordKind.Truncate when content.Length == 8:
                Truncate(new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(content)));
                return true;
            case LogRecordKind.Promise when content.Length == SegmentHeader.EpochBytes:
                Content.Promise(SegmentHeader.ReadEpoch(content));
                return true;
            case LogRecordKind.Identity when content.Length == LogRecord.IdentityBytes:
                Content.Join(new ClusterId(new Guid(content[..16])), (StoreMode)content[16]);
                return true;
            case LogRecordKind.Restart when content.Length == LogRecord.PositionBytes:
                Restart(LogRecord.ReadPosition(content));
                return true;
            case LogRecordKind.Checkpoint when content.Length == LogRecord.PositionBytes:
                return Checkpoint(LogRecord.ReadPosition(content));
            case LogRecordKind.Start when content.Length == 8:
                Content.Start(BinaryPrimitives.ReadInt64LittleEndian(content));
                return true;
            default:
                return false;
        }
    }

    private bool Append(in LogRecord record, LogAddress batch)
    {
        if (EntryCodec.TryRead(record.Content, int.MaxValue, out var entry, out var consumed) != OperationStatus.Done) return false;
        if (consumed != record.Content.Length) return false;

        Content.Append(entry!.Index, batch.Segment, batch.Offset, record.Offset);
        _positions.Add(entry.Position);
        Notable.Add(entry);
        return true;
    }

    private void Truncate(LogIndex from)
    {
        Content.Truncate(from);
        _positions.TruncateFrom(from);
        Notable.TruncateFrom(from);
    }

    private void Restart(LogPosition position)
    {
        Content.Restart(position);
        _positions.Clear();
        Notable.TruncateFrom(LogIndex.Zero);
    }

    private bool Checkpoint(LogPosition position)
    {
        Content.Checkpoint(position);
        return !_positions.Contains(position.Index) || _positions[position.Index] == position;
    }
}
