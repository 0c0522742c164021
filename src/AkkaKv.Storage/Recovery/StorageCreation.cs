using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>
/// Creates uninitialized storage in a directory that has no identity file. The first segment is written and renamed before the identity
/// file, so after a crash there is no identity and the next startup begins again.
/// </summary>
internal static class StorageCreation
{
    private static readonly string First = FileNames.Segment(LogIndex.Zero.Next);

    public static void Run(IFileSystem files, StorageOptions options, IReadOnlyList<string> names)
    {
        RemoveUnfinished(files, names);
        using (var source = new SegmentFactory(files, new DiskReserve(files), options.SegmentBytes))
        using (var file = source.Take() ?? throw new StorageRefusedException(
            $"the disk of {files.Root} is full: a new data directory needs {options.SegmentBytes / (1024 * 1024)} MiB"))
        {
            WriteHeader(file, options.NewStoreId);
        }

        files.Rename(FileNames.NextSegment, First);
        files.SyncDirectory();
        new StorageIdentity(options.Server, options.NewStoreId, ClusterId.None).Write(files);
    }

    private static void WriteHeader(IFile file, StoreId storage)
    {
        var header = new SegmentHeader(
            storage, ClusterId.None, StoreMode.Blank, Incarnation: 0, Epoch.None, LogPosition.Start, LogIndex.Zero, file.Length,
            Previous: default);
        var builder = new BatchBuilder();
        builder.Begin(LogFormat.Seed(storage, segment: 1), offset: 0);
        builder.AddSegmentHeader(header);
        builder.Write(file, file.Length, sequence: 1, new LogAddress(1, 0), chain: 0, out _);
        file.Sync();
    }

    /// <summary>
    /// Deletes the files of an interrupted creation. Throws if the directory contains real data, whose identity file must have been lost.
    /// </summary>
    private static void RemoveUnfinished(IFileSystem files, IReadOnlyList<string> names)
    {
        var unused = new List<string>();
        foreach (var name in names)
        {
            var isLog = name == FileNames.NextSegment || FileNames.IsSegment(name, out _);
            var isUnused = (name == FileNames.NextSegment || name == First) && IsUnused(files, name);
            if (FileNames.IsPartOfSnapshot(name) || (isLog && !isUnused))
                throw new DamagedDataException(files.PathOf(FileNames.Identity), 0, $"the file is missing, but {name} exists");
            if (isUnused) unused.Add(name);
        }

        foreach (var name in unused) files.Delete(name);
        if (unused.Count > 0) files.SyncDirectory();
    }

    /// <summary>
    /// Returns whether a segment contains at most its header. Data after the first block means that the storage was in use.
    /// </summary>
    private static bool IsUnused(IFileSystem files, string name)
    {
        using var file = files.Open(name);
        var window = new FileWindow(file);
        return window.FirstNonZero(LogFormat.BlockBytes) == window.Length;
    }
}
