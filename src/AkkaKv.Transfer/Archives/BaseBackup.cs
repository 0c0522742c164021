using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>A backup from which a replay of the archived log can begin.</summary>
/// <param name="Parts">The store, or the shards of a deployment in the order of their ids.</param>
/// <param name="BeganAt">The backup has every write that was acknowledged by this time, in Unix milliseconds; 0 if it is unknown.</param>
internal sealed record BaseBackup(BackupLocation Location, IReadOnlyList<SnapshotHead> Parts, long Length, long BeganAt)
{
    /// <summary>The id of the store, or of a deployment's first shard.</summary>
    public ClusterId Store => Parts[0].Cluster;

    /// <summary>The earliest time that can be recovered with this backup.</summary>
    public long From => Math.Max(BeganAt, Parts.Max(static part => part.Timestamp));

    /// <exception cref="IOException">The file cannot be read, or is no backup.</exception>
    public static BaseBackup Read(BackupLocation location)
    {
        var (parts, length) = BackupFile.ReadHeads(location);
        return new(location, parts, length, TimeOf(location));
    }

    /// <summary>Returns the <see cref="BeganAt"/> of a backup without reading it.</summary>
    public static long TimeOf(BackupLocation location) => BackupSeries.TimeIn(Path.GetFileName(location.Path)) ?? 0;

    public SnapshotHead? Find(ClusterId cluster) => Parts.FirstOrDefault(part => part.Cluster == cluster);
}
