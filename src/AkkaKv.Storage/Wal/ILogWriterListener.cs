using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Callbacks from the <see cref="LogWriter"/>'s threads. They must return quickly and must not throw. An actor turns each into a message to
/// itself.
/// </summary>
internal interface ILogWriterListener
{
    /// <summary>
    /// Reports that every record up to <paramref name="ticket"/> is durable, or was cancelled by a durable record up to that ticket.
    /// </summary>
    void OnPersisted(long ticket);

    /// <summary>Reports that a snapshot passed to <see cref="LogWriter.Checkpoint"/> has become current.</summary>
    void OnCheckpoint(LogPosition position);

    /// <summary>
    /// Reports a change in free disk space. While the disk is full, entries wait, but promises and truncations are still written. A
    /// truncation from the first waiting entry cancels all waiting entries, so the records after it can become durable at once.
    /// </summary>
    void OnDiskSpaceChanged(DiskRoom space);

    /// <summary>Reports slow or hanging writes, or their end. The rate is limited, so that each report can be logged.</summary>
    void OnDiskReport(DiskReport report);

    /// <summary>Reports a disk failure or a broken invariant. Nothing more is written, and the process must stop (rule R13).</summary>
    void OnFailed(Exception failure);
}
