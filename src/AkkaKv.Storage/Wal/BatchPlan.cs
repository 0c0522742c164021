using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage.Wal;

/// <summary>Describes the next batch to write.</summary>
/// <param name="Count">The number of records to take from the front of the queue.</param>
/// <param name="Bytes">The total length of the records that are written.</param>
/// <param name="HasEntries">The batch has entries other than barriers, so it must not use the segment's reserved tail.</param>
/// <param name="WithoutEntries">Appends are skipped, as are truncations that affect only the skipped entries.</param>
/// <param name="NeedsSegment">The first entry precedes the current segment's first index, so it needs a new segment.</param>
internal readonly record struct BatchPlan(int Count, int Bytes, bool HasEntries, bool WithoutEntries, bool NeedsSegment)
{
    public static BatchPlan ForControlRecord(int contentBytes) => new(1, LogFormat.RecordHeaderBytes + contentBytes, false, false, false);

    public bool Skips(in DurableRecord record, LogIndex last) =>
        WithoutEntries && (record.Kind == DurableRecordKind.Append
            || (record.Kind == DurableRecordKind.Truncate && record.From > last));
}
