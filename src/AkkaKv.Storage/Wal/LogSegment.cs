using AkkaKv.Core;

namespace AkkaKv.Storage.Wal;

/// <summary>A log file that is in use.</summary>
/// <param name="Number">The segment's number.</param>
/// <param name="File">The file, open until the segment is dropped.</param>
/// <param name="Length">The file's fixed length in bytes.</param>
/// <param name="LastBefore">
/// The index of the last entry when the segment was started. Later entries are in this segment or a later one.
/// </param>
/// <param name="Seed">The segment's checksum seed.</param>
internal sealed record LogSegment(long Number, IFile File, long Length, LogIndex LastBefore, uint Seed)
{
    /// <summary>The first index that the segment may hold.</summary>
    public LogIndex First => LastBefore.Next;

    /// <summary>The end of this segment. Set when the next segment is started.</summary>
    public LogTail Tail { get; init; }

    /// <summary>True if the file has been a segment before, so that old batches follow the end of this one.</summary>
    public bool IsReused { get; init; }

    /// <summary>True if nothing in the file can pass for a batch of a later segment. Set when the next segment is started.</summary>
    public bool IsReusable { get; init; }
}

/// <summary>The point at which writing continues.</summary>
/// <param name="Offset">The next batch's offset.</param>
/// <param name="Sequence">The next batch's sequence number.</param>
/// <param name="Chain">The last batch's header checksum.</param>
internal readonly record struct LogTail(long Offset, long Sequence, uint Chain);
