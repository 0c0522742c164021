namespace AkkaKv.Transfer;

/// <summary>Where one backup is, or a <see cref="BackupSeries"/>.</summary>
internal sealed record BackupLocation(IBackupStorage Storage, string Path)
{
    public bool IsSeries => System.IO.Path.EndsInDirectorySeparator(Path);

    public bool IsStandardStream => Path == StandardStreams.FileName;

    /// <summary>How messages name a backup that was written here.</summary>
    public string TargetName => IsStandardStream ? "Standard output" : Path;

    /// <param name="path">A file, a directory with a trailing slash, or "-" for standard input or output.</param>
    public static BackupLocation Local(string path) => new(LocalBackupStorage.Instance, path);

    /// <inheritdoc cref="IBackupStorage.Open"/>
    public Stream Open() => Storage.Open(Path);

    /// <inheritdoc cref="IBackupStorage.Write"/>
    public (BackupContent Content, long Length) Write(Action<BackupFile.ChunkSink> produce, bool needsAllSlots) =>
        Storage.Write(Path, produce, needsAllSlots);

    public override string ToString() => Path;
}
