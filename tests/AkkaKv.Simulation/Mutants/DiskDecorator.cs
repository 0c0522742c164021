using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Forwards all calls to a simulated disk. Mutants override some of them.</summary>
internal abstract class DiskDecorator(SimulatedFileSystem disk) : IFileSystem
{
    public string Root => disk.Root;

    protected SimulatedFileSystem Disk => disk;

    public long? FindFreeBytes() => disk.FindFreeBytes();

    public IDisposable Lock(string name) => disk.Lock(name);

    public IReadOnlyList<string> List() => disk.List();

    public virtual IFile Open(string name) => disk.Open(name);

    public virtual IFile Create(string name) => disk.Create(name);

    public virtual void Rename(string name, string newName) => disk.Rename(name, newName);

    public virtual void Delete(string name) => disk.Delete(name);

    public virtual void Preallocate(string name, long bytes) => disk.Preallocate(name, bytes);

    public void Quarantine(string name, string folder) => disk.Quarantine(name, folder);

    public virtual void SyncDirectory() => disk.SyncDirectory();

    /// <summary>A file whose sync is replaced by a callback.</summary>
    protected sealed class FileDecorator(IFile file, Action sync) : IFile
    {
        public string Name => file.Name;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> destination) => file.Read(offset, destination);

        public void Write(long offset, ReadOnlySpan<byte> source) => file.Write(offset, source);

        public void Sync() => sync();

        public void Dispose() => file.Dispose();
    }
}

/// <summary>Defers the sync of a snapshot until the next deletion, which is after the log already refers to the snapshot.</summary>
internal sealed class LateSnapshotDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    private string? _unsynced;

    public override IFile Create(string name) =>
        name.StartsWith("snapshot-", StringComparison.Ordinal)
            ? new FileDecorator(Disk.Create(name), () => _unsynced = name)
            : base.Create(name);

    public override void Rename(string name, string newName)
    {
        base.Rename(name, newName);
        if (_unsynced == name) _unsynced = newName;
    }

    public override void Delete(string name)
    {
        if (_unsynced is { } late && Disk.List().Contains(late))
        {
            using var file = Disk.Open(late);
            file.Sync();
        }

        _unsynced = null;
        base.Delete(name);
    }
}

/// <summary>Deletes older snapshots as soon as a newer one is complete, before the log refers to the newer one.</summary>
internal sealed class EarlyCleanupDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    public override void Rename(string name, string newName)
    {
        base.Rename(name, newName);
        if (!newName.StartsWith("snapshot-", StringComparison.Ordinal)) return;
        foreach (var older in Disk.List())
        {
            if (older.StartsWith("snapshot-", StringComparison.Ordinal) && string.CompareOrdinal(older, newName) < 0) Disk.Delete(older);
        }
    }

    /// <summary>Ignores files that <see cref="Rename"/> has already deleted.</summary>
    public override void Delete(string name)
    {
        if (Disk.List().Contains(name)) base.Delete(name);
    }
}

/// <summary>Skips the sync of the log of new storage, so that the identity file becomes durable before the log that it implies.</summary>
internal sealed class EarlyIdentityDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    public override IFile Open(string name) =>
        name == "log-next.wal" && !Disk.Names.Contains("identity") ? new FileDecorator(Disk.Open(name), static () => { }) : base.Open(name);
}

/// <summary>Skips the directory sync after some renames.</summary>
internal abstract class SkippedSyncDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    private bool _skipsSync;

    public override void Rename(string name, string newName)
    {
        base.Rename(name, newName);
        _skipsSync = SkipsSyncAfter(name, newName);
    }

    public override void SyncDirectory()
    {
        if (!_skipsSync) base.SyncDirectory();
        _skipsSync = false;
    }

    protected abstract bool SkipsSyncAfter(string name, string newName);
}

/// <summary>Skips the directory sync after a reused segment has got its name, which a new segment does not need.</summary>
internal sealed class LateReuseDisk(SimulatedFileSystem disk) : SkippedSyncDisk(disk)
{
    protected override bool SkipsSyncAfter(string name, string newName) => name == FileNames.ReusedSegment;
}

/// <summary>Skips the sync of a reused segment's header, so that the new name can be durable while the old header is.</summary>
internal sealed class StaleHeaderDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    public override IFile Open(string name) =>
        name == FileNames.ReusedSegment ? new FileDecorator(Disk.Open(name), static () => { }) : base.Open(name);
}

/// <summary>Ignores preallocation, so that the reserve file occupies no space.</summary>
internal sealed class NoPreallocationDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    public override void Preallocate(string name, long bytes)
    {
    }
}
