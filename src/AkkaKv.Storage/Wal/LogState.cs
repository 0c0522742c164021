using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// The state that results from applying the log's records in order. The writer and recovery share it, so both follow the same rules.
/// </summary>
internal sealed class LogState(SegmentHeader header)
{
    public StoreId StoreId { get; } = header.StoreId;

    public ClusterId ClusterId { get; private set; } = header.ClusterId;

    public StoreMode Mode { get; private set; } = header.Mode;

    public Epoch Promised { get; private set; } = header.Promised;

    /// <summary>The last position that the current snapshot covers. Nothing at or before it is ever truncated.</summary>
    public LogPosition Base { get; private set; } = header.Base;

    /// <summary>Index of the last entry.</summary>
    public LogIndex Last { get; private set; } = header.Last;

    /// <summary>The number of times the storage has been opened.</summary>
    public long Incarnation { get; private set; } = header.Incarnation;

    public EntryIndex Index { get; } = new();

    /// <summary>Creates the header for the next segment from the current state.</summary>
    public SegmentHeader CreateHeader(long segmentBytes, LogAddress previous) =>
        new(StoreId, ClusterId, Mode, Incarnation, Promised, Base, Last, segmentBytes, previous);

    public void Append(LogIndex index, long segment, long batchOffset, long recordOffset)
    {
        Invariant.Holds(index == Last.Next);
        Last = index;
        Index.Append(index, segment, batchOffset, recordOffset);
    }

    public void Truncate(LogIndex from)
    {
        Invariant.Holds(from > Base.Index);
        if (from > Last) return;

        Last = from.Previous;
        Index.Truncate(from);
    }

    public void Promise(Epoch epoch)
    {
        Invariant.Holds(epoch >= Promised);
        Promised = epoch;
    }

    /// <summary>
    /// Sets the cluster and the mode. Uninitialized storage can be nominated for successive clusters; a voter never changes its cluster.
    /// </summary>
    public void Join(ClusterId cluster, StoreMode mode)
    {
        Invariant.Holds(mode is StoreMode.Blank or StoreMode.Voter);
        Invariant.Holds(Mode == StoreMode.Blank || (mode == StoreMode.Voter && cluster == ClusterId));
        ClusterId = cluster;
        Mode = mode;
    }

    public void Start(long incarnation)
    {
        Invariant.Holds(incarnation == Incarnation + 1);
        Incarnation = incarnation;
    }

    public void Restart(LogPosition position)
    {
        Base = position;
        Last = position.Index;
        Index.Clear();
    }

    /// <summary>
    /// Adopts the state that a header preserves from deleted segments. The caller handles the entries and <see cref="Base"/>.
    /// </summary>
    public void Adopt(in SegmentHeader header)
    {
        Invariant.Holds(header.Incarnation >= Incarnation);
        Promise(header.Promised);
        Join(header.ClusterId, header.Mode);
        Incarnation = header.Incarnation;
    }

    public void Checkpoint(LogPosition position)
    {
        Invariant.Holds(position.Index >= Base.Index);
        Invariant.Holds(position.Index <= Last);
        Base = position;
    }

    /// <summary>Applies a record that has become durable.</summary>
    public void Apply(in DurableRecord record, LogAddress batch, long recordOffset)
    {
        switch (record.Kind)
        {
            case DurableRecordKind.Append:
                Append(record.Entry!.Index, batch.Segment, batch.Offset, recordOffset);
                break;
            case DurableRecordKind.Truncate:
                Truncate(record.From);
                break;
            case DurableRecordKind.Promise:
                Promise(record.Promised);
                break;
            case DurableRecordKind.Identity:
                Join(record.ClusterId, record.Mode);
                break;
            case DurableRecordKind.Restart:
                Restart(record.Base);
                break;
            default:
                throw new InvariantException($"unknown durable record {record.Kind}");
        }
    }
}
