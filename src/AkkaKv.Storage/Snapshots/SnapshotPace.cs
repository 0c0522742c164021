using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Decides whether a snapshot may pause. The log that is written meanwhile stays on disk until the next snapshot, and a restart replays it.
/// A snapshot therefore pauses only while it is on course to end before the log has grown by half of the snapshot's size.
/// </summary>
/// <param name="logBytesAtStart">The number of bytes that had been written to the log when the snapshot began.</param>
/// <param name="freeLogBytes">The growth of the log that never hurries a snapshot, however small that is.</param>
internal sealed class SnapshotPace(long logBytesAtStart, long freeLogBytes)
{
    /// <summary>Each byte of a snapshot is written and read back, and allows half a byte of log.</summary>
    private const int LogBytesPerChunk = IoThrottle.ChunkBytes / 4;

    private long _logBytesMax = logBytesAtStart + freeLogBytes;

    /// <summary>Counts a chunk that was written or read back, and returns whether a pause may follow it.</summary>
    /// <param name="logBytes">The number of bytes that have been written to the log.</param>
    public bool MayPauseAfterChunk(long logBytes)
    {
        _logBytesMax += LogBytesPerChunk;
        return logBytes <= _logBytesMax;
    }
}
