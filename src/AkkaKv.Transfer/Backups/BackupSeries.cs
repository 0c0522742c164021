using System.Globalization;

namespace AkkaKv.Transfer;

/// <summary>The backups in a directory that the program has named by their time. Other files may lie beside them.</summary>
internal sealed class BackupSeries(BackupLocation directory)
{
    /// <summary>Names in this format sort by time.</summary>
    private const string NameFormat = "'akkakv-'yyyyMMdd'T'HHmmss.fff'Z.backup'";

    /// <summary>How far the clock of the machine that takes the backups may be ahead of that of the machine that reads them.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromHours(1);

    public BackupLocation Directory => directory;

    /// <summary>Returns the series whose directory has a file.</summary>
    public static BackupSeries Around(BackupLocation file) =>
        new(new BackupLocation(file.Storage, file.Path[..^Path.GetFileName(file.Path).Length] is { Length: > 0 } path ? path : "./"));

    /// <summary>Returns the time in the name of a backup, in Unix milliseconds; null for any other name.</summary>
    public static long? TimeIn(string name) =>
        DateTimeOffset.TryParseExact(name, NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time.ToString(NameFormat, CultureInfo.InvariantCulture) == name ? time.ToUnixTimeMilliseconds() : null;

    public BackupLocation At(DateTimeOffset time) => directory.Child(time.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture));

    /// <exception cref="IOException">The series cannot be listed, is empty, or has a name from a wrong clock.</exception>
    public BackupLocation FindNewest(DateTimeOffset now)
    {
        var backups = NewestFirst();
        if (backups is not [var newest, ..])
            throw new IOException($"{directory} holds no backup with a name like akkakv-TIME.backup. Name the backup itself.");

        // One backup under a clock that was ahead would otherwise hide all later ones.
        var credible = backups.Find(backup => !IsLater(backup, At(now + ClockTolerance)));
        return credible == newest ? newest : throw new IOException(
            $"{newest} has a time in the future, so it may not be the newest backup. Correct the clock, or name the backup itself."
            + (credible is null ? "" : $" The latest that is not in the future is {credible}."));
    }

    /// <summary>
    /// Deletes the oldest backups of a store. Those of other stores stay, so that an empty store that replaces a lost one cannot displace
    /// its backups. So do those after the new one, or two concurrent runs could delete each other's.
    /// </summary>
    /// <param name="verified">The new backup.</param>
    /// <param name="content">What it holds. A deployment is identified by the store of shard 0.</param>
    /// <param name="keep">The number of backups that stay, including the new one.</param>
    /// <exception cref="IOException">The series cannot be listed, or a backup cannot be deleted.</exception>
    public void Prune(BackupLocation verified, BackupContent content, int keep, TextWriter output)
    {
        if (!content.HasKeys)
        {
            output.WriteLine("The new backup holds no keys, so no older one was deleted.");
            return;
        }

        var own = new List<BackupLocation>();
        var foreign = 0;
        foreach (var backup in NewestFirst().Where(backup => backup != verified))
        {
            try
            {
                if (IsLater(backup, verified))
                    output.WriteLine($"Kept {backup}, which has a later time than the new backup.");
                else if (BackupFile.ReadHeads(backup).Heads[0].Cluster == content.Parts[0].Cluster)
                    own.Add(backup);
                else
                    foreign++;
            }
            catch (InvalidBackupException)
            {
                foreign++;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Another user's file, or one that a concurrent run has deleted, must not make the series grow without bound.
                output.WriteLine($"Skipped {backup}, which cannot be read. {failure.Message}");
            }
        }

        foreach (var backup in own.Skip(keep - 1).Reverse())
        {
            backup.Storage.Delete(backup.Path);
            output.WriteLine($"Deleted {backup}.");
        }

        if (foreign > 0)
            output.WriteLine($"Kept {foreign} more with the names of backups, which are not backups of this store.");
    }

    /// <exception cref="IOException">The series cannot be listed.</exception>
    public List<BackupLocation> NewestFirst() =>
        [.. directory.Storage.List(directory.Path).Where(static name => TimeIn(name) is not null).Reverse().Select(directory.Child)];

    private static bool IsLater(BackupLocation backup, BackupLocation other) => string.CompareOrdinal(backup.Path, other.Path) > 0;
}
