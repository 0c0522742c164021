using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.FileSystem;

/// <summary>The file names in a data directory. Numbers are zero-padded so that names sort in numeric order.</summary>
internal static class FileNames
{
    public const string Identity = "identity";
    public const string Lock = "lock";
    public const string Distrusted = "distrusted";

    /// <summary>See <see cref="InsecureClusterExemption"/>.</summary>
    public const string InsecureCluster = "insecure-cluster";

    /// <summary>See <see cref="RosterFile"/>.</summary>
    public const string Roster = "roster";

    /// <summary>See <see cref="OriginFile"/>.</summary>
    public const string Origin = "unconfirmed";

    /// <summary>See <see cref="ProofFile"/>.</summary>
    public const string Proof = "proven";

    /// <summary>See <see cref="StorageReplacement"/>.</summary>
    public const string Recovering = "recovering";

    /// <summary>See <see cref="RunningStepFile"/>.</summary>
    public const string Applying = "applying";

    /// <summary>Marks the storage of a removed server while its files are being deleted.</summary>
    public const string Discarding = "discarding";

    /// <summary>Marks storage that has replaced damaged files, until it is refilled. Its server does not bootstrap by itself.</summary>
    public const string Emptied = "emptied";

    /// <summary>See <see cref="DiskReserve"/>.</summary>
    public const string Reserve = "reserve";

    /// <summary>
    /// The preallocated, zero-filled next segment. It keeps this name until its header, which fixes its first index, is durable.
    /// </summary>
    public const string NextSegment = "log-next.wal";

    /// <summary>
    /// The next segment if it is an old file that is reused. It holds no entries under this name, which is a temporary one.
    /// </summary>
    public const string ReusedSegment = "log-reused.wal" + Temporary;

    private const string SparePrefix = "spare-";
    private const string Temporary = ".tmp";
    private const string LogPrefix = "log-";
    private const string LogSuffix = ".wal";
    private const string SnapshotPrefix = "snapshot-";
    private const string DataPrefix = "data-";
    private const string SnapshotSuffix = ".kv";

    /// <summary>
    /// Returns a segment's name, which contains the first index it may hold. That index is unique among the segments in use.
    /// </summary>
    public static string Segment(LogIndex first) => $"{LogPrefix}{Padded(first.Value)}{LogSuffix}";

    /// <summary>Returns the name of a segment that the log no longer needs, and that waits to be reused.</summary>
    public static string Spare(long segment) => $"{SparePrefix}{Padded(segment)}{Temporary}";

    public static bool IsSpare(string name) => TryParse(name, SparePrefix, Temporary, out _);

    public static string Snapshot(long index) => $"{SnapshotPrefix}{Padded(index)}{SnapshotSuffix}";

    public static string DataFile(DataFileId id) => $"{DataPrefix}{Padded(id.Checkpoint.Value)}-{id.Hash:x16}{SnapshotSuffix}";

    /// <summary>Returns the name of a data file whose hash is not known yet.</summary>
    public static string NewDataFile(long number) => $"{SnapshotPrefix}part-{number}{Temporary}";

    /// <summary>Returns the name that a file has until it is complete. Files with such names are deleted at startup.</summary>
    public static string TemporaryFor(string name) => name + Temporary;

    public static bool IsTemporary(string name) => name.EndsWith(Temporary, StringComparison.Ordinal);

    public static bool IsSegment(string name, out LogIndex first)
    {
        var isSegment = TryParse(name, LogPrefix, LogSuffix, out var index);
        first = new LogIndex(index);
        return isSegment;
    }

    public static bool IsSnapshot(string name, out long index) => TryParse(name, SnapshotPrefix, SnapshotSuffix, out index);

    public static bool IsDataFile(string name, out DataFileId id)
    {
        id = default;
        if (name.Split('-', '.') is not [_, var index, var hash, _]
            || !long.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var checkpoint)
            || !ulong.TryParse(hash, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number))
        {
            return false;
        }

        id = new DataFileId(new LogIndex(checkpoint), number);
        return name == DataFile(id);
    }

    /// <summary>Returns true for a segment, and for a file that is to become one.</summary>
    public static bool IsPartOfLog(string name) => name.StartsWith(LogPrefix, StringComparison.Ordinal) || IsSpare(name);

    public static bool IsPartOfSnapshot(string name) => IsSnapshot(name, out _) || IsDataFile(name, out _);

    /// <summary>Returns whether a file belongs to the storage, and not merely to its directory.</summary>
    public static bool IsPartOfStorage(string name) =>
        name is Identity or Roster or Origin or Proof or Distrusted or Emptied or NextSegment
        || IsSegment(name, out _) || IsPartOfSnapshot(name);

    private static string Padded(long number) => number.ToString("D16", CultureInfo.InvariantCulture);

    private static bool TryParse(string name, string prefix, string suffix, out long number)
    {
        number = 0;
        return name.StartsWith(prefix, StringComparison.Ordinal)
            && name.EndsWith(suffix, StringComparison.Ordinal)
            && long.TryParse(
                name.AsSpan(prefix.Length, name.Length - prefix.Length - suffix.Length),
                NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }
}
