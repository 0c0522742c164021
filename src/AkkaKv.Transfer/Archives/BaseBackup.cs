using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>A backup from which a replay of the archived log can begin.</summary>
/// <param name="Parts">The store, or the shards of a deployment in the order of their ids.</param>
internal sealed record BaseBackup(BackupLocation Location, IReadOnlyList<SnapshotHead> Parts, long Length)
{
    /// <summary>The earliest time of the store that can be recovered with this backup, in Unix milliseconds.</summary>
    public long From => Parts.Max(static part => part.Timestamp);

    /// <exception cref="IOException">The file cannot be read, or is no backup.</exception>
    public static BaseBackup Read(BackupLocation location)
    {
        var (parts, length) = BackupFile.ReadHeads(location);
        return new(location, parts, length);
    }

    /// <summary>Returns the time in the name of a backup, which is that of the machine that took it.</summary>
    public static long TimeOf(BackupLocation location) => BackupSeries.TimeIn(Path.GetFileName(location.Path)) ?? 0;

    /// <summary>Returns true for a backup of the same store or deployment. Shards come and go, but not all at once.</summary>
    public bool IsRelatedTo(BaseBackup other) => Parts.Any(part => other.Find(part.Cluster) is not null);

    public SnapshotHead? Find(ClusterId cluster) => Parts.FirstOrDefault(part => part.Cluster == cluster);
}
