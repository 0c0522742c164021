using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Transfer;

/// <summary>Where one backup is, or a <see cref="BackupSeries"/>.</summary>
internal sealed record BackupLocation(IBackupStorage Storage, string Path)
{
    private const int CopyBytes = 1024 * 1024;

    /// <summary>The temporary file that has the result of a replay; null if the backup is read as it is stored.</summary>
    public FileStream? Replayed { get; init; }

    public bool IsSeries => System.IO.Path.EndsInDirectorySeparator(Path);

    public bool IsStandardStream => Path == StandardStreams.FileName;

    /// <summary>How messages name a backup that was written here.</summary>
    public string TargetName => IsStandardStream ? "Standard output" : Path;

    /// <param name="path">A file, a directory with a trailing slash, or "-" for standard input or output.</param>
    public static BackupLocation Local(string path) => new(LocalBackupStorage.Instance, path);

    /// <inheritdoc cref="IBackupStorage.Open"/>
    public Stream Open() => Replayed is { } file ? new BorrowedFile(file) { Position = 0 } : Storage.Open(Path);

    public void CopyTo(BackupFile.ChunkSink sink)
    {
        using var content = Open();
        var buffer = new byte[CopyBytes];
        while (content.Read(buffer) is > 0 and var length)
            sink(buffer.AsSpan(0, length));
    }

    /// <summary>Returns a file or a subdirectory of this directory.</summary>
    public BackupLocation Child(string name) => new(Storage, Path + name);

    /// <inheritdoc cref="IBackupStorage.Write"/>
    public (BackupContent Content, long Length) Write(Action<BackupFile.ChunkSink> produce, Action<BackupContent>? check) =>
        Storage.Write(Path, produce, check);

    public override string ToString() => Path;

    /// <summary>Reads a file that has no name. It keeps the owner alive, whose finalizer would close the file.</summary>
    private sealed class BorrowedFile(FileStream owner)
        : FileStream(new SafeFileHandle(owner.SafeFileHandle.DangerousGetHandle(), ownsHandle: false), FileAccess.Read)
    {
        public FileStream Owner { get; } = owner;
    }
}
