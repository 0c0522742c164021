using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Storage;

/// <summary>Adds up the records of a log that is being recovered, and keeps the entries that are still wanted.</summary>
/// <param name="header">Of the first segment.</param>
/// <param name="skipThrough">
/// Entries up to here are not kept. What comes out holds only if the base is there at the end, see <see cref="IsComplete"/>.
/// </param>
internal sealed class LogReplay(SegmentHeader header, LogIndex skipThrough)
{
    private LogPosition _lastSkipped;
    private bool _isUncertain;

    public LogState Content { get; } = new(header);

    /// <summary>Entries that follow each other and end with the last one.</summary>
    public List<Entry> Entries { get; } = [];

    /// <summary>All entries after the base are here.</summary>
    public bool IsComplete => Entries.Count == Content.Last - Content.Base.Index && !_isUncertain;

    /// <summary>Goes on with the next segment.</summary>
    /// <param name="header">Its head.</param>
    /// <param name="isNext">No segment was given up between the one before and this one.</param>
    /// <returns>False when the head contradicts what came before.</returns>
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

    /// <returns>False for a record that no version of this format writes there.</returns>
    public bool TryApply(in LogRecord record, LogAddress batch)
    {
        try
        {
            return Apply(record, batch);
        }
        catch (InvariantException)
        {
            return false; // Its checksum holds, yet it contradicts the records before it.
        }
    }

    /// <summary>The segments that were given up had undone entries, or had put a snapshot in force.</summary>
    private void Adopt(in SegmentHeader header)
    {
        _isUncertain |= skipThrough > LogIndex.Zero; // Whether the base is of this history is known by its entry.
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
        var content = record.Content.Span;
        if (EntryCodec.TryReadPosition(content, int.MaxValue, out var position, out var consumed) != OperationStatus.Done) return false;
        if (consumed != content.Length) return false;

        Content.Append(position.Index, batch.Segment, batch.Offset, record.Offset);
        if (position.Index <= skipThrough)
        {
            _lastSkipped = position;
            return true;
        }

        Invariant.Holds(EntryCodec.TryRead(content, int.MaxValue, out var entry, out _) == OperationStatus.Done);
        Entries.Add(entry!);
        return true;
    }

    private void Truncate(LogIndex from)
    {
        Content.Truncate(from);
        while (Entries is [.., var last] && last.Index >= from) Entries.RemoveAt(Entries.Count - 1);
    }

    private void Restart(LogPosition position)
    {
        Content.Restart(position);
        Entries.Clear();
    }

    private bool Checkpoint(LogPosition position)
    {
        Content.Checkpoint(position);
        if (position.Index == _lastSkipped.Index) return position == _lastSkipped;
        if (Entries is not [var first, ..] || first.Index > position.Index) return true;

        var covered = (int)(position.Index - first.Index) + 1;
        if (Entries[covered - 1].Position != position) return false;

        Entries.RemoveRange(0, covered);
        return true;
    }
}
