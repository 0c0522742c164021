using System.Globalization;
using AkkaKv.Core;

namespace AkkaKv.Transfer;

/// <summary>The backups in a directory that the program has named by their time. Other files may lie beside them.</summary>
internal sealed class BackupSeries(BackupLocation directory)
{
    /// <summary>Names in this format sort by time.</summary>
    private const string NameFormat = "'akkakv-'yyyyMMdd'T'HHmmss.fff'Z.backup'";

    public BackupLocation At(DateTimeOffset time) => Named(time.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture));

    /// <exception cref="IOException">The series is empty, or cannot be listed.</exception>
    public BackupLocation FindNewest() => NewestFirst() is [var newest, ..]
        ? newest
        : throw new IOException($"{directory} holds no backup with a name like akkakv-TIME.backup. Name the backup itself.");

    /// <summary>
    /// Deletes the oldest backups of a store. Those of other stores stay, so that an empty store that replaces a lost one cannot displace
    /// its backups. So do those after the new one, or two concurrent runs could delete each other's.
    /// </summary>
    /// <param name="verified">The new backup.</param>
    /// <param name="store">The store of the new backup; in a deployment, that of shard 0.</param>
    /// <param name="keep">The number of backups that stay, including the new one.</param>
    /// <exception cref="IOException">A backup cannot be read or deleted.</exception>
    public void Prune(BackupLocation verified, ClusterId store, int keep, TextWriter output)
    {
        var (own, foreign) = (new List<BackupLocation>(), 0);
        foreach (var backup in NewestFirst().Where(backup => backup != verified))
        {
            if (string.CompareOrdinal(backup.Path, verified.Path) > 0)
                output.WriteLine($"Kept {backup}, which has a later time than the new backup and so counts as the newest.");
            else if (BackupFile.ReadStoreId(backup) == store)
                own.Add(backup);
            else
                foreign++;
        }

        foreach (var backup in own.Skip(keep - 1).Reverse())
        {
            backup.Storage.Delete(backup.Path);
            output.WriteLine($"Deleted {backup}.");
        }

        if (foreign > 0)
            output.WriteLine($"Kept {foreign} more with the names of backups, which are not backups of this store.");
    }

    private static bool IsName(string name) =>
        DateTime.TryParseExact(name, NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
        && time.ToString(NameFormat, CultureInfo.InvariantCulture) == name;

    private List<BackupLocation> NewestFirst() =>
        [.. directory.Storage.List(directory.Path).Where(IsName).OrderDescending(StringComparer.Ordinal).Select(Named)];

    private BackupLocation Named(string name) => directory with { Path = directory.Path + name };
}
