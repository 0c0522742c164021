using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>Replays records during recovery and collects the entries after the snapshot.</summary>
/// <param name="header">The first segment's header.</param>
/// <param name="skipThrough">
/// Entries up to this index are not loaded. The result is valid only if a snapshot turns out to cover them; see <see cref="IsComplete"/>.
/// </param>
internal sealed class LogReplay(SegmentHeader header, LogIndex skipThrough)
{
    private LogPosition _lastSkipped;
    private bool _isUncertain;

    public LogState Content { get; } = new(header);

    /// <summary>The loaded entries, which are consecutive and end with the log's last entry.</summary>
    public List<Entry> Entries { get; } = [];

    /// <summary>True if <see cref="Entries"/> contains every entry after the snapshot.</summary>
    public bool IsComplete => Entries.Count == Content.Last - Content.Base.Index && !_isUncertain;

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
        _isUncertain |= skipThrough > LogIndex.Zero; // A skipped entry may be needed to match the snapshot to this log.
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
