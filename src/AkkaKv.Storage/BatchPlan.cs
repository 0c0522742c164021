using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Storage;

/// <summary>What goes into the next batch of the log.</summary>
/// <param name="Count">Records taken from the front.</param>
/// <param name="Bytes">Of those that are written.</param>
/// <param name="HasEntries">Entries leave the reserve alone.</param>
/// <param name="WithoutEntries">Entries among them, and truncations of those entries only, are left out.</param>
/// <param name="NeedsSegment">The first entry goes before the first of the current segment.</param>
internal readonly record struct BatchPlan(int Count, int Bytes, bool HasEntries, bool WithoutEntries, bool NeedsSegment)
{
    public static BatchPlan ForControlRecord(int contentBytes) => new(1, LogFormat.RecordHeaderBytes + contentBytes, false, false, false);

    public bool Skips(in DurableRecord record, LogIndex last) =>
        WithoutEntries && (record.Kind == DurableRecordKind.Append
            || (record.Kind == DurableRecordKind.Truncate && record.From > last));
}
