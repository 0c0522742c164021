namespace AkkaKv.Storage.Snapshots;

/// <summary>What one snapshot takes on disk. The default stands for no snapshot.</summary>
/// <param name="OwnBytes">The content of the snapshot's own file, which is a manifest if there are data files.</param>
/// <param name="DataFileBytes">The length of the data files, including their dead items.</param>
/// <param name="WrittenBytes">The bytes that were written for it; 0 if an earlier run has written it.</param>
internal readonly record struct SnapshotSize(long OwnBytes, int DataFiles, long DataFileBytes, long WrittenBytes)
{
    public long Bytes => OwnBytes + DataFileBytes;
}
