using AkkaKv.Core;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>The log writer's counters since startup.</summary>
/// <param name="Syncs">The number of batches, each with one fdatasync.</param>
/// <param name="Records">The number of records written.</param>
/// <param name="SyncTime">The total time spent writing and syncing.</param>
/// <param name="SlowSyncs">The number of batches that took longer than <see cref="LogWriter.SlowSync"/>.</param>
/// <param name="Waiting">The number of queued records that are not durable yet.</param>
/// <param name="Times">The distribution of batch durations; null if there is no writer.</param>
public readonly record struct LogWriterCounters(
    long Syncs, long Records, TimeSpan SyncTime, long SlowSyncs, int Waiting, Histogram? Times);
